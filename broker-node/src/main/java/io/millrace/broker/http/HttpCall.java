package io.millrace.broker.http;

import io.millrace.broker.net.PendingLogins;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelFutureListener;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.DefaultHttpHeaders;
import io.netty.handler.codec.http.DefaultHttpResponse;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.handler.ssl.SslHandler;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A request that came completely, and its answer: either {@link #answer}, or {@link #begin}, any number of {@link #write}, and {@link #end}. One thread at a time. The connection's own thread may
 * give short answers only: longer ones wait until the caller has taken them, piece by piece.
 */
public final class HttpCall {
    private static final int PIECE_BYTES = 64 << 10;
    private static final long PATIENCE_SECONDS = 30;

    private final Channel channel;
    private final HttpRequest request;
    private final byte[] body;
    private final InetSocketAddress remote;
    private final PendingLogins pending;
    private final Runnable onEnd;
    private final HttpHeaders headers = new DefaultHttpHeaders();

    /** The connection stays for the next request. */
    private boolean isKept;

    HttpCall(
            Channel channel,
            HttpRequest request,
            byte[] body,
            InetSocketAddress remote,
            PendingLogins pending,
            Runnable onEnd) {
        this.channel = channel;
        this.request = request;
        this.body = body;
        this.remote = remote;
        this.pending = pending;
        this.onEnd = onEnd;
        this.isKept = HttpUtil.isKeepAlive(request);
    }

    public String method() {
        return request.method().name();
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

    public byte[] body() {
        return body;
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

    /** @throws IOException the caller has gone, or does not take the answer */
    public void answer(int status, String type, byte[] content) throws IOException {
        set("Content-Type", type);
        headers.set(HttpHeaderNames.CONTENT_LENGTH, content.length);
        boolean isHead = request.method().equals(HttpMethod.HEAD);
        if (isHead || content.length <= PIECE_BYTES) {
            var whole = new DefaultFullHttpResponse(
                    HttpVersion.HTTP_1_1,
                    HttpResponseStatus.valueOf(status),
                    isHead ? Unpooled.EMPTY_BUFFER : Unpooled.wrappedBuffer(content));
            addHeaders(whole);
            sent(channel.writeAndFlush(whole));
            return;
        }
        var unusedHead = channel.write(head(status));
        for (int from = 0; from < content.length; from += PIECE_BYTES) {
            write(content, from, Math.min(PIECE_BYTES, content.length - from));
        }
        end();
    }

    /** Begins an answer of unknown length. */
    public void begin(int status, String type) {
        set("Content-Type", type);
        if (request.protocolVersion().isKeepAliveDefault()) { // since HTTP/1.1
            headers.set(HttpHeaderNames.TRANSFER_ENCODING, HttpHeaderValues.CHUNKED);
        } else {
            isKept = false;
        }
        var unused = channel.writeAndFlush(head(status));
    }

    private HttpResponse head(int status) {
        HttpResponse head = new DefaultHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.valueOf(status));
        addHeaders(head);
        return head;
    }

    private void addHeaders(HttpResponse response) {
        // A connection without a login is closed soon, which could cut off its next request, such as a probe.
        isKept &= !pending.contains(channel);
        response.headers().add(headers);
        HttpUtil.setKeepAlive(response, isKept);
    }

    /** Returns when the bytes are with the system. */
    public void write(byte[] content) throws IOException {
        write(content, 0, content.length);
    }

    private void write(byte[] content, int from, int count) throws IOException {
        ChannelFuture written =
                channel.writeAndFlush(new DefaultHttpContent(Unpooled.wrappedBuffer(content, from, count)));
        boolean isDone = written.awaitUninterruptibly(PATIENCE_SECONDS, TimeUnit.SECONDS);
        if (!isDone || !written.isSuccess()) {
            abort();
            throw new IOException(
                    isDone ? "the caller has gone" : "the caller took nothing for " + PATIENCE_SECONDS + " s",
                    written.cause());
        }
    }

    public void end() {
        sent(channel.writeAndFlush(LastHttpContent.EMPTY_LAST_CONTENT));
    }

    private void sent(ChannelFuture last) {
        last.addListener(isKept ? done -> onEnd.run() : ChannelFutureListener.CLOSE);
    }

    /** Cuts an answer off that cannot be ended. */
    public void abort() {
        var unused = channel.close();
    }
}
