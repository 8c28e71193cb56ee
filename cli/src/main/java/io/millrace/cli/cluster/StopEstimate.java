package io.millrace.cli.cluster;

import io.millrace.cli.command.CliException;
import io.millrace.cli.command.ExitCode;
import io.millrace.client.ClusterDescription;
import io.millrace.client.ClusterDescription.Shard;
import io.millrace.client.StopAssessment;
import io.millrace.client.StopAssessment.Obstacle;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Decides from two descriptions of the cluster whether a broker can stop, for releases that cannot check this themselves.
 * A replica counts if it has applied in the second what its leader had applied in the first. Pure.
 */
record StopEstimate(ClusterDescription first, ClusterDescription second) {
    StopAssessment assess(int broker) {
        if (second.shards().isEmpty()) {
            return new StopAssessment(
                    broker,
                    false,
                    List.of(new Obstacle(
                            0, "the responding broker is starting, or this user may not describe the cluster")));
        }
        if (second.brokers().stream().noneMatch(one -> one.id() == broker)) {
            throw new CliException(
                    ExitCode.REFUSED,
                    "broker " + broker + " is not in the cluster; 'millrace cluster status' lists the brokers");
        }
        List<Obstacle> obstacles = second.shards().stream()
                .sorted(Comparator.comparingInt(Shard::id))
                .flatMap(shard -> obstacle(shard, broker).map(reason -> new Obstacle(shard.id(), reason)).stream())
                .toList();
        return new StopAssessment(broker, obstacles.isEmpty(), obstacles);
    }

    private Optional<String> obstacle(Shard shard, int broker) {
        Optional<Shard> before = first.shards().stream()
                .filter(one -> one.id() == shard.id() && isLed(first, one))
                .findFirst();
        if (before.isEmpty() || !isLed(second, shard)) {
            return Optional.of("no leader responds");
        }
        if (second.moves().stream().anyMatch(move -> move.shard() == shard.id())) {
            return Optional.of("the replica set is being changed");
        }
        long target = before.get().appliedIndex();
        long remaining = shard.replicas().stream()
                .filter(replica ->
                        replica.broker() != broker && replica.problem().isEmpty() && replica.appliedIndex() >= target)
                .count();
        int all = shard.replicas().size();
        return remaining > all / 2
                ? Optional.empty()
                : Optional.of(remaining + " of " + all + " replicas would remain, which is no majority");
    }

    private static boolean isLed(ClusterDescription cluster, Shard shard) {
        return cluster.brokers().stream().anyMatch(broker -> broker.id() == shard.leader() && broker.reachable());
    }
}
