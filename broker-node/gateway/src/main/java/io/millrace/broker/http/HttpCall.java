package io.millrace.broker.http;

import com.google.protobuf.ByteString;
import io.millrace.broker.access.Caller;
import io.millrace.broker.admission.Admission;
import io.millrace.broker.buffer.ConnectionBuffers;
import io.millrace.broker.net.ConnectionLimit;
import io.millrace.broker.net.PendingLogins;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.DefaultHttpHeaders;
import io.netty.handler.codec.http.DefaultHttpResponse;
import io.netty.handler.codec.http.DefaultLastHttpContent;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.ssl.SslHandler;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A request, and its answer: either {@link #answer}, or {@link #begin}, any number of {@link #write}, and {@link #end}.
 * No method blocks. An answer goes to the socket piece by piece, and the connection is closed if the client takes nothing
 * for 30 seconds. Used by one thread at a time.
 */
public final class HttpCall {
    /** The reason for a refusal when a {@link #hold} fails. */
    public static final String OVERLOADED =
            "The memory limit for HTTP requests and responses has been reached. Try again.";

    private static final int PIECE_BYTES = Admission.SMALL_BYTES;
    private static final long PATIENCE_SECONDS = 30;

    private final Channel channel;
    private final RequestReader.Request incoming;
    private final HttpRequest request;
    private final InetSocketAddress remote;
    private final ConnectionBuffers.Account buffers;
    private final PendingLogins pending;
    private final HttpHeaders headers = new DefaultHttpHeaders();

    /** The connection stays for the next request. */
    private boolean isKept;

    HttpCall(
            Channel channel, RequestReader.Request incoming, ConnectionBuffers.Account buffers, PendingLogins pending) {
        this.channel = channel;
        this.incoming = incoming;
        this.request = incoming.head();
        this.remote = (InetSocketAddress) channel.remoteAddress();
        this.buffers = buffers;
        this.pending = pending;
        this.isKept = HttpUtil.isKeepAlive(request);
    }

    public String method() {
        return request.method().name();
    }

    /** Returns the path and the query as they were sent. */
    public String target() {
        return request.uri();
    }

    /** Decoded, without the query; empty: it is none. */
    public String path() {
        try {
            String path = URI.create(request.uri()).getPath();
            return path == null ? "" : path;
        } catch (IllegalArgumentException e) {
            return "";
        }
    }

    /** The first of this name; null: there is none. */
    public @Nullable String header(String name) {
        return request.headers().get(name);
    }

    /** Whether the body is larger than a client without a login may send. */
    public boolean isLarge() {
        return incoming.isLarge();
    }

    /**
     * Reads the body on behalf of a caller. The future completes on the connection's thread, and its receiver closes the
     * body. It fails with an {@link java.io.IOException} if the connection is closed.
     */
    public CompletableFuture<HttpBody> receive(Admission admission, Caller caller) {
        return incoming.receive(admission, caller);
    }

    /** Returns a hold for memory of this call that has no grant. The caller closes it. */
    public ConnectionBuffers.Hold hold() {
        return buffers.hold(this::abort);
    }

    public InetSocketAddress remote() {
        return remote;
    }

    /** Returns whether the connection uses TLS. */
    public boolean isSecured() {
        return channel.pipeline().get(SslHandler.class) != null;
    }

    public int localPort() {
        return ((InetSocketAddress) channel.localAddress()).getPort();
    }

    /** Notes that the request has a valid login, so that its connection may stay open. */
    public void loggedIn() {
        pending.loggedIn(channel.localAddress(), remote);
    }

    /** Sets a header of the answer. */
    public void set(String name, String value) {
        headers.set(name, value);
    }

    /** Sends a whole answer, or status 503 if there is no memory to keep it until the client takes it. */
    public void answer(int status, String type, ByteString content) {
        ConnectionBuffers.Hold hold = hold();
        var _ = hold.tryResize(content.size())
                ? answerGranted(status, type, content).whenComplete((done, failure) -> hold.close())
                : answerGranted(503, "text/plain; charset=utf-8", ByteString.copyFromUtf8(OVERLOADED + "\n"));
    }

    /** Sends a whole answer whose memory the caller has charged. The future is that of {@link #write}. */
    public CompletableFuture<?> answerGranted(int status, String type, ByteString content) {
        set("Content-Type", type);
        headers.set(HttpHeaderNames.CONTENT_LENGTH, content.size());
        var _ = channel.write(head(status));
        return finish(request.method().equals(HttpMethod.HEAD) ? ByteString.EMPTY : content);
    }

    /** Begins an answer of unknown length. */
    public void begin(int status, String type) {
        set("Content-Type", type);
        if (request.protocolVersion().isKeepAliveDefault()) { // since HTTP/1.1
            headers.set(HttpHeaderNames.TRANSFER_ENCODING, HttpHeaderValues.CHUNKED);
        } else {
            isKept = false;
        }
        var _ = channel.writeAndFlush(head(status));
    }

    /** As {@link ConnectionLimit#isProbeOnly}. */
    public boolean isProbeOnly() {
        return ConnectionLimit.isProbeOnly(channel);
    }

    private HttpResponse head(int status) {
        HttpResponse head = new DefaultHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.valueOf(status));
        // A connection without a login is closed soon, which could cut off its next request, such as a probe.
        isKept &= !pending.contains(channel) && !isProbeOnly() && incoming.isComplete();
        head.headers().add(headers);
        HttpUtil.setKeepAlive(head, isKept);
        return head;
    }

    /**
     * Sends a part of an answer, whose memory the caller has charged. The future completes on the connection's thread
     * when the socket has taken the part. It fails with an {@link java.io.IOException} if the connection is closed.
     */
    public CompletableFuture<?> write(ByteString content) {
        CompletableFuture<Boolean> written = new CompletableFuture<>();
        writePiece(content, 0, false, written);
        return written;
    }

    /** Ends an answer with a last short part. */
    public void end(ByteString content) {
        var _ = finish(content);
    }

    private CompletableFuture<?> finish(ByteString content) {
        CompletableFuture<Boolean> written = new CompletableFuture<>();
        writePiece(content, 0, true, written);
        return written.thenRun(() -> incoming.answered(isKept));
    }

    private void writePiece(ByteString content, int from, boolean isLast, CompletableFuture<Boolean> written) {
        int to = Math.min(content.size(), from + PIECE_BYTES);
        Future<?> timeout;
        try {
            timeout = channel.eventLoop().schedule(this::abort, PATIENCE_SECONDS, TimeUnit.SECONDS);
        } catch (RejectedExecutionException e) {
            written.completeExceptionally(new IOException("the server has stopped", e));
            return;
        }
        ByteBuf bytes = Unpooled.wrappedBuffer(content.substring(from, to).toByteArray());
        channel.writeAndFlush(
                        isLast && to == content.size()
                                ? new DefaultLastHttpContent(bytes)
                                : new DefaultHttpContent(bytes))
                .addListener(result -> {
                    timeout.cancel(false);
                    if (!result.isSuccess()) {
                        abort();
                        written.completeExceptionally(new IOException("the client disconnected", result.cause()));
                    } else if (to < content.size()) {
                        writePiece(content, to, isLast, written);
                    } else {
                        written.complete(true);
                    }
                });
    }

    /** Cuts an answer off that cannot be ended. */
    public void abort() {
        var _ = channel.close();
    }
}
