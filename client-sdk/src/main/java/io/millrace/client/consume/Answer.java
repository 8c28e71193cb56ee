package io.millrace.client.consume;

import io.millrace.protocol.MessageArrays;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * A response whose batches are in one array, which is kept while some of them are in use. Guarded by the lock of its
 * session.
 */
final class Answer {
    private static final byte[] NONE = {};

    private final MessageArrays arrays;
    private byte[] array = NONE;
    private byte[] copiedFrom = NONE;
    private int chunks;
    private long bytes;

    Answer(MessageArrays arrays) {
        this.arrays = arrays;
    }

    /** Adds batches that will be read. */
    @SuppressWarnings({"ByteBufferBackingArray", "ReferenceEquality"}) // batches share a whole array
    void add(ByteBuffer batches) {
        // The batches are in several arrays if protobuf has made copies. These arrays are not reused but garbage
        // collected.
        array = chunks == 0 || array == batches.array() ? batches.array() : NONE;
        chunks++;
        bytes += batches.remaining();
    }

    /** Returns the batches in an array of their own, or null if they fill most of their present one. */
    @SuppressWarnings("ByteBufferBackingArray")
    @Nullable
    ByteBuffer copyIfSmall(ByteBuffer batches) {
        if (batches.remaining() > batches.array().length / 2) {
            return null;
        }
        copiedFrom = batches.array();
        return ByteBuffer.allocate(batches.remaining()).put(batches.duplicate()).flip();
    }

    /** Called when all batches were added or copied. */
    void complete() {
        if (chunks == 0) {
            arrays.giveBack(copiedFrom);
        }
        copiedFrom = NONE;
    }

    /** Called when one of the added buffers is not in use any more. The last one frees the bytes of all, and returns them. */
    long drop() {
        chunks--;
        if (chunks > 0) {
            return 0;
        }
        arrays.giveBack(array);
        array = NONE;
        return bytes;
    }
}
