package io.millrace.client;

/**
 * The delivery status of a group's partition.
 *
 * @param member the member concerned, or empty
 * @param sinceMillis how long the partition has had this status, or -1 if unknown
 * @param records the number of records that the member is processing
 * @param message a human-readable description
 */
public record DeliveryReason(
        TopicPartition topicPartition, Kind kind, String member, long sinceMillis, long records, String message) {

    /** The delivery status. The first constant that applies is reported. */
    public enum Kind {
        /** The partition's leader is not responding. */
        UNAVAILABLE,
        /** The group has read all records. */
        CAUGHT_UP,
        PAUSED,
        NO_MEMBERS,
        /** No member subscribes to the topic. */
        NOT_SUBSCRIBED,
        BEING_ASSIGNED,
        /** The owner is disconnected from the coordinator. */
        OWNER_AWAY,
        /** The partition was revoked, and the owner is still processing its records. */
        BEING_RELEASED,
        /** The owner has not claimed the partition yet. */
        NOT_CLAIMED,
        /** The owner is processing records. */
        IN_HAND,
        /** The owner reports no records in progress and is not committing. */
        OWNER_IDLE,
        /** The owner is reading and committing normally. */
        DELIVERING,
        /** A status unknown to this client version; see the message. */
        OTHER,
        /** The owner is a Kafka client that has not committed yet. Takes precedence over {@link #CAUGHT_UP}. */
        NO_COMMIT,
        /** The group's offset is outside the log, so it needs a reset. Takes precedence over {@link #CAUGHT_UP}. */
        OUT_OF_RANGE,
        /** All unread records are in or behind an open transaction. Takes precedence over {@link #NO_MEMBERS}. */
        OPEN_TRANSACTION,
        /** The partition was added, and the group has not committed its parent up to the split. */
        AWAITS_PARENT
    }
}
