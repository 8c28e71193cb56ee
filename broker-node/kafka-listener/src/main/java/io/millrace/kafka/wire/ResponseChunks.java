package io.millrace.kafka.wire;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.stream.ChunkedInput;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A response in chunks, each of which is one gathering write. Large direct buffers reach the socket without a copy. Other
 * parts are copied into direct memory, only as fast as the channel accepts them.
 */
final class ResponseChunks implements ChunkedInput<ByteBuf> {
    private static final int CHUNK_BYTES = 256 << 10;

    /** Smaller parts are copied, which keeps a chunk within the 1,024 buffers of one system call. */
    private static final int MIN_SHARED_BYTES = 1 << 10;

    private final Deque<ByteBuffer> parts;
    private final long length;
    private long progress;

    ResponseChunks(List<ByteBuffer> parts) {
        this.parts = new ArrayDeque<>(parts);
        this.length = parts.stream().mapToLong(ByteBuffer::remaining).sum();
    }

    @Override
    public boolean isEndOfInput() {
        return progress == length;
    }

    @Override
    public void close() {
        parts.clear();
    }

    @Override
    @Deprecated
    @SuppressWarnings("InlineMeSuggester") // Netty's deprecated method, which must be implemented.
    public @Nullable ByteBuf readChunk(ChannelHandlerContext context) {
        return readChunk(context.alloc());
    }

    @Override
    public @Nullable ByteBuf readChunk(ByteBufAllocator allocator) {
        List<ByteBuffer> pieces = nextPieces();
        if (pieces.isEmpty()) {
            return null;
        }
        int copiedBytes = 0;
        for (ByteBuffer piece : pieces) {
            copiedBytes += isShared(piece) ? 0 : piece.remaining();
        }
        // Netty would copy the whole chunk if any of its components were on the heap.
        ByteBuf copies = allocator.directBuffer(copiedBytes, copiedBytes);
        List<ByteBuf> components = new ArrayList<>();
        for (ByteBuffer piece : pieces) {
            if (!isShared(piece)) {
                copies.writeBytes(piece);
                continue;
            }
            if (copies.isReadable()) {
                components.add(copies.readRetainedSlice(copies.readableBytes()));
            }
            components.add(Unpooled.wrappedBuffer(piece));
        }
        if (copies.isReadable()) {
            components.add(copies);
        } else {
            copies.release();
        }
        return components.size() == 1
                ? components.get(0)
                : allocator.compositeDirectBuffer(components.size()).addComponents(true, components);
    }

    private static boolean isShared(ByteBuffer piece) {
        return piece.isDirect() && piece.remaining() >= MIN_SHARED_BYTES;
    }

    /** Removes the bytes of the next chunk from the parts. */
    private List<ByteBuffer> nextPieces() {
        List<ByteBuffer> pieces = new ArrayList<>();
        for (int room = CHUNK_BYTES; room > 0 && !parts.isEmpty(); ) {
            ByteBuffer part = parts.element();
            int size = Math.min(room, part.remaining());
            if (size > 0) {
                pieces.add(part.slice(part.position(), size));
            }
            if (!part.position(part.position() + size).hasRemaining()) {
                parts.remove();
            }
            room -= size;
            progress += size;
        }
        return pieces;
    }

    @Override
    public long length() {
        return length;
    }

    @Override
    public long progress() {
        return progress;
    }
}
