package io.millrace.client;

import java.util.List;

/**
 * A queue and its state on each partition, as seen by one broker. The state may be slightly stale.
 *
 * @param parked the keys whose delivery is suspended
 */
public record QueueDescription(QueueSummary queue, List<Partition> partitions, List<QueueParkedKey> parked) {
    public QueueDescription {
        partitions = List.copyOf(partitions);
        parked = List.copyOf(parked);
    }

    /**
     * The state of a queue on one partition.
     *
     * @param problem why the state is unknown; empty if it is known
     * @param pending the number of unacked messages: leased, waiting, or not read yet
     * @param returned the number of pending messages that were requeued
     * @param dead the number of dead-lettered messages, including expired ones
     * @param expired the total number of messages that have expired
     * @param surplus the total number of messages that exceeded the queue's length or size limit
     * @param waitReason why the queue waits for the object store; empty if it does not
     */
    public record Partition(
            int partition,
            String problem,
            long pending,
            long returned,
            long acked,
            long dead,
            long expired,
            long surplus,
            long logEnd,
            String waitReason) {}
}
