package io.millrace.error;

import java.util.Arrays;

/**
 * Every error code that Millrace returns. The enum mirrors the names and numbers of {@code millrace.v1.ErrorCode}; a
 * test checks that they are equal. A number never changes. Only this enum decides whether a retry makes sense.
 */
public enum ErrorCode {
    INVALID_REQUEST(1, Retry.NEVER, "The request violates the protocol or lacks a field."),
    UNSUPPORTED_VERSION(
            2,
            Retry.NEVER,
            "Client and broker have no protocol version in common, or the cluster's upgrade is not finalised."),
    UNKNOWN_TOPIC(3, Retry.NEVER, "No topic has this name or id."),
    UNKNOWN_PARTITION(4, Retry.NEVER, "The topic has no partition with this number."),
    TOPIC_ALREADY_EXISTS(5, Retry.NEVER, "A topic with this name exists."),
    INVALID_TOPIC_NAME(6, Retry.NEVER, "The topic name is empty, too long or has an illegal character."),
    INVALID_CONFIG(
            7, Retry.NEVER, "A setting's value is out of range or malformed; the error names the key and the range."),
    UNKNOWN_CONFIG(8, Retry.NEVER, "There is no setting with this name."),
    OFFSET_OUT_OF_RANGE(
            9, Retry.NEVER, "The offset is below the log start or above the log end; the error contains the range."),
    BATCH_TOO_LARGE(10, Retry.NEVER, "The record batch is larger than the limit."),
    CORRUPT_BATCH(11, Retry.NEVER, "The record batch does not match its CRC."),
    UNSUPPORTED_BATCH_FORMAT(12, Retry.NEVER, "The record batch is not of format v2 (magic 2)."),
    INVALID_BATCH(
            13,
            Retry.NEVER,
            "The record batch is inconsistent: its counts, lengths, offsets or timestamps contradict each other."),
    BATCH_EXPANDS_TOO_FAR(14, Retry.NEVER, "The compressed records expand beyond the limit."),
    INVALID_GROUP_NAME(15, Retry.NEVER, "The group name is empty, too long or has an illegal character."),
    UNKNOWN_GROUP(16, Retry.NEVER, "No group has this name."),
    METADATA_TOO_LARGE(17, Retry.NEVER, "The metadata of a position is larger than 4,096 bytes."),
    INVALID_POSITION(18, Retry.NEVER, "The position is outside the partition, or below the committed one."),
    REPLICATION_UNSUPPORTED(19, Retry.NEVER, "The cluster has too few brokers for the requested replication factor."),
    UNKNOWN_BROKER(20, Retry.NEVER, "There is no such broker in the cluster."),
    BROKER_NOT_EMPTY(21, Retry.NEVER, "The broker has replicas, or will receive some."),
    DIFFERENT_SHARDS(
            22,
            Retry.NEVER,
            "An atomic request refers to partitions of several shards; the error says which partitions share a"
                    + " shard."),
    NOT_AUTHORIZED(23, Retry.NEVER, "No rule allows the user to do this; the error names the missing right."),
    UNAUTHENTICATED(24, Retry.NEVER, "The call has no valid login."),
    UNKNOWN_NAMESPACE(26, Retry.NEVER, "No namespace has this name, or the user has no rights in it."),
    NAMESPACE_ALREADY_EXISTS(27, Retry.NEVER, "A namespace with this name exists."),
    NAMESPACE_NOT_EMPTY(28, Retry.NEVER, "The namespace has topics, groups or users. Delete them first."),

    FENCED(30, Retry.NEVER, "Another owner has claimed the partition; the error names it."),
    POSITION_NOT_READY(31, Retry.SAME, "The group has no position on this partition yet."),
    OUT_OF_ORDER_SEQUENCE(
            32,
            Retry.NEVER,
            "The producer's sequence number does not follow the last stored one: an earlier batch is missing, or"
                    + " a later one is stored."),
    PRODUCER_FENCED(33, Retry.NEVER, "The producer's epoch is older than the current one."),
    SESSION_EXPIRED(34, Retry.NEVER, "The producer's state has expired; open a new session."),
    EXPECTED_OFFSET_MISMATCH(
            35, Retry.NEVER, "The partition does not end at the expected offset; the error contains its range."),
    GROUP_HAS_MEMBERS(
            36,
            Retry.NEVER,
            "The group has members, and its coordinator assigns the partitions to them. Stop the members first."),

    NOT_LEADER(40, Retry.ELSEWHERE, "This broker does not lead the shard."),
    SHARD_UNAVAILABLE(41, Retry.SAME, "The shard has no leader at the moment, or is quarantined."),
    DEADLINE_EXCEEDED(
            42, Retry.SAME, "The deadline has passed; the effect says whether the request may have been written."),
    STOPPING(43, Retry.ELSEWHERE, "The broker is stopping."),
    OVERLOADED(44, Retry.SAME, "The limit for bytes or requests in progress is reached."),
    STORAGE_FULL(
            45,
            Retry.SAME,
            "The disk of the shard's leader is full, or the disks of too many replicas are. Reads continue."),
    CORRUPT(46, Retry.NEVER, "Stored data does not match its checksum; the error contains the offsets."),
    UNKNOWN_OUTCOME(47, Retry.SAME, "The outcome of the request is unknown: it may have been written."),
    INTERNAL(48, Retry.NEVER, "A bug: please report it with the broker's log."),
    CANCELLED(49, Retry.NEVER, "The caller cancelled the request or disconnected."),
    TOPIC_NOT_READY(50, Retry.SAME, "The topic is being created or deleted."),
    GROUP_NOT_READY(51, Retry.SAME, "The group is being deleted."),

    PORT_IN_USE(60, Retry.NEVER, "Another process listens on the port."),
    DIRECTORY_LOCKED(61, Retry.NEVER, "Another process uses the data directory."),
    DIRECTORY_NOT_WRITABLE(62, Retry.NEVER, "The data directory cannot be written."),
    WRONG_CLUSTER(63, Retry.NEVER, "The data directory belongs to another cluster or broker."),
    NEWER_FORMAT(64, Retry.NEVER, "The data was written by a newer Millrace."),
    DAMAGED_DIRECTORY(65, Retry.NEVER, "A file that the broker needs to start is damaged or missing."),
    BROKER_ID_IN_USE(66, Retry.NEVER, "Another broker, with a data directory of its own, has this id."),
    STALE_BROKER(
            67,
            Retry.NEVER,
            "The data directory belongs to an earlier instance of this broker, which has been replaced."),

    UNKNOWN_QUEUE(80, Retry.NEVER, "No queue has this name."),
    QUEUE_ALREADY_EXISTS(81, Retry.NEVER, "A queue with this name exists."),
    INVALID_QUEUE_NAME(82, Retry.NEVER, "The queue name is empty, too long or has an illegal character."),
    QUEUE_NOT_READY(83, Retry.SAME, "The queue is being created or deleted, or its partition has a new leader."),
    LEASE_EXPIRED(
            84,
            Retry.NEVER,
            "The lease of the message has ended: the message is settled, waits, or is leased to another worker."
                    + " Nothing changed."),
    QUEUE_NOT_EMPTY(
            85, Retry.NEVER, "The queue has dead messages, which would be deleted with it. Use force to delete it.");

    /** Which broker a client should send a retry of the same request to. */
    public enum Retry {
        /** None: a retry does not help. */
        NEVER,
        /** The same broker, after a pause. */
        SAME,
        /** The broker that the error or refreshed cluster metadata names. */
        ELSEWHERE
    }

    private static final ErrorCode[] BY_NUMBER = byNumber();

    private final int number;
    private final Retry retry;
    private final String meaning;

    ErrorCode(int number, Retry retry, String meaning) {
        this.number = number;
        this.retry = retry;
        this.meaning = meaning;
    }

    private static ErrorCode[] byNumber() {
        ErrorCode[] all = values();
        ErrorCode[] byNumber = new ErrorCode[all[all.length - 1].number + 1];
        Arrays.fill(byNumber, INTERNAL);
        for (ErrorCode code : all) {
            byNumber[code.number] = code;
        }
        return byNumber;
    }

    /**
     * Returns the error code with this number. A number that only a newer version knows becomes {@link #INTERNAL}: a
     * client does not retry an error that it does not understand.
     */
    public static ErrorCode of(int number) {
        return number < 0 || number >= BY_NUMBER.length ? INTERNAL : BY_NUMBER[number];
    }

    /** Returns the number on the wire. */
    public int number() {
        return number;
    }

    public Retry retry() {
        return retry;
    }

    public boolean isRetryable() {
        return retry != Retry.NEVER;
    }

    /** Returns one sentence for the reference documentation. */
    public String meaning() {
        return meaning;
    }
}
