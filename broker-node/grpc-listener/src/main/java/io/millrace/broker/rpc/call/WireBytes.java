package io.millrace.broker.rpc.call;

import com.google.protobuf.ByteOutput;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.error.Fault;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Converts bytes between messages and the core, without a copy where possible. */
public final class WireBytes {
    private WireBytes() {}

    /** Returns the bytes of a message that no other code uses. The buffer shares them, and may be written. */
    public static ByteBuffer owned(ByteString bytes) {
        Capture capture = new Capture();
        try {
            UnsafeByteOperations.unsafeWriteTo(bytes, capture);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        ByteBuffer captured = capture.buffer;
        return captured == null || captured.remaining() != bytes.size()
                ? ByteBuffer.wrap(bytes.toByteArray())
                : captured;
    }

    /** Wraps a buffer, which must not change any more. */
    public static ByteString wrapped(ByteBuffer buffer) {
        return buffer.hasRemaining() ? UnsafeByteOperations.unsafeWrap(buffer) : ByteString.EMPTY;
    }

    /** Returns an id; null: the field is empty. Throws a fault if it does not have 16 bytes. */
    static @Nullable public UUID idOrNull(ByteString bytes, String field) {
        if (bytes.isEmpty()) {
            return null;
        }
        if (bytes.size() != IdBytes.LENGTH) {
            Fault fault = Errors.invalid("", field + " must be 16 bytes long, not " + bytes.size() + ".");
            throw fault.asException();
        }
        return IdBytes.id(bytes);
    }

    /** Captures the array of a byte string that consists of one array. */
    private static final class Capture extends ByteOutput {
        private @Nullable ByteBuffer buffer;

        @Override
        public void write(byte value) {
            throw new AssertionError("Single-byte writes are not supported when copying a ByteString");
        }

        @Override
        public void write(byte[] value, int offset, int length) {
            writeLazy(value, offset, length);
        }

        @Override
        public void writeLazy(byte[] value, int offset, int length) {
            buffer = ByteBuffer.wrap(value, offset, length).slice();
        }

        @Override
        public void write(ByteBuffer value) {
            writeLazy(value);
        }

        @Override
        public void writeLazy(ByteBuffer value) {
            buffer = value.slice();
        }
    }
}
