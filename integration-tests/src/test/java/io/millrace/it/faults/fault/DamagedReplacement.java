package io.millrace.it.faults.fault;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.admin.ClusterDescription;
import io.millrace.client.admin.Verification;
import io.millrace.it.cluster.ForkedCluster;
import io.millrace.it.cluster.Rot;
import io.millrace.it.faults.testbed.Waits;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Flips bits in one broker's segment files, and then replaces another broker. The repair waits for the moves, and fails
 * if a new replica has the damage.
 */
public record DamagedReplacement() implements Fault {
    @Override
    public Repair inject(Target target) throws IOException {
        ForkedCluster cluster = target.cluster();
        if (cluster.size() < cluster.capacity()) {
            target.note("broker " + cluster.join() + " joins");
        }
        Repair flips = new BitFlips(Rot.SEGMENTS, false).inject(target);
        int successor = cluster.awaitDescription().brokers().stream()
                .filter(broker -> broker.state().equals("draining"))
                .map(ClusterDescription.Broker::id)
                .findFirst()
                .orElse(cluster.size());
        int replaced = cluster.ids().stream()
                .filter(broker -> broker != successor && broker != target.unreliableDisk())
                .findFirst()
                .orElseThrow();
        target.note("replacing broker " + replaced + " by " + successor);
        Waits.retry("an active successor", () -> cluster.admin().addBroker(successor));
        List<ClusterDescription.Move> moves =
                Waits.retry("the start of a replacement", () -> cluster.admin().replaceBroker(replaced, successor));
        return () -> {
            flips.run();
            cluster.awaitWhole();
            for (Verification.Shard shard : Waits.retry("a deep verification", () -> verify(target))) {
                assertThat(shard.replicas())
                        .as("the new replicas of %s", shard)
                        .filteredOn(replica -> moves.stream()
                                .anyMatch(move ->
                                        move.shard() == shard.id() && move.to().contains(replica.broker())))
                        .allMatch(replica -> replica.damagedExtents() == 0);
            }
        };
    }

    private static List<Verification.Shard> verify(Target target) {
        List<Verification.Shard> shards = new ArrayList<>();
        target.round().testbed().client().admin().verifyReplicas(new Verification.Request("", true, 0), shards::add);
        return shards;
    }
}
