package io.millrace.kafka.fault;

import io.millrace.error.ErrorCode;

/**
 * Maps Millrace's errors to Kafka's codes, for each family of APIs. A Java consumer fails permanently on a code that
 * its API does not define, so each family has its own mapping.
 */
public final class ErrorTable {
    private ErrorTable() {}

    /** APIs that share the meaning of error codes. */
    public enum Family {
        PRODUCE,
        /** Fetch, ListOffsets, OffsetForLeaderEpoch. */
        READ,
        /** Coordinators and committed positions. */
        GROUP,
        /** Topics and settings, which the controller manages. */
        ADMIN
    }

    /** @param byId whether the request contained the topic's id instead of its name */
    public static short code(ErrorCode error, Family family, boolean byId) {
        return switch (error) {
            case NOT_LEADER, SHARD_UNAVAILABLE, STOPPING, TOPIC_NOT_READY, GROUP_NOT_READY, QUEUE_NOT_READY ->
                switch (family) {
                    case PRODUCE, READ -> KafkaError.NOT_LEADER_OR_FOLLOWER;
                    case GROUP -> KafkaError.NOT_COORDINATOR;
                    case ADMIN -> KafkaError.NOT_CONTROLLER;
                };
            case UNKNOWN_TOPIC, UNKNOWN_PARTITION ->
                byId ? KafkaError.UNKNOWN_TOPIC_ID : KafkaError.UNKNOWN_TOPIC_OR_PARTITION;
            case DEADLINE_EXCEEDED, UNKNOWN_OUTCOME, CANCELLED ->
                family == Family.READ ? KafkaError.KAFKA_STORAGE_ERROR : KafkaError.REQUEST_TIMED_OUT;
            case OVERLOADED ->
                switch (family) {
                    case PRODUCE -> KafkaError.REQUEST_TIMED_OUT;
                    case READ -> KafkaError.KAFKA_STORAGE_ERROR;
                    case GROUP -> KafkaError.COORDINATOR_NOT_AVAILABLE;
                    case ADMIN -> KafkaError.NOT_CONTROLLER;
                };
            case NOT_AUTHORIZED, UNAUTHENTICATED ->
                family == Family.GROUP ? KafkaError.GROUP_AUTHORIZATION_FAILED : KafkaError.TOPIC_AUTHORIZATION_FAILED;
            case STORAGE_FULL -> KafkaError.KAFKA_STORAGE_ERROR;
            case CORRUPT ->
                family == Family.GROUP ? KafkaError.COORDINATOR_NOT_AVAILABLE : KafkaError.KAFKA_STORAGE_ERROR;
            case OFFSET_OUT_OF_RANGE -> KafkaError.OFFSET_OUT_OF_RANGE;
            case BATCH_TOO_LARGE -> KafkaError.MESSAGE_TOO_LARGE;
            case CORRUPT_BATCH -> KafkaError.CORRUPT_MESSAGE;
            case UNSUPPORTED_BATCH_FORMAT -> KafkaError.UNSUPPORTED_FOR_MESSAGE_FORMAT;
            case INVALID_BATCH, INVALID_RECORD, BATCH_EXPANDS_TOO_FAR -> KafkaError.INVALID_RECORD;
            case OUT_OF_ORDER_SEQUENCE, SESSION_EXPIRED -> KafkaError.OUT_OF_ORDER_SEQUENCE;
            case PRODUCER_FENCED -> KafkaError.INVALID_PRODUCER_EPOCH;
            case TRANSACTION_NOT_READY ->
                switch (family) {
                    case PRODUCE -> KafkaError.NOT_ENOUGH_REPLICAS;
                    case GROUP -> KafkaError.COORDINATOR_LOAD_IN_PROGRESS;
                    case READ, ADMIN -> KafkaError.UNKNOWN_SERVER_ERROR;
                };
            case INVALID_TRANSACTION_STATE ->
                family == Family.READ ? KafkaError.UNKNOWN_SERVER_ERROR : KafkaError.INVALID_TXN_STATE;
            case TRANSACTION_LIMIT_EXCEEDED, QUOTA_EXCEEDED, READ_ONLY_TOPIC, QUEUE_NOT_EMPTY ->
                family == Family.READ ? KafkaError.UNKNOWN_SERVER_ERROR : KafkaError.POLICY_VIOLATION;
            case METADATA_TOO_LARGE -> KafkaError.OFFSET_METADATA_TOO_LARGE;
            case INVALID_GROUP_NAME -> KafkaError.INVALID_GROUP_ID;
            case FENCED -> KafkaError.ILLEGAL_GENERATION;
            case GROUP_HAS_MEMBERS -> KafkaError.NON_EMPTY_GROUP;
            case UNKNOWN_GROUP -> KafkaError.GROUP_ID_NOT_FOUND;
            case INVALID_TOPIC_NAME -> KafkaError.INVALID_TOPIC;
            case TOPIC_ALREADY_EXISTS -> KafkaError.TOPIC_ALREADY_EXISTS;
            case REPLICATION_UNSUPPORTED -> KafkaError.INVALID_REPLICATION_FACTOR;
            case INVALID_CONFIG, UNKNOWN_CONFIG ->
                family == Family.ADMIN ? KafkaError.INVALID_CONFIG : KafkaError.UNKNOWN_SERVER_ERROR;
            case INVALID_REQUEST ->
                family == Family.READ ? KafkaError.UNKNOWN_SERVER_ERROR : KafkaError.INVALID_REQUEST;
            default -> KafkaError.UNKNOWN_SERVER_ERROR;
        };
    }
}
