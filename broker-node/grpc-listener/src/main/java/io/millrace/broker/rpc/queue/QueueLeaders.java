package io.millrace.broker.rpc.queue;

import io.millrace.broker.cluster.LeaderTable;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import io.millrace.v1.Endpoint;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Finds the other brokers that lead partitions, as far as this broker knows. Thread safe. */
record QueueLeaders(Partitions partitions) {
    /** Returns the other leaders of a topic's partitions, by broker id. */
    Map<Integer, Endpoint> others(Topic topic) {
        Map<Integer, Endpoint> others = new TreeMap<>();
        for (int shard : topic.shards()) {
            Endpoint leader = elsewhere(shard);
            int id = partitions.leader(shard).broker();
            if (leader != null && id != LeaderTable.UNKNOWN) {
                others.put(id, leader);
            }
        }
        return others;
    }

    /** Returns the leader of a shard; null: it is this broker, or is not known. */
    @Nullable
    Endpoint elsewhere(int shard) {
        try {
            var _ = partitions.shard(shard);
        } catch (FaultException e) {
            if (e.fault().detail() instanceof Fault.Leader leader) {
                return Endpoint.newBuilder()
                        .setHost(leader.host())
                        .setPort(leader.port())
                        .build();
            }
        }
        return null;
    }
}
