package io.millrace.replication.call;

import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Closes a connection whose peer is silent. Neither side is notified when a network drops packets. The calling side
 * sends a ping when it receives nothing. The called side also sends a sign of life while a long request arrives. The
 * handler counts intervals, not time, so that after a long pause of this process the peer's pending answers are read
 * first. Owned by the event loop.
 */
@SuppressWarnings("FutureReturnValueIgnored") // a failure closes the channel, and its handlers are notified
final class Pulse extends ChannelDuplexHandler {
    private static final Logger log = LoggerFactory.getLogger(Pulse.class);

    private static final int BEAT_MILLIS = 500;

    /** A peer that sends nothing for 2.5 s despite pings is unreachable. */
    private static final int CALLED_BEATS = 5;

    /** A caller that sends nothing for 30 s is disconnected. */
    private static final int CALLER_BEATS = 60;

    private final boolean isCaller;
    private boolean isHeard;
    private boolean hasSpoken;
    private int silentBeats;
    private @Nullable ScheduledFuture<?> beats;

    /** @param isCaller whether this side opened the connection */
    Pulse(boolean isCaller) {
        this.isCaller = isCaller;
    }

    @Override
    public void channelActive(ChannelHandlerContext context) {
        beats = context.executor()
                .scheduleWithFixedDelay(() -> beat(context), BEAT_MILLIS, BEAT_MILLIS, TimeUnit.MILLISECONDS);
        context.fireChannelActive();
    }

    private void beat(ChannelHandlerContext context) {
        silentBeats = isHeard ? 0 : silentBeats + 1;
        if (silentBeats >= (isCaller ? CALLED_BEATS : CALLER_BEATS)) {
            log.info(
                    "Closing the connection to {}: no data received for {} ms",
                    context.channel().remoteAddress(),
                    silentBeats * BEAT_MILLIS);
            context.close();
        } else if (isCaller && !isHeard) {
            context.writeAndFlush(CallFrame.ping(context.alloc()));
        } else if (!isCaller && isHeard && !hasSpoken) {
            context.writeAndFlush(CallFrame.pong(context.alloc()));
        }
        isHeard = false;
        hasSpoken = false;
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        isHeard = true;
        context.fireChannelRead(message);
    }

    @Override
    public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
        hasSpoken = true;
        context.write(message, promise);
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext context) {
        if (beats != null) {
            beats.cancel(false);
        }
    }
}
