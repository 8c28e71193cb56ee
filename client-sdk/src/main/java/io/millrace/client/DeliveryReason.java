package io.millrace.client;

/**
 * Why records of a partition are not delivered to a group.
 *
 * @param member the member that causes it; empty: none
 * @param sinceMillis how long this has been the case; -1: unknown
 * @param records the number of records that the member is processing
 * @param message the reason as a sentence
 */
public record DeliveryReason(
        TopicPartition topicPartition, Kind kind, String member, long sinceMillis, long records, String message) {

    /** The reason; if several apply, it is the first of these constants that does. */
    public enum Kind {
        /** The leader of the partition does not respond, or the group has no position on it yet. */
        UNAVAILABLE,
        /** The group has read all records. */
        CAUGHT_UP,
        PAUSED,
        NO_MEMBERS,
        /** No member subscribes to the topic. */
        NOT_SUBSCRIBED,
        BEING_ASSIGNED,
        /** The stream between the owner and the coordinator is broken. */
        OWNER_AWAY,
        /** The owner must release the partition, and has not finished its records. */
        BEING_RELEASED,
        /** The owner has not claimed the partition yet. */
        NOT_CLAIMED,
        /** The owner is processing records. */
        IN_HAND,
        /** The owner reports no records in processing, and does not commit. */
        OWNER_IDLE,
        /** There is no problem: the owner reads and commits. */
        DELIVERING,
        /** A reason that this version of the client does not know; the message describes it. */
        OTHER,
        /** The owner is a Kafka client, and the group has no commit yet. This precedes {@link #CAUGHT_UP}. */
        NO_COMMIT
    }
}
