package io.millrace.replication.call;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks the first bytes of a connection. It closes the connection if the other side is not a peer with the same
 * protocol version.
 */
@SuppressWarnings("FutureReturnValueIgnored") // the future of a close
final class Preface extends ByteToMessageDecoder {
    private static final Logger log = LoggerFactory.getLogger(Preface.class);

    private static final int PATIENCE_SECONDS = 5;

    @Override
    public void channelActive(ChannelHandlerContext context) {
        var _ = context.executor()
                .schedule(
                        () -> {
                            if (!context.isRemoved()) {
                                context.close();
                            }
                        },
                        PATIENCE_SECONDS,
                        TimeUnit.SECONDS);
        context.fireChannelActive();
    }

    @Override
    protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) {
        if (in.readableBytes() < Long.BYTES) {
            return;
        }
        long preface = in.readLong();
        if (preface == CallFrame.PREFACE) {
            context.pipeline().remove(this);
            return;
        }
        boolean isOtherVersion = preface >>> 8 == CallFrame.PREFACE >>> 8;
        log.warn(
                "Rejected the connection from {}: {}",
                context.channel().remoteAddress(),
                isOtherVersion
                        ? "the remote broker uses version " + (preface & 0xFF)
                                + " of the inter-broker protocol, but this broker uses version "
                                + (CallFrame.PREFACE & 0xFF)
                        : "this port is for inter-broker traffic only");
        in.skipBytes(in.readableBytes());
        context.close();
    }
}
