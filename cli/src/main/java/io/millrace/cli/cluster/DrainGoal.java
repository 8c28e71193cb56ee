package io.millrace.cli.cluster;

import io.millrace.cli.command.CliException;
import io.millrace.cli.command.ExitCode;
import io.millrace.cli.output.Figures;
import io.millrace.client.admin.ClusterDescription;
import java.util.Optional;

/** Checks successive descriptions of a cluster for the end of a drain. Used by one thread. */
final class DrainGoal {
    /** Until then, a broker that seems active may be so only in outdated metadata. */
    private boolean hasBegun;

    /** See {@link ClusterChange#unreached}. */
    Optional<String> unreached(ClusterDescription cluster, int broker) {
        if (cluster.brokers().stream()
                .anyMatch(one -> one.id() == broker && one.state().equals("active"))) {
            if (hasBegun && ClusterChange.isWhole(cluster)) {
                throw new CliException(
                        ExitCode.UNAVAILABLE,
                        "broker " + broker + " is active again, because another command has cancelled its drain");
            }
            return Optional.of("broker " + broker + " is still active");
        }
        hasBegun |= !cluster.brokers().isEmpty();
        long shards = cluster.shards().stream()
                .filter(shard -> shard.replicas().stream().anyMatch(replica -> replica.broker() == broker))
                .count();
        return shards == 0
                ? Optional.empty()
                : Optional.of("no other broker has taken " + Figures.count(shards, "shard") + " of broker " + broker
                        + " yet; start one, or cancel the drain with 'millrace cluster add " + broker + "'");
    }
}
