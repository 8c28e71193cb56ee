package io.millrace.client;

import io.millrace.error.Effect;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import org.jspecify.annotations.Nullable;

/** Converts each {@link Fault} to an exception; the only place that maps error codes to exception classes. */
final class Failures {
    private Failures() {}

    static MillraceException of(FaultException thrown) {
        return of(thrown.fault(), thrown);
    }

    static MillraceException of(Fault fault, @Nullable Throwable cause) {
        if (fault.effect() == Effect.UNKNOWN) {
            return new IndeterminateException(fault, cause);
        }
        return switch (fault.code()) {
            case OFFSET_OUT_OF_RANGE -> new OffsetOutOfRangeException(fault, cause);
            case FENCED, PRODUCER_FENCED -> new FencedException(fault, cause);
            case OUT_OF_ORDER_SEQUENCE, SESSION_EXPIRED -> new ProducerSessionException(fault, cause);
            case EXPECTED_OFFSET_MISMATCH -> new ConflictException(fault, cause);
            case TRANSACTION_ABORTED -> new TransactionAbortedException(fault, cause);
            case NOT_LEADER -> new NotLeaderException(fault, cause);
            case POSITION_NOT_READY,
                    SHARD_UNAVAILABLE,
                    DEADLINE_EXCEEDED,
                    STOPPING,
                    OVERLOADED,
                    STORAGE_FULL,
                    TOPIC_NOT_READY,
                    GROUP_NOT_READY,
                    TRANSACTION_NOT_READY,
                    QUEUE_NOT_READY -> new RetriableException(fault, cause);
            case CORRUPT -> new CorruptDataException(fault, cause);
            case UNKNOWN_OUTCOME -> new IndeterminateException(fault, cause);
            case CANCELLED -> new CancelledException(fault, cause);
            case INTERNAL,
                    PORT_IN_USE,
                    DIRECTORY_LOCKED,
                    DIRECTORY_NOT_WRITABLE,
                    WRONG_CLUSTER,
                    NEWER_FORMAT,
                    DAMAGED_DIRECTORY,
                    BROKER_ID_IN_USE,
                    STALE_BROKER -> new InternalErrorException(fault, cause);
            case INVALID_REQUEST,
                    PARTITION_SPLIT,
                    UNSUPPORTED_VERSION,
                    UNKNOWN_TOPIC,
                    UNKNOWN_PARTITION,
                    TOPIC_ALREADY_EXISTS,
                    INVALID_TOPIC_NAME,
                    INVALID_CONFIG,
                    UNKNOWN_CONFIG,
                    BATCH_TOO_LARGE,
                    CORRUPT_BATCH,
                    UNSUPPORTED_BATCH_FORMAT,
                    INVALID_BATCH,
                    BATCH_EXPANDS_TOO_FAR,
                    INVALID_GROUP_NAME,
                    UNKNOWN_GROUP,
                    METADATA_TOO_LARGE,
                    INVALID_POSITION,
                    REPLICATION_UNSUPPORTED,
                    UNKNOWN_BROKER,
                    BROKER_NOT_EMPTY,
                    DIFFERENT_SHARDS,
                    NOT_AUTHORIZED,
                    UNAUTHENTICATED,
                    QUOTA_EXCEEDED,
                    GROUP_HAS_MEMBERS,
                    UNKNOWN_QUEUE,
                    UNKNOWN_EXCHANGE,
                    UNKNOWN_CONNECTION,
                    UNKNOWN_TRANSACTION,
                    INVALID_TRANSACTION_STATE,
                    TRANSACTION_LIMIT_EXCEEDED,
                    QUEUE_ALREADY_EXISTS,
                    INVALID_QUEUE_NAME,
                    LEASE_EXPIRED,
                    QUEUE_NOT_EMPTY,
                    QUEUE_IN_EXCLUSIVE_USE,
                    UNKNOWN_NAMESPACE,
                    NAMESPACE_ALREADY_EXISTS,
                    READ_ONLY_TOPIC,
                    UNKNOWN_SCHEMA,
                    INVALID_SCHEMA,
                    INCOMPATIBLE_SCHEMA,
                    INVALID_RECORD,
                    UNKNOWN_LINK,
                    LINK_ALREADY_EXISTS,
                    SOURCE_UNAVAILABLE,
                    NAMESPACE_NOT_EMPTY -> new InvalidRequestException(fault, cause);
        };
    }
}
