package io.millrace.client;

/**
 * A summary of a group.
 *
 * @param ownedPartitions the number of partitions assigned to members
 * @param protocol {@code millrace}, or Kafka's {@code classic}, {@code consumer} or {@code share}; empty if the broker
 *     does not report it
 */
public record GroupSummary(
        String name, String id, State state, int members, int ownedPartitions, int pausedPartitions, String protocol) {

    public enum State {
        /** The group has no members. Consumers may still claim partitions for it. */
        EMPTY,
        /** Every member owns its assigned partitions. */
        STABLE,
        /** The group is rebalancing. */
        HANDING_OVER,
        DELETING
    }
}
