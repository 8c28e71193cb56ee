package io.millrace.broker.tls;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.ssl.SslClientHelloHandler;
import io.netty.util.concurrent.Future;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Waits for the {@link ClientHello}, and then replaces itself by the TLS handler for it. Owned by the event loop. */
final class HelloReader extends SslClientHelloHandler<ClientHello> {
    private static final int MAX_BYTES = 64 << 10;
    /** The TLS handler allows the same time for the rest of the handshake. */
    private static final long TIMEOUT_SECONDS = 10;

    private final Function<ClientHello, ChannelHandler> next;
    /** The next handler must receive these events. */
    private final List<Object> early = new ArrayList<>();

    private @Nullable Future<?> timeout;

    HelloReader(Function<ClientHello, ChannelHandler> next) {
        super(MAX_BYTES);
        this.next = next;
    }

    @Override
    protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) throws Exception {
        // Netty limits only the declared length of the message, and not the records that carry it.
        if (in.readableBytes() > 2 * MAX_BYTES) {
            in.skipBytes(in.readableBytes());
            var _ = context.close();
        } else {
            super.decode(context, in, out);
        }
    }

    @Override
    public void handlerAdded(ChannelHandlerContext context) {
        Runnable close = () -> {
            var _ = context.close();
        };
        timeout = context.executor().schedule(close, TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }

    @Override
    protected void handlerRemoved0(ChannelHandlerContext context) throws Exception {
        if (timeout != null) {
            timeout.cancel(false);
        }
        super.handlerRemoved0(context);
    }

    @Override
    protected Future<ClientHello> lookup(ChannelHandlerContext context, @Nullable ByteBuf message) {
        return context.executor().newSucceededFuture(message == null ? ClientHello.EMPTY : ClientHello.parse(message));
    }

    @Override
    protected void onLookupComplete(ChannelHandlerContext context, Future<ClientHello> hello) {
        context.pipeline().addAfter(context.name(), null, next.apply(hello.getNow()));
        early.forEach(context::fireUserEventTriggered);
        context.pipeline().remove(this);
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
        early.add(event);
    }
}
