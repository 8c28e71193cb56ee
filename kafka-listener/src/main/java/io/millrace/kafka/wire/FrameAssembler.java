package io.millrace.kafka.wire;

import io.millrace.broker.core.MemoryBudget;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.ByteToMessageDecoder;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Splits a connection's bytes into frames. Used on the connection's event loop only. Memory for a frame is allocated
 * only after the budget has granted it, and never for a length above the limit.
 */
final class FrameAssembler {
    private static final int LENGTH_BYTES = 4;

    private int leastBytes;
    private int maxBytes;
    private ByteBuf received = Unpooled.EMPTY_BUFFER;
    private MemoryBudget.@Nullable Grant grant;
    private byte @Nullable [] body;
    private int filled;

    /** Sets the limits for the length of the next frames. */
    void limit(int least, int most) {
        leastBytes = least;
        maxBytes = most;
    }

    /** Takes ownership of {@code bytes}. */
    void add(ByteBufAllocator allocator, ByteBuf bytes) {
        received = received.isReadable()
                ? ByteToMessageDecoder.MERGE_CUMULATOR.cumulate(allocator, received, bytes)
                : replaced(bytes);
    }

    private ByteBuf replaced(ByteBuf bytes) {
        received.release();
        return bytes;
    }

    /**
     * Returns the length of the next frame, once. Returns -1 if the length has not arrived, or if a frame is being
     * received.
     */
    int nextLength() throws BadFrameException {
        if (body != null || received.readableBytes() < LENGTH_BYTES) {
            return -1;
        }
        int length = received.getInt(received.readerIndex());
        if (length < leastBytes || length > maxBytes) {
            throw new BadFrameException("a frame of " + Integer.toUnsignedString(length) + " bytes was announced, and "
                    + leastBytes + " to " + maxBytes + " are allowed");
        }
        received.skipBytes(LENGTH_BYTES);
        return length;
    }

    /** Starts the frame whose length {@link #nextLength} returned last. */
    void begin(int length, MemoryBudget.Grant granted) {
        body = new byte[length];
        filled = 0;
        grant = granted;
    }

    /** Returns the next complete frame; null if more bytes are needed. */
    @Nullable
    Frame poll() {
        byte[] filling = body;
        MemoryBudget.Grant granted = grant;
        if (filling == null || granted == null) {
            return null;
        }
        int part = Math.min(filling.length - filled, received.readableBytes());
        received.readBytes(filling, filled, part);
        filled += part;
        if (!received.isReadable()) {
            received = replaced(Unpooled.EMPTY_BUFFER); // an idle connection holds no buffer
        }
        if (filled < filling.length) {
            return null;
        }
        body = null;
        grant = null;
        return new Frame(ByteBuffer.wrap(filling), granted);
    }

    /** Returns whether part of a frame has arrived. */
    boolean isPartial() {
        return body != null || received.isReadable();
    }

    void close() {
        received.release();
        received = Unpooled.EMPTY_BUFFER;
        MemoryBudget.Grant granted = grant;
        if (granted != null) {
            granted.close();
        }
        grant = null;
        body = null;
    }
}
