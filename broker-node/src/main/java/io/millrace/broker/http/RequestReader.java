package io.millrace.broker.http;

import io.millrace.broker.net.PendingLogins;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.util.ReferenceCountUtil;
import java.io.ByteArrayOutputStream;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Puts the requests of one connection together, one at a time, within bounds of size and time. On the connection's thread. */
final class RequestReader extends SimpleChannelInboundHandler<HttpObject> {
    private static final Logger LOG = LoggerFactory.getLogger(RequestReader.class);
    private static final int MAX_BODY_BYTES = 4 << 20;

    private final Bodies bodies;
    private final PendingLogins pending;
    private final Duration patience;
    private final Consumer<HttpCall> handler;
    private final ByteArrayOutputStream body = new ByteArrayOutputStream(0);
    private @Nullable HttpRequest head;
    private @Nullable Future<?> deadline;
    private boolean isRefused;

    /** Of requests that were sent before the one in hand was answered: at most what one read from the socket brings. */
    private final Deque<HttpObject> early = new ArrayDeque<>();

    private boolean isAnswering;

    /** The bytes of all requests that are not answered yet. Only on the server's one thread. */
    static final class Bodies {
        private static final long MAX_BYTES = 32 << 20;

        private long bytes;

        private boolean take(int more) {
            if (bytes + more > MAX_BYTES) {
                return false;
            }
            bytes += more;
            return true;
        }
    }

    RequestReader(Bodies bodies, PendingLogins pending, Duration patience, Consumer<HttpCall> handler) {
        this.bodies = bodies;
        this.pending = pending;
        this.patience = patience;
        this.handler = handler;
    }

    @Override
    public void channelActive(ChannelHandlerContext context) {
        await(context);
        context.fireChannelActive();
    }

    private void await(ChannelHandlerContext context) {
        deadline = context.executor().schedule(() -> close(context), patience.toNanos(), TimeUnit.NANOSECONDS);
    }

    @Override
    protected void channelRead0(ChannelHandlerContext context, HttpObject part) {
        if (isAnswering) {
            early.add(ReferenceCountUtil.retain(part));
        } else {
            read(context, part);
        }
    }

    private void read(ChannelHandlerContext context, HttpObject part) {
        if (isRefused) {
            return;
        }
        if (part.decoderResult().isFailure()) {
            LOG.debug("A request cannot be read", part.decoderResult().cause());
            refuse(context, HttpResponseStatus.BAD_REQUEST);
            return;
        }
        if (part instanceof HttpRequest begun) {
            head = begun;
            if (HttpUtil.getContentLength(begun, 0L) > MAX_BODY_BYTES) {
                refuse(context, HttpResponseStatus.REQUEST_ENTITY_TOO_LARGE);
                return;
            }
            if (HttpUtil.is100ContinueExpected(begun)) {
                var unused = context.writeAndFlush(
                        new DefaultFullHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.CONTINUE));
            }
        }
        if (part instanceof HttpContent content) {
            take(context, content.content());
            if (part instanceof LastHttpContent && !isRefused) {
                complete(context);
            }
        }
    }

    private void take(ChannelHandlerContext context, ByteBuf bytes) {
        int count = bytes.readableBytes();
        if (body.size() + count > MAX_BODY_BYTES) {
            refuse(context, HttpResponseStatus.REQUEST_ENTITY_TOO_LARGE);
        } else if (!bodies.take(count)) {
            refuse(context, HttpResponseStatus.SERVICE_UNAVAILABLE);
        } else {
            byte[] copy = new byte[count];
            bytes.readBytes(copy);
            body.writeBytes(copy);
        }
    }

    private void complete(ChannelHandlerContext context) {
        HttpRequest request = head;
        if (request == null) {
            return; // a codec never ends what it has not begun
        }
        stopWaiting();
        isAnswering = true;
        context.channel().config().setAutoRead(false);
        handler.accept(new HttpCall(
                context.channel(),
                request,
                body.toByteArray(),
                (InetSocketAddress) context.channel().remoteAddress(),
                pending,
                () -> answered(context)));
    }

    /** The next one may come. */
    private void answered(ChannelHandlerContext context) {
        context.executor().execute(() -> {
            forget();
            isAnswering = false;
            if (!context.channel().isActive()) {
                return;
            }
            await(context);
            while (!isAnswering && !early.isEmpty()) {
                HttpObject part = early.remove();
                read(context, part);
                ReferenceCountUtil.release(part);
            }
            if (!isAnswering) {
                context.channel().config().setAutoRead(true);
            }
        });
    }

    private void refuse(ChannelHandlerContext context, HttpResponseStatus status) {
        isRefused = true;
        var response = new DefaultFullHttpResponse(HttpVersion.HTTP_1_1, status);
        response.headers().set(HttpHeaderNames.CONTENT_LENGTH, 0).set(HttpHeaderNames.CONNECTION, "close");
        context.writeAndFlush(response).addListener(ChannelFutureListener.CLOSE);
    }

    private void forget() {
        head = null;
        bodies.bytes -= body.size();
        body.reset();
    }

    private void stopWaiting() {
        Future<?> waiting = deadline;
        if (waiting != null) {
            waiting.cancel(false);
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        stopWaiting();
        forget();
        early.forEach(ReferenceCountUtil::release);
        early.clear();
        context.fireChannelInactive();
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        LOG.debug("A connection failed", cause);
        close(context);
    }

    private static void close(ChannelHandlerContext context) {
        var unused = context.close();
    }
}
