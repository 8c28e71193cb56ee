package io.millrace.protocol;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import com.google.protobuf.UnsafeByteOperations;
import io.grpc.KnownLength;
import io.grpc.MethodDescriptor.Marshaller;
import io.grpc.Status;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.util.function.IntFunction;

/**
 * Deserializes a message with one copy: from the network's buffers into one array, which its byte fields then share.
 * Thread safe. gRPC's own marshaller copies each byte field once more, which for record batches is most of the cost of
 * a message.
 *
 * @param <T> the message
 */
public final class OneCopy<T extends Message> implements Marshaller<T> {
    private final Marshaller<T> usual;
    private final Parser<T> parser;
    private final IntFunction<byte[]> arrays;

    /**
     * @param usual serializes the message
     * @param arrays returns an array of at least the given length, which no other code writes to while the message is
     *     in use
     */
    public OneCopy(Marshaller<T> usual, Parser<T> parser, IntFunction<byte[]> arrays) {
        this.usual = usual;
        this.parser = parser;
        this.arrays = arrays;
    }

    @Override
    public InputStream stream(T message) {
        return usual.stream(message);
    }

    @Override
    public T parse(InputStream stream) {
        try {
            // Read from a ByteString: from a plain array, which might change, protobuf copies each field even with
            // aliasing enabled.
            CodedInputStream input = read(stream).newCodedInput();
            input.enableAliasing(true);
            input.setSizeLimit(Integer.MAX_VALUE);
            return parser.parseFrom(input);
        } catch (IOException e) {
            throw Status.INTERNAL
                    .withDescription("the message cannot be read")
                    .withCause(e)
                    .asRuntimeException();
        }
    }

    /**
     * Reads a message into one array. gRPC's streams know their length; without it, the JDK reads chunks of 8 KiB and
     * then copies them together.
     */
    private ByteString read(InputStream stream) throws IOException {
        if (!(stream instanceof KnownLength)) {
            return UnsafeByteOperations.unsafeWrap(stream.readAllBytes());
        }
        int length = stream.available();
        byte[] message = arrays.apply(length);
        if (stream.readNBytes(message, 0, length) != length) {
            throw new EOFException("the message is truncated");
        }
        return UnsafeByteOperations.unsafeWrap(message, 0, length);
    }
}
