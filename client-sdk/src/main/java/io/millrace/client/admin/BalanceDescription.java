package io.millrace.client.admin;

import io.millrace.client.TopicDescription;
import java.util.List;

/**
 * How the load of a cluster is distributed, and what the balancer is doing.
 *
 * @param working whether shards are being added or removed, or partitions are moving or about to move
 * @param waits why the balancer waits, one message per reason
 * @param cancellations one message for each of the last cancelled reassignments, oldest first
 */
public record BalanceDescription(
        boolean enabled,
        boolean working,
        List<Shard> shards,
        List<Reassignment> reassignments,
        List<String> waits,
        List<String> cancellations,
        List<Excluded> excluded) {
    public BalanceDescription {
        shards = List.copyOf(shards);
        reassignments = List.copyOf(reassignments);
        waits = List.copyOf(waits);
        cancellations = List.copyOf(cancellations);
        excluded = List.copyOf(excluded);
    }

    /**
     * A data shard.
     *
     * @param state {@code creating}, {@code active} or {@code retiring}
     * @param load relative to the mean of all shards, which is 1; -1 if the leader did not respond
     * @param bytesPerSecond the recent mean of appends
     * @param bytes the size of the records of one replica, without offloaded ones
     * @param slots the number of coordination slots, to which groups and transactional IDs are hashed
     */
    public record Shard(
            int id, String state, double load, double bytesPerSecond, long bytes, int partitions, int slots) {}

    /**
     * A transfer of partitions and slots from a source shard to a target shard.
     *
     * @param reason {@code manual}, {@code load}, {@code slots} or {@code retirement}
     * @param waitsFor why it waits; empty if it does not
     */
    public record Reassignment(
            long id,
            int source,
            int target,
            String reason,
            int partitions,
            int slots,
            String step,
            long remainingBytes,
            String waitsFor) {}

    /**
     * The topics that the balancer does not move for one reason.
     *
     * @param balance the reason, as in {@link TopicDescription#balance}
     * @param count the number of topics in all namespaces
     * @param names up to ten of them
     */
    public record Excluded(String balance, int count, List<String> names) {
        public Excluded {
            names = List.copyOf(names);
        }
    }
}
