package io.millrace.broker.tls;

import io.millrace.broker.net.ClientSocket;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.socket.DuplexChannel;
import io.netty.util.ReferenceCountUtil;
import java.nio.charset.StandardCharsets;
import java.time.InstantSource;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Closes connections without TLS where TLS is required, and logs one of them in ten seconds. Thread safe. */
final class PlainRefusals {
    private static final Logger LOG = LoggerFactory.getLogger(PlainRefusals.class);
    private static final long PAUSE_MILLIS = 10_000;

    /** The time for a client to read why it is refused. */
    private static final long FAREWELL_MILLIS = 500;

    /** Reaches the users of gRPC clients as a part of an error message. */
    static final String REASON = "this port accepts only TLS";

    // HTTP/2, RFC 9113
    private static final int FRAME_HEADER = 9;
    private static final int SETTINGS = 4;
    private static final int GOAWAY = 7;
    /** INADEQUATE_SECURITY would fit, but clients of earlier releases take it for a bug. */
    private static final int NO_ERROR = 0;

    private final InstantSource clock;
    private final AtomicLong logged = new AtomicLong();

    PlainRefusals(InstantSource clock) {
        this.clock = clock;
    }

    /** Returns the handler that closes one connection. */
    ChannelHandler next() {
        return new ChannelInboundHandlerAdapter() {
            @Override
            public void handlerAdded(ChannelHandlerContext context) {
                log(context.channel());
                var _ = context.close();
            }
        };
    }

    /** As {@link #next}, on a port for gRPC: before the end, the client is told the reason. */
    ChannelHandler nextGrpc() {
        return new ChannelInboundHandlerAdapter() {
            @Override
            public void handlerAdded(ChannelHandlerContext context) {
                log(context.channel());
                // Closing at once would discard the reason, since the client has sent data that is not read yet.
                context.writeAndFlush(goAway()).addListener(sent -> endOutput(context));
                var _ = context.executor()
                        .schedule(
                                () -> {
                                    var _ = context.close();
                                },
                                FAREWELL_MILLIS,
                                TimeUnit.MILLISECONDS);
            }

            @Override
            public void channelRead(ChannelHandlerContext context, Object message) {
                ReferenceCountUtil.release(message);
            }
        };
    }

    private static void endOutput(ChannelHandlerContext context) {
        if (context.channel() instanceof DuplexChannel socket) {
            var _ = socket.shutdownOutput();
        }
    }

    private static ByteBuf goAway() {
        byte[] reason = REASON.getBytes(StandardCharsets.US_ASCII);
        ByteBuf frames = Unpooled.buffer(2 * FRAME_HEADER + 8 + reason.length);
        header(frames, 0, SETTINGS);
        header(frames, 8 + reason.length, GOAWAY);
        // All calls count as received, since gRPC would repeat the others at once.
        return frames.writeInt(Integer.MAX_VALUE).writeInt(NO_ERROR).writeBytes(reason);
    }

    private static void header(ByteBuf frames, int length, int type) {
        frames.writeMedium(length).writeByte(type).writeByte(0).writeInt(0);
    }

    private void log(Channel channel) {
        ClientSocket.refused(channel, REASON);
        long now = clock.millis();
        long before = logged.get();
        if (Math.abs(now - before) >= PAUSE_MILLIS && logged.compareAndSet(before, now)) {
            LOG.warn(
                    "Rejected a plaintext connection from {} to {} because this broker is secured. Configure the"
                            + " client to use TLS; see docs/operate/security.md.",
                    channel.remoteAddress(),
                    channel.localAddress());
        }
    }
}
