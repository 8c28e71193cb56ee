package io.millrace.client.transport;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.grpc.Metadata;
import io.grpc.Status;
import io.millrace.error.Effect;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultCodec;
import io.millrace.v1.ErrorDetail;
import java.io.IOException;
import java.net.ConnectException;
import java.net.UnknownHostException;
import java.util.HexFormat;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLHandshakeException;
import org.jspecify.annotations.Nullable;

/**
 * Translates the gRPC status of a failed call to a {@link Fault}. It is the only class of the client that knows gRPC's
 * codes. {@link FaultCodec} decodes the errors of the broker itself. Stateless.
 */
public final class StatusTranslator {
    /** The trailer in which a failed call has its {@link ErrorDetail}. */
    static final Metadata.Key<byte[]> ERROR_DETAIL =
            Metadata.Key.of("millrace-error-bin", Metadata.BINARY_BYTE_MARSHALLER);

    /** "HTTP/" in hexadecimal: Netty shows the beginning of a response in this form if it is not HTTP/2. */
    private static final String HTTP_1 = "485454502f";

    /** The reason that a secured broker gives to clients without TLS. */
    private static final String TLS_ONLY = "this port accepts only TLS";

    /** How gRPC describes a response that is not gRPC. */
    private static final Pattern HTTP_STATUS = Pattern.compile("HTTP status code (\\d+)");

    private StatusTranslator() {}

    /**
     * Returns the fault of a call that has failed as a whole.
     *
     * @param whenUnknown the effect to assume if the broker did not report it and may have received the request
     */
    static Fault of(Status status, @Nullable Metadata trailers, String resource, Effect whenUnknown) {
        byte[] detail = trailers == null ? null : trailers.get(ERROR_DETAIL);
        if (detail != null) {
            try {
                return FaultCodec.decode(ErrorDetail.parseFrom(detail));
            } catch (InvalidProtocolBufferException e) {
                return new Fault(
                        ErrorCode.INTERNAL,
                        "cannot parse the broker's error details: " + e.getMessage(),
                        resource,
                        whenUnknown,
                        null);
            }
        }
        String message = message(status);
        if (message.contains(HTTP_1)) {
            return new Fault(
                    ErrorCode.UNSUPPORTED_VERSION,
                    "this is an HTTP port; connect to the broker's gRPC port, 7070 by default",
                    resource,
                    Effect.NOT_WRITTEN,
                    null);
        }
        if (message.contains(TLS_ONLY)) {
            return new Fault(
                    ErrorCode.UNAUTHENTICATED,
                    "the broker accepts only TLS, but TLS is not enabled in the client",
                    resource,
                    Effect.NOT_WRITTEN,
                    null);
        }
        // gRPC reports UNKNOWN for a connection that breaks during the first frame of a call.
        boolean isBroken = status.getCode() == Status.Code.UNKNOWN && isCausedBy(status, IOException.class);
        return switch (isBroken ? Status.Code.UNAVAILABLE : status.getCode()) {
            case UNAVAILABLE ->
                new Fault(
                        ErrorCode.SHARD_UNAVAILABLE,
                        message,
                        resource,
                        neverArrived(status) ? Effect.NOT_WRITTEN : whenUnknown,
                        null);
            case DEADLINE_EXCEEDED -> new Fault(ErrorCode.DEADLINE_EXCEEDED, message, resource, whenUnknown, null);
            case CANCELLED -> new Fault(ErrorCode.CANCELLED, message, resource, whenUnknown, null);
            case RESOURCE_EXHAUSTED -> new Fault(ErrorCode.OVERLOADED, message, resource, Effect.NOT_WRITTEN, null);
            case INVALID_ARGUMENT -> new Fault(ErrorCode.INVALID_REQUEST, message, resource, Effect.NOT_WRITTEN, null);
            case UNIMPLEMENTED ->
                new Fault(
                        ErrorCode.UNSUPPORTED_VERSION,
                        "the server does not support this call; check that it is a Millrace broker of a"
                                + " compatible version: " + message,
                        resource,
                        Effect.NOT_WRITTEN,
                        null);
            default -> new Fault(ErrorCode.INTERNAL, message, resource, whenUnknown, null);
        };
    }

    private static String message(Status status) {
        if (isCausedBy(status, SSLException.class)) {
            return "the TLS connection failed: " + firstCause(status.getCause());
        }
        Matcher http = HTTP_STATUS.matcher(String.valueOf(status.getDescription()));
        if (http.lookingAt()) {
            // The rest of the description has the proxy's headers and its HTML page.
            return "a proxy or another HTTP server responded with status " + http.group(1)
                    + "; a proxy must pass gRPC streams without a limit on their size or duration";
        }
        StringBuilder text = new StringBuilder();
        if (status.getDescription() != null) {
            text.append(status.getDescription());
        }
        Throwable cause = status.getCause();
        if (cause != null && cause.getMessage() != null) {
            text.append(text.isEmpty() ? "" : ": ").append(cause.getMessage());
        }
        return text.isEmpty() ? status.getCode().toString() : text.toString();
    }

    /** Returns the text of the first cause, which names what is wrong with a certificate. */
    private static String firstCause(@Nullable Throwable failure) {
        Throwable first = failure;
        while (first != null && first.getCause() != null) {
            first = first.getCause();
        }
        return first == null ? "" : String.valueOf(first.getMessage());
    }

    /** Returns whether there was no connection, so that the request cannot have been sent. */
    private static boolean neverArrived(Status status) {
        return isCausedBy(status, ConnectException.class)
                || isCausedBy(status, UnknownHostException.class)
                || isCausedBy(status, SSLHandshakeException.class);
    }

    private static boolean isCausedBy(Status status, Class<? extends IOException> kind) {
        for (Throwable each = status.getCause(); each != null; each = each.getCause()) {
            if (kind.isInstance(each)) {
                return true;
            }
        }
        return false;
    }

    /** Formats a 128-bit id as text. */
    public static String hex(ByteString id) {
        return HexFormat.of().formatHex(id.toByteArray());
    }
}
