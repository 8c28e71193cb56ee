package io.millrace.broker.rpc.transport;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Message;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import io.millrace.broker.admission.Admission;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import io.millrace.protocol.Faults;
import io.millrace.v1.BrowseQueueRequest;
import io.millrace.v1.ImportDefinitionsRequest;
import io.millrace.v1.ProduceRequest;
import io.millrace.v1.PublishMessageRequest;
import io.millrace.v1.PublishRequest;
import io.millrace.v1.WriteTransactionRequest;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Objects;
import java.util.zip.GZIPInputStream;

/**
 * How the requests of one call are limited, measured and parsed. Immutable.
 *
 * @param prototype of the requests
 * @param isSingle whether the call has exactly one request
 * @param maxBytes maximum size of a request, also after decompression
 * @param maxParsedBytes see {@link ParsedSize}
 */
record RequestRules(Message prototype, boolean isSingle, int maxBytes, long maxParsedBytes) {
    /** Maximum size of a request that contains no records, message or definitions. */
    static final int SHORT_BYTES = 4 << 20;

    /** The name of the limit in the fault of a request that is too large. */
    static final String SIZE_LIMIT = "request bytes";

    /** The objects that every request causes, such as its futures and its response. */
    private static final int FIXED_BYTES = 512;

    /**
     * @param length of the message, decompressed
     * @param heapBytes what the request takes until it is answered
     */
    record Measure(int length, long heapBytes) {}

    /** @param lacksLogin whether the broker requires a login, and the caller has none */
    static RequestRules of(MethodDescriptor<?, ?> method, boolean lacksLogin, Transport.Limits limits) {
        Message prototype = (Message)
                Objects.requireNonNull(((PrototypeMarshaller<?>) method.getRequestMarshaller()).getMessagePrototype());
        boolean mayBeLarge = prototype instanceof ProduceRequest
                || prototype instanceof PublishRequest
                || prototype instanceof PublishMessageRequest
                || prototype instanceof ImportDefinitionsRequest;
        int maxBytes = mayBeLarge ? limits.maxMessageBytes() : Math.min(SHORT_BYTES, limits.maxMessageBytes());
        return new RequestRules(
                prototype,
                method.getType().clientSendsOneMessage(),
                lacksLogin ? Admission.LOGIN_BYTES : maxBytes,
                lacksLogin ? Admission.LOGIN_BYTES : limits.maxParsedBytes());
    }

    /** Whether the requests contain batches, which are stored from the array into which they were read. */
    boolean hasBatches() {
        return prototype instanceof ProduceRequest;
    }

    /** Whether the requests count against the quota of written bytes. */
    boolean writesRecords() {
        return hasBatches() || prototype instanceof PublishRequest || prototype instanceof WriteTransactionRequest;
    }

    /** Whether the responses count against the quota of read bytes, and their service does not see to that. */
    boolean browsesRecords() {
        return prototype instanceof BrowseQueueRequest;
    }

    Fault tooLarge(long bytes) {
        return Fault.of(
                ErrorCode.INVALID_REQUEST,
                "",
                "The request is larger than the maximum of " + maxBytes
                        + " bytes for this call. Send smaller requests.",
                new Fault.LimitHit(SIZE_LIMIT, maxBytes, bytes));
    }

    /**
     * Measures a complete message without parsing it, in linear time and constant memory.
     *
     * @throws FaultException INVALID_REQUEST
     */
    Measure measure(ByteBuf wire, boolean isCompressed) {
        ParsedSize parsed = new ParsedSize(maxParsedBytes);
        try (InputStream stream = open(wire, isCompressed)) {
            CodedInputStream input =
                    CodedInputStream.newInstance(stream, Math.max(16, Math.min(1 << 10, wire.readableBytes())));
            input.pushLimit(isCompressed ? maxBytes + 1 : wire.readableBytes());
            parsed.addMessage(prototype.getDescriptorForType(), input);
            int length = input.getTotalBytesRead();
            if (length > maxBytes) {
                throw tooLarge(length).asException();
            }
            // Other requests than those with batches exist as an array, as fields, and in the form of the core.
            int copies = hasBatches() ? 1 : 3;
            return new Measure(length, FIXED_BYTES + (long) copies * length + parsed.bytes());
        } catch (IOException e) {
            throw isCompressed && expandsTooFar(wire) ? tooLarge(maxBytes + 1L).asException() : malformed(e);
        }
    }

    private boolean expandsTooFar(ByteBuf wire) {
        try (InputStream stream = open(wire, true)) {
            stream.skipNBytes(maxBytes + 1L);
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    /** Copies a measured message into an array. @throws FaultException INVALID_REQUEST */
    void copy(ByteBuf wire, boolean isCompressed, byte[] array, int length) {
        try (InputStream stream = open(wire, isCompressed)) {
            stream.readNBytes(array, 0, length);
        } catch (IOException e) {
            throw malformed(e);
        }
    }

    /** @throws FaultException INVALID_REQUEST */
    Message parse(ByteString request) {
        try {
            CodedInputStream input = request.newCodedInput();
            // Fields of other requests may be kept for long, and must not keep the whole array.
            input.enableAliasing(hasBatches() || prototype instanceof PublishRequest);
            return prototype.getParserForType().parseFrom(input);
        } catch (IOException e) {
            throw malformed(e);
        }
    }

    private static InputStream open(ByteBuf wire, boolean isCompressed) throws IOException {
        InputStream bytes = new ByteBufInputStream(wire.duplicate());
        return isCompressed ? new GZIPInputStream(bytes, 4 << 10) : bytes;
    }

    private FaultException malformed(IOException cause) {
        String type = prototype.getDescriptorForType().getName();
        return Faults.failed(
                ErrorCode.INVALID_REQUEST, "", "The request is not a valid " + type + ": " + cause.getMessage(), cause);
    }
}
