package io.millrace.replication.peer;

import io.millrace.replication.peer.frame.FrameHeader;
import io.millrace.replication.peer.frame.PayloadBuffers;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Sends a ping when this side has nothing else to send, and closes the connection to a silent peer. Each side pings
 * independently, and pings are not answered. So a peer that has stopped reading does not count as dead. The handler
 * counts intervals, not time, so that after a long pause of this process the peer's pending bytes are read first. Owned
 * by the event loop.
 *
 * <p>A ping announces the interval of its sender, and the receiver extends its timeout accordingly.
 */
@SuppressWarnings("FutureReturnValueIgnored") // a failure closes the channel, and its handlers are notified
final class Heartbeat extends ChannelDuplexHandler {
    /** The longest interval of a peer for which this side extends its timeout. */
    private static final int MAX_INTERVAL_MILLIS = 30_000;

    private final PeerTimes times;
    private final IntSupplier wantedMillis;
    private final Consumer<String> giveUp;
    private boolean spoke;
    private boolean heard;
    private long silentMillis;
    private long quietMillis;
    private long sinceClocksMillis = MAX_INTERVAL_MILLIS;

    /** The intervals that this side and the peer have announced last, or 0. */
    private int ownMillis;

    private int peersMillis;
    private @Nullable ChannelFuture ping;
    private @Nullable ScheduledFuture<?> beats;

    /** @param wantedMillis returns the interval at which this broker wants to send pings now */
    Heartbeat(PeerTimes times, IntSupplier wantedMillis, Consumer<String> giveUp) {
        this.times = times;
        this.wantedMillis = wantedMillis;
        this.giveUp = giveUp;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext context) {
        beats = context.executor()
                .scheduleWithFixedDelay(() -> beat(context), times.ping(), times.ping(), TimeUnit.MILLISECONDS);
    }

    private void beat(ChannelHandlerContext context) {
        silentMillis = heard || !context.channel().config().isAutoRead() ? 0 : silentMillis + times.ping();
        heard = false;
        int timeoutMillis = times.silence() + Math.max(0, peersMillis - times.ping());
        if (silentMillis >= timeoutMillis) {
            giveUp.accept("no data received for " + timeoutMillis + " ms");
            return;
        }
        quietMillis = spoke ? 0 : quietMillis + times.ping();
        spoke = false;
        sinceClocksMillis += times.ping();
        int intervalMillis = wantedMillis.getAsInt();
        // A ping that is still in the send buffer is enough, so no second one is sent.
        if ((quietMillis >= intervalMillis || intervalMillis != ownMillis) && (ping == null || ping.isDone())) {
            ping = context.writeAndFlush(PayloadBuffers.encoded(FrameHeader.ping(intervalMillis)));
            ownMillis = intervalMillis;
            quietMillis = 0;
        }
    }

    /** Records the interval that a ping of the peer announces, if it does. */
    void received(FrameHeader peersPing) {
        if (peersPing.intervalMillis() > 0) {
            peersMillis = (int) Math.min(peersPing.intervalMillis(), MAX_INTERVAL_MILLIS);
        }
    }

    /** Returns whether the caller is to send this broker's clocks now. They are due shortly before a ping, and replace it. */
    boolean takeTurnForClocks() {
        if (sinceClocksMillis < ownMillis - times.ping()) {
            return false;
        }
        sinceClocksMillis = 0;
        return true;
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        heard = true;
        context.fireChannelRead(message);
    }

    @Override
    public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
        spoke = true;
        context.write(message, promise);
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext context) {
        if (beats != null) {
            beats.cancel(false);
        }
    }
}
