package io.millrace.it.faults.check;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.MillraceException;
import io.millrace.client.admin.ClusterDescription;
import io.millrace.it.cluster.ForkedCluster;
import io.millrace.it.faults.testbed.Waits;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Checks that the status is not healthy while a broker is cut off from its leaders. It relies on no measurement of the
 * brokers: the caller keeps the cut in place until {@link #verify} returns.
 *
 * @param limit the brokers' {@code cluster.max-replica-lag}
 */
public record ReportedLag(ForkedCluster cluster, int broker, Duration limit) {
    /** The status has this text for a replica that lags. */
    public static final String PROBLEM = " has not caught up";

    /** A connection takes some seconds to time out, and more on a busy machine. */
    private static final Duration TOLERANCE = Duration.ofSeconds(15);

    /** A new leader measures from its election, so each term counts separately. */
    private record Term(int shard, long number) {}

    /** Returns the problem that the status reports, or why there can be no verdict. */
    public String verify() {
        Duration allowed = limit.plus(TOLERANCE);
        long startNanos = System.nanoTime();
        Map<Term, Long> firstSeenNanos = new HashMap<>();
        while (System.nanoTime() - startNanos < allowed.multipliedBy(2).toNanos()) {
            long askedNanos = System.nanoTime();
            ClusterDescription status = describe().orElse(null);
            if (status != null) {
                Optional<String> report = status.problems().stream()
                        .filter(problem -> problem.contains("on broker " + broker + PROBLEM))
                        .findFirst();
                List<Term> followed = followedTerms(status);
                if (report.isPresent() || (followed.isEmpty() && isHealthy(status))) {
                    return report.orElse("broker " + broker + " follows no leader");
                }
                for (Term term : followed) {
                    Duration cut = Duration.ofNanos(
                            askedNanos - firstSeenNanos.computeIfAbsent(term, any -> System.nanoTime()));
                    assertThat(isHealthy(status) && cut.compareTo(allowed) > 0)
                            .as(
                                    "the status is healthy, although broker %d has been cut off from %s for %s",
                                    broker, term, cut)
                            .isFalse();
                }
            }
            Waits.pause(250);
        }
        return "other problems or elections hid the lag of broker " + broker;
    }

    private Optional<ClusterDescription> describe() {
        try {
            return Optional.of(cluster.admin().describeCluster());
        } catch (MillraceException e) {
            return Optional.empty();
        }
    }

    /** This is the condition under which {@code cluster status} exits with code 0. */
    private static boolean isHealthy(ClusterDescription status) {
        return status.problems().isEmpty() && status.shards().stream().allMatch(shard -> shard.leader() >= 0);
    }

    private List<Term> followedTerms(ClusterDescription status) {
        return status.shards().stream()
                .filter(shard -> shard.leader() != broker
                        && shard.replicas().stream().anyMatch(replica -> replica.broker() == broker))
                .map(shard -> new Term(shard.id(), shard.term()))
                .toList();
    }
}
