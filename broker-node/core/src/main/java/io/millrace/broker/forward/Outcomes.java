package io.millrace.broker.forward;

import com.google.protobuf.InvalidProtocolBufferException;
import io.grpc.Metadata;
import io.grpc.Status;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultCodec;
import io.millrace.v1.ErrorDetail;
import org.jspecify.annotations.Nullable;

/**
 * Builds the errors of forwarded requests for clients. A leader's own error is passed on without the address of another
 * broker, which this client cannot reach. If the leader did not answer, the error says what is known about the outcome.
 * Thread safe.
 */
final class Outcomes {
    private static final Metadata.Key<byte[]> DETAIL_KEY =
            Metadata.Key.of("millrace-error-bin", Metadata.BINARY_BYTE_MARSHALLER);

    private final FaultCodec codec;

    Outcomes(int self) {
        this.codec = new FaultCodec(self);
    }

    /**
     * Returns the error of a failed call to a leader. {@code mayBeApplied}: the call could have changed data, and may have
     * arrived.
     */
    ErrorDetail failed(int broker, Status status, @Nullable Metadata trailers, boolean mayBeApplied) {
        byte[] detail = trailers == null ? null : trailers.get(DETAIL_KEY);
        if (detail != null) {
            try {
                return withoutLeader(ErrorDetail.parseFrom(detail));
            } catch (InvalidProtocolBufferException e) {
                return of(lost(broker, "the error response is malformed", mayBeApplied));
            }
        }
        if (status.getCode() == Status.Code.UNIMPLEMENTED) {
            return codec.encode(Fault.of(
                    ErrorCode.UNSUPPORTED_VERSION,
                    "broker/" + broker,
                    "Broker " + broker
                            + " runs an older release, which does not support this request. Upgrade it first."));
        }
        return of(lost(broker, String.valueOf(status.getDescription()), mayBeApplied));
    }

    /** Returns the fault of a stream to a leader that has ended with this failure. */
    Fault broken(int broker, Throwable failure) {
        return FaultCodec.decode(
                failed(broker, Status.fromThrowable(failure), Status.trailersFromThrowable(failure), false));
    }

    /** Returns the fault of a call without a usable response. */
    Fault lost(int broker, String why, boolean mayBeApplied) {
        String resource = "broker/" + broker;
        return mayBeApplied
                ? Fault.unknown(
                        ErrorCode.UNKNOWN_OUTCOME,
                        resource,
                        "The leader, broker " + broker + ", did not respond: " + why
                                + ". The request may have been applied.")
                : Fault.of(
                        ErrorCode.SHARD_UNAVAILABLE,
                        resource,
                        "The leader, broker " + broker + ", is unreachable: " + why + ". Try again.");
    }

    ErrorDetail of(Fault fault) {
        return withoutLeader(codec.encode(fault));
    }

    static ErrorDetail withoutLeader(ErrorDetail error) {
        return error.hasLeader() ? error.toBuilder().clearLeader().build() : error;
    }
}
