package io.millrace.broker.rpc.call;

import com.google.protobuf.InvalidProtocolBufferException;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.millrace.broker.metadata.routing.Waiting;
import io.millrace.error.Effect;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultCodec;
import io.millrace.v1.ErrorDetail;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Translates faults to gRPC errors; the only class that does so. A fault becomes an {@code ErrorDetail} in the result
 * of a part, or a status whose trailers contain the detail under {@code millrace-error-bin}. Thread safe.
 */
public final class Errors {
    static final Metadata.Key<byte[]> DETAIL_KEY =
            Metadata.Key.of("millrace-error-bin", Metadata.BINARY_BYTE_MARSHALLER);

    /** Maximum length of a text in characters. HTTP/2 trailers transport the error, and their size is limited. */
    private static final int MAX_TEXT = 1_000;

    private static final Logger LOG = LoggerFactory.getLogger(Errors.class);

    private final FaultCodec codec;
    private final PartListener parts;
    private final boolean namesLeaders;

    /** Is notified of each part of a request that fails while its call succeeds. Must not block. */
    public interface PartListener {
        void failed(MethodDescriptor<?, ?> method, ErrorCode code);
    }

    public Errors(int brokerId, PartListener parts) {
        this(new FaultCodec(brokerId), parts, true);
    }

    private Errors(FaultCodec codec, PartListener parts, boolean namesLeaders) {
        this.codec = codec;
        this.parts = parts;
        this.namesLeaders = namesLeaders;
    }

    /** Returns a translator without leaders' addresses, for clients that cannot reach other brokers. */
    public Errors withoutLeaders() {
        return new Errors(codec, parts, false);
    }

    public ErrorDetail detail(Fault fault) {
        ErrorDetail detail = codec.encode(cut(fault));
        return namesLeaders ? detail : detail.toBuilder().clearLeader().build();
    }

    /** Translates and counts the fault of a part of a request. */
    public ErrorDetail ofPart(MethodDescriptor<?, ?> method, Fault fault) {
        parts.failed(method, fault.code());
        return detail(fault);
    }

    /** Translates and counts the failure of a part's future. */
    public ErrorDetail ofPart(MethodDescriptor<?, ?> method, Throwable failure, String resource) {
        Fault fault = Waiting.faultOf(failure, resource);
        logIfOurs(fault, failure);
        return ofPart(method, fault);
    }

    /** Returns the name of the error code with which a call ends, or that of gRPC's status if it has none. */
    static String codeName(Status status, Metadata trailers) {
        byte[] detail = trailers.get(DETAIL_KEY);
        try {
            return detail == null
                    ? status.getCode().name()
                    : FaultCodec.decode(ErrorDetail.parseFrom(detail)).code().name();
        } catch (InvalidProtocolBufferException e) {
            return status.getCode().name();
        }
    }

    /** Shortens the texts of a fault, since some of them repeat data of the client. */
    private static Fault cut(Fault fault) {
        return new Fault(fault.code(), cut(fault.message()), cut(fault.resource()), fault.effect(), fault.detail());
    }

    private static String cut(String text) {
        return text.length() <= MAX_TEXT ? text : text.substring(0, MAX_TEXT - 1) + "…";
    }

    /** Returns the status with the text that clients show if they do not know {@link ErrorDetail}. */
    static Status described(Fault fault) {
        return status(fault.code()).withDescription(cut(fault.message()));
    }

    public StatusRuntimeException exception(Fault fault) {
        return described(fault).asRuntimeException(trailers(fault));
    }

    public StatusRuntimeException exception(Throwable failure) {
        if (failure instanceof StatusRuntimeException already) {
            return already;
        }
        Fault fault = Waiting.faultOf(failure, "");
        logIfOurs(fault, failure);
        return exception(fault);
    }

    Metadata trailers(Fault fault) {
        Metadata trailers = new Metadata();
        trailers.put(
                DETAIL_KEY,
                detail(fault).toBuilder()
                        .setRequestId(RequestId.ofCurrentCall())
                        .build()
                        .toByteArray());
        return trailers;
    }

    private static void logIfOurs(Fault fault, Throwable failure) {
        if (fault.code() == ErrorCode.INTERNAL) {
            LOG.error(
                    "Unexpected error in a gRPC call: {} (request {})",
                    fault.message(),
                    RequestId.ofCurrentCall(),
                    failure);
        }
    }

    /** Creates the fault of a request that no valid client sends. */
    public static Fault invalid(String resource, String message) {
        return new Fault(ErrorCode.INVALID_REQUEST, message, resource, Effect.NOT_WRITTEN, null);
    }

    /** Returns the closest standard gRPC code, for clients that evaluate nothing else. */
    static Status status(ErrorCode code) {
        return switch (code) {
            case INVALID_REQUEST,
                    INVALID_TOPIC_NAME,
                    INVALID_GROUP_NAME,
                    INVALID_CONFIG,
                    UNKNOWN_CONFIG,
                    BATCH_TOO_LARGE,
                    CORRUPT_BATCH,
                    UNSUPPORTED_BATCH_FORMAT,
                    INVALID_BATCH,
                    INVALID_RECORD,
                    INVALID_SCHEMA,
                    BATCH_EXPANDS_TOO_FAR,
                    METADATA_TOO_LARGE,
                    INVALID_POSITION,
                    REPLICATION_UNSUPPORTED,
                    UNKNOWN_BROKER,
                    BROKER_NOT_EMPTY,
                    DIFFERENT_SHARDS,
                    INVALID_QUEUE_NAME -> Status.INVALID_ARGUMENT;
            case NOT_AUTHORIZED -> Status.PERMISSION_DENIED;
            case UNAUTHENTICATED -> Status.UNAUTHENTICATED;
            case UNKNOWN_TOPIC,
                    UNKNOWN_PARTITION,
                    UNKNOWN_GROUP,
                    UNKNOWN_QUEUE,
                    UNKNOWN_EXCHANGE,
                    UNKNOWN_CONNECTION,
                    UNKNOWN_TRANSACTION,
                    UNKNOWN_LINK,
                    UNKNOWN_SCHEMA,
                    UNKNOWN_NAMESPACE -> Status.NOT_FOUND;
            case TOPIC_ALREADY_EXISTS, QUEUE_ALREADY_EXISTS, NAMESPACE_ALREADY_EXISTS, LINK_ALREADY_EXISTS ->
                Status.ALREADY_EXISTS;
            case OFFSET_OUT_OF_RANGE -> Status.OUT_OF_RANGE;
            case UNSUPPORTED_VERSION,
                    FENCED,
                    POSITION_NOT_READY,
                    INVALID_TRANSACTION_STATE,
                    TRANSACTION_LIMIT_EXCEEDED,
                    OUT_OF_ORDER_SEQUENCE,
                    PRODUCER_FENCED,
                    SESSION_EXPIRED,
                    EXPECTED_OFFSET_MISMATCH,
                    PARTITION_SPLIT,
                    GROUP_HAS_MEMBERS,
                    LEASE_EXPIRED,
                    QUEUE_NOT_EMPTY,
                    QUEUE_IN_EXCLUSIVE_USE,
                    READ_ONLY_TOPIC,
                    INCOMPATIBLE_SCHEMA,
                    SOURCE_UNAVAILABLE,
                    NAMESPACE_NOT_EMPTY -> Status.FAILED_PRECONDITION;
            case NOT_LEADER,
                    SHARD_UNAVAILABLE,
                    STOPPING,
                    TOPIC_NOT_READY,
                    GROUP_NOT_READY,
                    TRANSACTION_NOT_READY,
                    QUEUE_NOT_READY -> Status.UNAVAILABLE;
            case DEADLINE_EXCEEDED -> Status.DEADLINE_EXCEEDED;
            case OVERLOADED, STORAGE_FULL, QUOTA_EXCEEDED -> Status.RESOURCE_EXHAUSTED;
            case TRANSACTION_ABORTED -> Status.ABORTED;
            case CORRUPT -> Status.DATA_LOSS;
            case UNKNOWN_OUTCOME -> Status.UNKNOWN;
            case CANCELLED -> Status.CANCELLED;
            case INTERNAL,
                    PORT_IN_USE,
                    DIRECTORY_LOCKED,
                    DIRECTORY_NOT_WRITABLE,
                    WRONG_CLUSTER,
                    NEWER_FORMAT,
                    DAMAGED_DIRECTORY,
                    BROKER_ID_IN_USE,
                    STALE_BROKER -> Status.INTERNAL;
        };
    }
}
