package io.millrace.replication.peer;

import io.millrace.replication.peer.frame.DirectPayload;
import io.millrace.replication.peer.frame.FrameHeader;
import io.millrace.replication.peer.frame.FrameKind;
import io.millrace.replication.peer.frame.FrameReader;
import io.millrace.replication.peer.frame.PayloadBuffers;
import io.millrace.replication.peer.frame.WireException;
import io.millrace.replication.peer.payload.LentPayload;
import io.millrace.replication.peer.payload.PayloadId;
import io.millrace.replication.peer.payload.PeerListener;
import io.millrace.replication.peer.payload.ReceivedPayload;
import io.millrace.replication.peer.payload.ShardLeader;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * A connection that this broker opened to a peer, after the handshake. It sends this broker's pushes, pulls and
 * announcements, and receives the answers to its pulls. Frames without a payload are written at once, before the queued
 * pushes. The bytes of a push are fetched only when the socket has room. Any thread may call {@link #push}; the event
 * loop owns everything else.
 */
@SuppressWarnings("FutureReturnValueIgnored") // a failure closes the channel, and its handlers are notified
final class OutgoingStream extends ChannelInboundHandlerAdapter implements FrameReader.Sink {
    /** Maximum bytes to push before other connections of the event loop are served. */
    private static final int TURN = 16 << 20;

    private static final int FLUSH = 256 << 10;

    private final Channel channel;
    private final Heartbeat heartbeat;
    private final PeerListener listener;
    private final PeerCounters counters;
    private final PullTable pulls;
    private final PushQueue queue;
    private final AtomicBoolean woken = new AtomicBoolean();
    private final Runnable onClosed;
    private volatile boolean closed;

    /** @param onClosed runs once, on the event loop, when the connection has ended */
    OutgoingStream(
            Channel channel,
            Heartbeat heartbeat,
            PeerListener listener,
            PeerCounters counters,
            PeerLimits limits,
            Runnable onClosed) {
        this.channel = channel;
        this.heartbeat = heartbeat;
        this.listener = listener;
        this.counters = counters;
        this.pulls = new PullTable(channel.eventLoop(), counters);
        this.queue = new PushQueue(limits.queuedPushes(), limits.queuedBytes());
        this.onClosed = onClosed;
    }

    void push(PayloadId id, int length, int crc) {
        if (!queue.offer(new PushQueue.Push(id, length, crc))) {
            counters.droppedFull.increment();
        } else if (closed) {
            queue.clear();
        } else {
            wake();
        }
    }

    private void wake() {
        if (woken.compareAndSet(false, true)) {
            try {
                channel.eventLoop().execute(this::drain);
            } catch (RejectedExecutionException e) {
                queue.clear();
            }
        }
    }

    private void drain() {
        woken.set(false);
        long written = 0;
        long unflushed = 0;
        while (!closed && channel.isWritable()) {
            if (written >= TURN) {
                wake();
                break;
            }
            PushQueue.Push push = queue.poll();
            if (push == null) {
                break;
            }
            long bytes = write(push);
            written += bytes;
            unflushed += bytes;
            // Flush while the bytes are still in the processor's cache.
            if (unflushed >= FLUSH) {
                channel.flush();
                unflushed = 0;
            }
        }
        channel.flush();
    }

    private int write(PushQueue.Push push) {
        LentPayload lent = listener.lend(push.id(), push.length());
        ByteBuf payload = lent == null
                ? PayloadBuffers.copyOf(push.id(), push.length(), listener)
                : Unpooled.wrappedBuffer(lent.parts().toArray(ByteBuffer[]::new));
        if (payload == null) {
            counters.droppedGone.increment();
            return 0;
        }
        channel.write(PayloadBuffers.encoded(FrameHeader.push(push.id(), push.length(), push.crc())));
        ChannelFuture written = channel.write(payload);
        if (lent != null) {
            written.addListener(done -> lent.giveBack().run());
        }
        counters.sentFrames.increment();
        counters.sentBytes.add(push.length());
        return push.length();
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext context) {
        if (channel.isWritable()) {
            wake();
        }
    }

    void announce(ShardLeader leader) {
        send(FrameHeader.leader(leader));
    }

    void sayFull() {
        send(FrameHeader.full());
    }

    void sayTime(long wallMillis, long steadyMillis) {
        if (heartbeat.takeTurnForClocks()) {
            send(FrameHeader.time(wallMillis, steadyMillis));
        }
    }

    void pull(
            PayloadId id,
            int crc,
            long timeoutNanos,
            CompletableFuture<@Nullable ReceivedPayload> future,
            Runnable ended) {
        counters.pullsAsked.increment();
        send(FrameHeader.pull(pulls.add(id, timeoutNanos, future, ended), id, crc));
    }

    private void send(FrameHeader header) {
        channel.writeAndFlush(PayloadBuffers.encoded(header));
    }

    @Override
    public boolean wants(FrameHeader header) throws WireException {
        if (header.kind() != FrameKind.PULLED) {
            throw new WireException("unexpected " + header.kind() + " frame on an outgoing connection");
        }
        return pulls.knows(header.request());
    }

    @Override
    public void payload(FrameHeader header, DirectPayload payload) throws WireException {
        pulls.answered(header.request(), payload);
    }

    @Override
    public void progress() {}

    @Override
    public void corrupt(FrameHeader header) {
        counters.corrupt.increment();
        pulls.fail(header.request(), "CRC mismatch in the response");
    }

    @Override
    public void frame(FrameHeader header) throws WireException {
        switch (header.kind()) {
            case NONE -> pulls.none(header.request());
            case PING -> heartbeat.received(header);
            default -> throw new WireException("unexpected " + header.kind() + " frame on an outgoing connection");
        }
    }

    @Override
    public void closed() {
        closed = true;
        queue.clear();
        pulls.failAll("the connection was lost");
        onClosed.run();
    }
}
