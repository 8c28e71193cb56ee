package io.millrace.replication.peer;

import io.millrace.replication.peer.frame.PayloadBuffers;
import io.millrace.text.Addresses;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.util.AttributeKey;
import java.io.IOException;
import java.net.InetSocketAddress;

/** The common configuration of the sockets of both sides. */
final class Sockets {
    /** The allocator of the connection's receive buffers. */
    static final AttributeKey<LandingAllocator> LANDING = AttributeKey.valueOf(Sockets.class, "landing");

    /** Bytes that a connection buffers for the socket: enough to keep it busy, but little if the peer is slow. */
    private static final WriteBufferWaterMark WRITTEN = new WriteBufferWaterMark(4 << 20, 8 << 20);

    private Sockets() {}

    /**
     * Binds the port for peers, and returns the listening channel.
     *
     * @throws IOException if the port is not available
     */
    static Channel listen(PeerConfig config, EventLoopGroup loops, ChannelHandler connections) throws IOException {
        ChannelFuture binding = new ServerBootstrap()
                .group(loops)
                .channel(NioServerSocketChannel.class)
                .option(ChannelOption.SO_REUSEADDR, true)
                .childHandler(connections)
                .bind(new InetSocketAddress(config.host(), config.port()))
                .awaitUninterruptibly();
        if (!binding.isSuccess()) {
            throw new IOException(
                    "cannot listen for inter-broker connections on " + Addresses.format(config.host(), config.port())
                            + ": " + binding.cause().getMessage(),
                    binding.cause());
        }
        return binding.channel();
    }

    static void configure(Channel channel, LandingAllocator landing) {
        channel.config().setAllocator(PayloadBuffers.POOL);
        channel.config().setRecvByteBufAllocator(landing);
        channel.config().setWriteBufferWaterMark(WRITTEN);
        channel.config().setOption(ChannelOption.TCP_NODELAY, true);
        channel.config().setOption(ChannelOption.SO_KEEPALIVE, true);
    }
}
