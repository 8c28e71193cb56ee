package io.millrace.kafka.api.message;

import io.millrace.broker.metadata.image.BrokerEntry;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.kafka.fault.KafkaError;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Checks the replicas that a request assigns to new partitions, as Kafka does. The cluster still places them itself. */
public final class Assignments {
    private Assignments() {}

    /**
     * @param partitions the brokers of each partition
     * @param replication the number of brokers that each partition must have
     */
    public static void check(List<List<Integer>> partitions, int replication, ClusterImage image)
            throws RefusalException {
        for (List<Integer> brokers : partitions) {
            if (brokers.isEmpty()) {
                throw invalid("A partition has an empty replica assignment.");
            }
            Set<Integer> seen = new HashSet<>();
            for (int id : brokers) {
                BrokerEntry broker = image.brokers().get(id);
                if (broker == null || broker.state() == BrokerEntry.State.REMOVED) {
                    throw invalid("A partition is assigned to broker " + id + ", which is not in the cluster.");
                }
                if (!seen.add(id)) {
                    throw invalid("A partition is assigned to broker " + id + " more than once.");
                }
            }
            if (brokers.size() != replication) {
                throw invalid("A partition is assigned to " + brokers.size()
                        + " broker(s), but the other partitions have " + replication + " replica(s).");
            }
        }
    }

    public static RefusalException invalid(String message) {
        return new RefusalException(KafkaError.INVALID_REPLICA_ASSIGNMENT, message);
    }
}
