package io.millrace.client.transport;

import io.grpc.netty.InternalNettyChannelBuilder;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Settings;
import java.net.InetSocketAddress;
import java.util.function.IntConsumer;

/**
 * Asks the broker for HTTP/2 frames of 256 KiB instead of 16 KiB, which saves a third of the client's CPU time in a
 * replay. gRPC has no option for it, so this handler adjusts that of gRPC when the broker's settings have arrived, and
 * then removes itself. Runs on the connection's network thread.
 */
final class LargeFrames extends ChannelInboundHandlerAdapter {
    static final int FRAME_BYTES = 256 << 10;

    private final IntConsumer onMaxCalls;

    private LargeFrames(IntConsumer onMaxCalls) {
        this.onMaxCalls = onMaxCalls;
    }

    /** @param onMaxCalls receives the number of calls that the broker accepts, for each new connection */
    static NettyChannelBuilder request(NettyChannelBuilder builder, IntConsumer onMaxCalls) {
        InternalNettyChannelBuilder.useNioTransport(builder);
        return builder.channelFactory(
                        () -> {
                            Channel channel = new NioSocketChannel();
                            channel.pipeline().addFirst(new LargeFrames(onMaxCalls));
                            return channel;
                        },
                        InetSocketAddress.class)
                .withOption(ChannelOption.RECVBUF_ALLOCATOR, new AdaptiveRecvByteBufAllocator(64, 2048, FRAME_BYTES));
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object bytes) {
        context.fireChannelRead(bytes);
        // With TLS, gRPC adds its handler only after the handshake.
        ChannelHandlerContext grpc = context.pipeline().context(Http2ConnectionHandler.class);
        if (grpc != null
                && grpc.handler() instanceof Http2ConnectionHandler http2
                && http2.decoder().prefaceReceived()) {
            context.pipeline().remove(this);
            onMaxCalls.accept(http2.connection().local().maxActiveStreams());
            // A frame spans several reads. The default cumulator would copy them into one buffer.
            http2.setCumulator(ByteToMessageDecoder.COMPOSITE_CUMULATOR);
            http2.setDiscardAfterReads(1);
            var _ = http2.encoder()
                    .writeSettings(grpc, new Http2Settings().maxFrameSize(FRAME_BYTES), grpc.newPromise());
            http2.flush(grpc);
        }
    }
}
