package io.millrace.kafka.wire;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.stream.ChunkedInput;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A response in chunks, so that Netty copies only what the channel accepts into direct memory. */
final class ResponseChunks implements ChunkedInput<ByteBuf> {
    private static final int CHUNK_BYTES = 256 << 10;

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
        ByteBuffer first = parts.peek();
        while (first != null && !first.hasRemaining()) {
            parts.remove();
            first = parts.peek();
        }
        if (first == null) {
            return null;
        }
        int size = Math.min(CHUNK_BYTES, first.remaining());
        ByteBuffer chunk = first.slice(first.position(), size);
        first.position(first.position() + size);
        progress += size;
        return Unpooled.wrappedBuffer(chunk);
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
