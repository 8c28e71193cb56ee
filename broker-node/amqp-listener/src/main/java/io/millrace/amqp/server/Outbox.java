package io.millrace.amqp.server;

import io.millrace.amqp.state.Quota;
import io.millrace.amqp.wire.AmqpFrameWriter;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The frames that wait for the socket of one connection, in order. They are copied to the socket's buffers only while
 * the socket is writable, so a client that does not read costs no second copy of its messages. Used on the event loop.
 */
final class Outbox {
    private static final int CHUNK_BYTES = 64 << 10;

    /** A client is not read while its unsent replies exceed this size, or its quota. Deliveries do not count. */
    private static final int MAX_REPLY_BYTES = 4 << 20;

    /** An estimate of the objects of a reply. */
    private static final int ENTRY_BYTES = 96;

    private final Channel socket;
    private final Quota.Share replies;
    private final Runnable onRoom;
    private final Runnable plannedFlush = this::flushAsPlanned;
    private final Deque<Entry> waiting = new ArrayDeque<>();
    private long waitingBytes;
    private boolean isPlanned;
    private boolean isFlushing;
    private boolean isAwaited;

    /** Receives the end of a write. */
    interface Listener {
        /** @param isWritten false: the connection has closed first */
        void done(boolean isWritten);
    }

    private record Entry(
            AmqpFrameWriter frames,
            long replyBytes,
            @Nullable Listener listener) {}

    /** @param onRoom called when replies have left, after {@link #hasRoomForReplies} has returned false */
    Outbox(Channel socket, Quota.Share replies, Runnable onRoom) {
        this.socket = socket;
        this.replies = replies;
        this.onRoom = onRoom;
    }

    /** Adds frames that a frame of the client has caused. */
    void reply(AmqpFrameWriter frames, @Nullable Listener listener) {
        long bytes = (long) frames.remaining() + ENTRY_BYTES;
        replies.change(bytes);
        add(new Entry(frames, bytes, listener));
    }

    /** Adds a message whose memory its queue has reserved. */
    void deliver(AmqpFrameWriter frames, Listener listener) {
        add(new Entry(frames, 0, listener));
    }

    private void add(Entry entry) {
        waiting.add(entry);
        waitingBytes += entry.frames().remaining();
        if (!isPlanned) {
            isPlanned = true;
            socket.eventLoop().execute(plannedFlush); // with what else can be sent now
        }
    }

    boolean hasRoomForReplies() {
        boolean hasRoom = replies.bytes() < MAX_REPLY_BYTES && replies.hasRoom();
        isAwaited |= !hasRoom;
        return hasRoom;
    }

    private void flushAsPlanned() {
        isPlanned = false;
        flush();
    }

    /** Writes as much as the socket takes. To be called also when the socket has become writable, or has closed. */
    void flush() {
        if (isFlushing) {
            return;
        }
        isFlushing = true;
        try {
            while (!waiting.isEmpty() && socket.isActive() && socket.isWritable()) {
                writeChunk();
            }
            while (!waiting.isEmpty() && !socket.isActive()) {
                done(waiting.remove(), false);
            }
        } finally {
            isFlushing = false;
        }
    }

    private void writeChunk() {
        int size = (int) Math.min(CHUNK_BYTES, waitingBytes);
        ByteBuf chunk = socket.alloc().ioBuffer(size, size);
        List<Entry> complete = new ArrayList<>();
        while (chunk.isWritable()) {
            AmqpFrameWriter frames = waiting.element().frames();
            frames.writeTo(chunk);
            if (frames.remaining() == 0) {
                complete.add(waiting.remove());
            }
        }
        waitingBytes -= size;
        var _ = socket.writeAndFlush(chunk).addListener(write -> {
            for (Entry entry : complete) {
                done(entry, write.isSuccess());
            }
        });
    }

    private void done(Entry entry, boolean isWritten) {
        if (entry.listener() != null) {
            entry.listener().done(isWritten);
        }
        if (entry.replyBytes() > 0) {
            replies.change(-entry.replyBytes());
            if (isAwaited) {
                isAwaited = false;
                socket.eventLoop().execute(onRoom);
            }
        }
    }
}
