package io.millrace.broker.http;

import io.millrace.broker.access.Caller;
import io.millrace.broker.admission.Admission;
import io.millrace.broker.admission.Upload;
import io.millrace.broker.buffer.ByteQueue;
import io.millrace.broker.buffer.ConnectionBuffers;
import io.millrace.broker.net.PendingLogins;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.socket.DuplexChannel;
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
import java.nio.channels.ClosedChannelException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the requests of one connection, one at a time, within bounds of size and time. A request with a small body goes
 * to the handler when it is complete. A larger body is read only once the handler has identified the caller and asks for
 * it, and is charged as it arrives. Used on the connection's thread.
 */
final class RequestReader extends SimpleChannelInboundHandler<HttpObject> {
    private static final Logger LOG = LoggerFactory.getLogger(RequestReader.class);
    private static final int MAX_BODY_BYTES = 4 << 20;
    private static final String TOO_LARGE = "The request body exceeds the limit of " + MAX_BODY_BYTES + " bytes.";

    /** Maximum number of heads and chunks of pipelined requests that wait. After these the connection is closed. */
    private static final int MAX_EARLY_PARTS = 256;

    private final Channel channel;
    private final ConnectionBuffers.Account buffers;
    private final PendingLogins pending;
    private final Duration patience;
    private final Consumer<HttpCall> handler;
    private final HttpServer.ErrorFormat errors;

    /** The parts of requests that were sent before the current one was answered: at most one read of the socket. */
    private final Deque<HttpObject> early = new ArrayDeque<>();

    private @Nullable Request current;
    private @Nullable Future<?> deadline;

    /** Whether further input is ignored. */
    private boolean isClosing;

    private boolean isRefused;

    RequestReader(
            Channel channel,
            ConnectionBuffers.Account buffers,
            PendingLogins pending,
            Duration patience,
            HttpServer.ErrorFormat errors,
            Consumer<HttpCall> handler) {
        this.errors = errors;
        this.channel = channel;
        this.buffers = buffers;
        this.pending = pending;
        this.patience = patience;
        this.handler = handler;
    }

    /** One request, from its head to its answer. Other threads may use the methods that are not private. */
    final class Request {
        private final HttpRequest head;
        private final ByteQueue body = new ByteQueue(channel.alloc());
        private final CompletableFuture<HttpBody> received = new CompletableFuture<>();
        private volatile boolean isComplete;
        private volatile boolean isLarge;
        private boolean isHandedOver;
        private boolean isWanted;
        private boolean isPaused;
        private boolean isAnswered;
        private @Nullable Upload upload;
        private long expectedBytes;

        private Request(HttpRequest head) {
            this.head = head;
            this.expectedBytes = HttpUtil.getContentLength(head, (long) MAX_BODY_BYTES);
            this.isLarge = HttpUtil.getContentLength(head, 0L) > Admission.LOGIN_BYTES;
        }

        HttpRequest head() {
            return head;
        }

        boolean isComplete() {
            return isComplete;
        }

        boolean isLarge() {
            return isLarge;
        }

        CompletableFuture<HttpBody> receive(Admission admission, Caller caller) {
            channel.eventLoop().execute(() -> {
                isWanted = true;
                if (isLarge && !received.isDone()) {
                    upload = admission.receive(caller, expectedBytes, why -> close());
                }
                charge(body.size());
            });
            return received;
        }

        /** Notes that the answer was written. */
        void answered(boolean isKept) {
            channel.eventLoop().execute(() -> {
                isAnswered = true;
                discard();
                if (!isComplete) {
                    // A close with unread bytes would reset the connection, and the client might lose the answer.
                    channel.config().setAutoRead(true);
                } else if (isKept) {
                    readNext();
                } else {
                    close();
                }
            });
        }

        private void add(HttpContent part) {
            int count = part.content().readableBytes();
            isComplete = part instanceof LastHttpContent;
            if (isAnswered) {
                if (isComplete) {
                    close();
                }
                return;
            }
            if (body.size() + count > MAX_BODY_BYTES) {
                refuse(HttpResponseStatus.REQUEST_ENTITY_TOO_LARGE, TOO_LARGE);
                return;
            }
            body.add(part.content());
            isLarge |= body.size() > Admission.LOGIN_BYTES;
            if (isComplete) {
                stopWaiting();
            }
            charge(count);
        }

        /** Charges bytes of the body, and passes on what is due. */
        private void charge(int bytes) {
            if (received.isDone()) {
                return;
            }
            if (upload != null) {
                isPaused = !upload.arrived(bytes, channel.eventLoop(), () -> charge(0));
            }
            channel.config().setAutoRead(!isComplete && !isPaused && (isWanted || !isLarge));
            if (!isHandedOver && (isComplete || isLarge)) {
                isHandedOver = true;
                handler.accept(new HttpCall(channel, this, buffers, pending));
            } else if (isWanted && isComplete) {
                if (upload != null) {
                    upload.expect(body.size() - expectedBytes); // a chunked body has no announced size
                }
                HttpBody whole = new HttpBody(body.take(body.size()), upload);
                upload = null;
                received.complete(whole);
            }
        }

        private void discard() {
            received.completeExceptionally(new ClosedChannelException());
            body.clear();
            isPaused = false;
            if (upload != null) {
                upload.close();
            }
        }
    }

    @Override
    public void channelActive(ChannelHandlerContext context) {
        await();
        context.fireChannelActive();
    }

    private void await() {
        deadline = channel.eventLoop().schedule(this::timeOut, patience.toNanos(), TimeUnit.NANOSECONDS);
    }

    private void timeOut() {
        if (current != null && current.isPaused) {
            await(); // the broker is the cause
        } else {
            close();
        }
    }

    @Override
    protected void channelRead0(ChannelHandlerContext context, HttpObject part) {
        if (isClosing) {
            return;
        }
        if (current == null || !current.isComplete) {
            read(part);
        } else if (early.size() < MAX_EARLY_PARTS) {
            early.add(ReferenceCountUtil.retain(part));
        } else {
            isClosing = true;
        }
    }

    private void read(HttpObject part) {
        if (isRefused) {
            return;
        }
        if (part.decoderResult().isFailure()) {
            LOG.debug("Failed to read an HTTP request", part.decoderResult().cause());
            refuse(
                    HttpResponseStatus.BAD_REQUEST,
                    "The request is not valid HTTP, or its URL or headers are too large.");
            return;
        }
        if (part instanceof HttpRequest head) {
            if (HttpUtil.getContentLength(head, 0L) > MAX_BODY_BYTES) {
                refuse(HttpResponseStatus.REQUEST_ENTITY_TOO_LARGE, TOO_LARGE);
                return;
            }
            if (HttpUtil.is100ContinueExpected(head)) {
                var _ = channel.writeAndFlush(
                        new DefaultFullHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.CONTINUE));
            }
            current = new Request(head);
            current.charge(0);
        }
        if (part instanceof HttpContent content && current != null) {
            current.add(content);
        }
    }

    private void readNext() {
        current = null;
        if (!channel.isActive()) {
            return;
        }
        await();
        while ((current == null || !current.isComplete) && !early.isEmpty()) {
            HttpObject part = early.remove();
            read(part);
            ReferenceCountUtil.release(part);
        }
        if (isClosing && (current == null || !current.isComplete)) {
            close();
        } else if (current == null) {
            channel.config().setAutoRead(true);
        }
    }

    private void refuse(HttpResponseStatus status, String reason) {
        isRefused = true;
        isClosing = true;
        if (current != null && current.isHandedOver && !current.isWanted) {
            close(); // the handler may be answering
            return;
        }
        HttpApi.Response error = errors.format(status.code(), reason);
        var response = new DefaultFullHttpResponse(
                HttpVersion.HTTP_1_1,
                status,
                Unpooled.wrappedBuffer(error.content().toByteArray()));
        response.headers()
                .set(HttpHeaderNames.CONTENT_TYPE, error.contentType())
                .set(HttpHeaderNames.CONTENT_LENGTH, error.content().size())
                .set(HttpHeaderNames.CONNECTION, "close");
        channel.writeAndFlush(response).addListener(written -> {
            if (current == null && channel instanceof DuplexChannel socket) {
                // Many clients read only after they have sent the body. It is dropped until the request's deadline.
                var _ = socket.shutdownOutput();
            } else {
                close();
            }
        });
    }

    private void stopWaiting() {
        if (deadline != null) {
            deadline.cancel(false);
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        isClosing = true;
        stopWaiting();
        if (current != null) {
            current.discard();
        }
        early.forEach(ReferenceCountUtil::release);
        early.clear();
        context.fireChannelInactive();
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        LOG.debug("An HTTP connection failed", cause);
        close();
    }

    private void close() {
        var _ = channel.close();
    }
}
