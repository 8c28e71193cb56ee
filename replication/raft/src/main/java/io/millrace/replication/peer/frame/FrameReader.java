package io.millrace.replication.peer.frame;

import io.millrace.replication.peer.LandingAllocator;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Splits the bytes of a connection into frames. Owned by the connection's event loop. The buffer of a payload is
 * allocated after its header was read. From then on the socket is read directly into this buffer
 * ({@link LandingAllocator}), and the CRC is computed incrementally. If the budget has no room for a payload, the
 * socket is not read until there is room.
 */
@SuppressWarnings("FutureReturnValueIgnored") // a failure closes the channel, and its handlers are notified
public final class FrameReader extends ChannelInboundHandlerAdapter {
    /** Receives the frames, on the event loop. */
    public interface Sink {
        /** Returns whether to receive the payload of this frame; otherwise its bytes are skipped. */
        boolean wants(FrameHeader header) throws WireException;

        void payload(FrameHeader header, DirectPayload payload) throws WireException;

        /** Called when some bytes of a payload have arrived. */
        void progress();

        /** Called when a payload did not match its CRC and was discarded. */
        void corrupt(FrameHeader header);

        /** Called for a frame without a payload. */
        void frame(FrameHeader header) throws WireException;

        void closed();
    }

    private final Sink sink;
    private final ReceiveBudget budget;
    private final int maxPayload;
    private final Consumer<String> giveUp;

    private final ByteBuf header = PayloadBuffers.POOL.directBuffer(FrameHeader.BYTES, FrameHeader.BYTES);
    private final Deque<ByteBuf> unread = new ArrayDeque<>();
    private final CRC32C crc = new CRC32C();
    /** The frame whose payload is being read, or waits for budget. */
    private @Nullable FrameHeader current;

    private @Nullable ByteBuf payload;
    private int checked;
    private int skip;
    private ReceiveBudget.@Nullable Wait wait;
    /** Whether the remaining bytes cannot be parsed. */
    private boolean failed;

    private boolean closed;

    /** @param giveUp closes the connection; receives the reason */
    public FrameReader(Sink sink, ReceiveBudget budget, int maxPayload, Consumer<String> giveUp) {
        this.sink = sink;
        this.budget = budget;
        this.maxPayload = maxPayload;
        this.giveUp = giveUp;
    }

    /** Returns the buffer for the next bytes of the socket, up to its free space; null: not known yet. */
    @Nullable
    public ByteBuf landing() {
        return closed || failed ? null : payload;
    }

    @Override
    @SuppressWarnings("ReferenceEquality") // Buffers compare their content in equals.
    public void channelRead(ChannelHandlerContext context, Object message) {
        ByteBuf in = (ByteBuf) message;
        if (closed || failed) {
            in.release();
            return;
        }
        try {
            if (in == payload) {
                in.release(); // releases the reference held by the allocator
                grown(context);
            } else {
                unread.add(in);
            }
            consume(context);
        } catch (WireException e) {
            fail(e);
        }
    }

    private void fail(WireException why) {
        failed = true;
        giveUp.accept(why.getMessage());
    }

    private void consume(ChannelHandlerContext context) throws WireException {
        while (!closed && wait == null && !unread.isEmpty()) {
            ByteBuf in = unread.element();
            while (in.isReadable() && !closed && wait == null) {
                step(context, in);
            }
            if (!closed && !in.isReadable()) {
                unread.remove().release();
            }
        }
    }

    private void step(ChannelHandlerContext context, ByteBuf in) throws WireException {
        if (payload != null) {
            payload.writeBytes(in, Math.min(in.readableBytes(), payload.writableBytes()));
            grown(context);
        } else if (skip > 0) {
            int bytes = Math.min(in.readableBytes(), skip);
            in.skipBytes(bytes);
            skip -= bytes;
        } else {
            header.writeBytes(in, Math.min(in.readableBytes(), header.writableBytes()));
            if (!header.isWritable()) {
                FrameHeader read = FrameHeader.read(header, maxPayload);
                header.clear();
                begin(context, read);
            }
        }
    }

    private void begin(ChannelHandlerContext context, FrameHeader read) throws WireException {
        if (!read.kind().carriesPayload()) {
            sink.frame(read);
        } else if (!sink.wants(read)) {
            skip = read.length();
        } else {
            current = read;
            ReceiveBudget.Wait room = new ReceiveBudget.Wait(read.length(), () -> granted(context, read.length()));
            if (budget.take(room)) {
                open(context, read);
            } else {
                wait = room;
                context.channel().config().setAutoRead(false);
            }
        }
    }

    private void granted(ChannelHandlerContext context, int bytes) {
        try {
            context.executor().execute(() -> resume(context, bytes));
        } catch (RejectedExecutionException e) {
            budget.release(bytes); // the event loop has ended, and so has the connection
        }
    }

    private void resume(ChannelHandlerContext context, int bytes) {
        FrameHeader read = current;
        if (closed || read == null) {
            budget.release(bytes);
            return;
        }
        wait = null;
        try {
            open(context, read);
            consume(context);
        } catch (WireException e) {
            fail(e);
        }
        if (!closed && !failed && wait == null) {
            context.channel().config().setAutoRead(true);
        }
    }

    /** Allocates the buffer of a payload. The caller has already taken the budget. */
    private void open(ChannelHandlerContext context, FrameHeader read) throws WireException {
        crc.reset();
        checked = 0;
        try {
            payload = PayloadBuffers.exactly(read.length());
        } catch (OutOfMemoryError e) {
            current = null;
            budget.release(read.length());
            throw new WireException(
                    "not enough direct memory for a payload of " + read.length() + " bytes: " + e.getMessage());
        }
        grown(context);
    }

    private void grown(ChannelHandlerContext context) throws WireException {
        ByteBuf buffer = payload;
        FrameHeader read = current;
        if (buffer == null || read == null) {
            throw new IllegalStateException("no payload is being received on " + context.channel());
        }
        int end = buffer.writerIndex();
        if (end > checked) {
            crc.update(buffer.internalNioBuffer(checked, end - checked));
            checked = end;
            sink.progress();
        }
        if (!buffer.isWritable()) {
            payload = null;
            current = null;
            DirectPayload received = new DirectPayload(read.id(), read.crc(), buffer, budget);
            if ((int) crc.getValue() == read.crc()) {
                sink.payload(read, received);
            } else {
                received.close();
                sink.corrupt(read);
            }
        }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        if (cause instanceof IOException) {
            context.close(); // the peer reset the connection
        } else {
            giveUp.accept("failed: " + cause);
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        handlerRemoved(context);
    }

    /** Releases all resources. Called at the end of the connection or of the pipeline, whichever is first. */
    @Override
    public void handlerRemoved(ChannelHandlerContext context) {
        if (closed) {
            return;
        }
        closed = true;
        FrameHeader read = current;
        // If a waiting payload was granted budget in the meantime, resume returns it.
        if (read != null && wait == null) {
            budget.release(read.length());
        } else if (wait != null) {
            budget.cancel(wait);
        }
        if (payload != null) {
            payload.release();
        }
        unread.forEach(ByteBuf::release);
        unread.clear();
        header.release();
        sink.closed();
    }
}
