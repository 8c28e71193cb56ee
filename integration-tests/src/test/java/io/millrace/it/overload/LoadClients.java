package io.millrace.it.overload;

import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.ssl.SslContext;
import io.netty.util.ReferenceCountUtil;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.ObjIntConsumer;
import org.jspecify.annotations.Nullable;

/** Keeps a number of connections open on one thread, for a limited time. A closed one is replaced after a second. */
final class LoadClients implements AutoCloseable {
    /** Discards what reaches the end of a pipeline, including the errors of closed connections. */
    static final ChannelHandler DISCARD = new Discard();

    private static final int PIECE_BYTES = 64 << 10;

    private final EventLoopGroup thread =
            new MultiThreadIoEventLoopGroup(1, new DefaultThreadFactory("load", true), NioIoHandler.newFactory());
    private final LoadTarget target;
    private final @Nullable SslContext tls;
    private final ObjIntConsumer<Channel> behaviour;

    /** @param behaviour gets each connection once it is open, and the number of its client */
    LoadClients(
            LoadTarget target,
            @Nullable SslContext tls,
            int clients,
            Duration time,
            ObjIntConsumer<Channel> behaviour) {
        this.target = target;
        this.tls = tls;
        this.behaviour = behaviour;
        for (int client = 0; client < clients; client++) {
            later(client, 5L * client); // a burst would overflow the port's backlog
        }
        var _ = thread.schedule(this::stop, time.toMillis(), TimeUnit.MILLISECONDS);
    }

    private void stop() {
        var _ = thread.shutdownGracefully(0, 0, TimeUnit.SECONDS);
    }

    private void later(int client, long millis) {
        if (!thread.isShuttingDown()) {
            var _ = thread.schedule(() -> connect(client), millis, TimeUnit.MILLISECONDS);
        }
    }

    private void connect(int client) {
        var connecting = new Bootstrap()
                .group(thread)
                .channel(NioSocketChannel.class)
                .option(ChannelOption.SO_RCVBUF, 64 << 10)
                .handler(new ChannelInitializer<>() {
                    @Override
                    protected void initChannel(Channel channel) {
                        if (tls != null) {
                            channel.pipeline().addLast(tls.newHandler(channel.alloc(), "localhost", target.port()));
                        }
                    }
                })
                .connect(target.address());
        Channel channel = connecting.channel();
        channel.closeFuture().addListener(closed -> later(client, 1_000));
        connecting.addListener(connected -> {
            if (connected.isSuccess()) {
                behaviour.accept(channel, client);
                channel.pipeline().addLast(DISCARD);
            }
        });
    }

    /** Sends in pieces, since TLS would encrypt a whole request into memory at once. */
    static void stream(Channel connection, ByteBuf bytes, Runnable then) {
        int count = Math.min(PIECE_BYTES, bytes.readableBytes());
        connection.writeAndFlush(bytes.slice(0, count)).addListener(sent -> {
            if (sent.isSuccess() && count < bytes.readableBytes()) {
                stream(connection, bytes.slice(count, bytes.readableBytes() - count), then);
            } else if (sent.isSuccess()) {
                then.run();
            }
        });
    }

    static void send(Channel connection, ByteBuf bytes) {
        var _ = connection.writeAndFlush(bytes.duplicate());
    }

    /** Repeats an action until a channel is closed. */
    static void every(Channel channel, long millis, Runnable action) {
        var repeated = channel.eventLoop().scheduleWithFixedDelay(action, millis, millis, TimeUnit.MILLISECONDS);
        channel.closeFuture().addListener(closed -> repeated.cancel(false));
    }

    @Override
    public void close() {
        thread.shutdownGracefully(0, 0, TimeUnit.SECONDS).awaitUninterruptibly(10, TimeUnit.SECONDS);
    }

    @ChannelHandler.Sharable
    private static final class Discard extends ChannelInboundHandlerAdapter {
        @Override
        public void channelRead(ChannelHandlerContext context, Object message) {
            ReferenceCountUtil.release(message);
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
            var _ = context.close();
        }
    }
}
