package io.millrace.broker.http;

import com.google.protobuf.ByteString;
import io.millrace.broker.admission.Admission;
import io.millrace.broker.buffer.ConnectionBuffers;
import io.millrace.broker.config.ThisJvm;
import io.millrace.broker.net.ClientPort;
import io.millrace.broker.net.ConnectionLimit;
import io.millrace.broker.net.PendingLogins;
import io.millrace.broker.tls.BrokerTls;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.handler.codec.http.DefaultHttpHeaders;
import io.netty.handler.codec.http.HttpDecoderConfig;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpHeadersFactory;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.handler.codec.http.TooLongHttpHeaderException;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Reads HTTP/1.1 requests, all connections on one thread, and hands each to a handler. A caller that stops within its request costs a connection and the bytes that it sent, and no
 * thread. Thread safe.
 */
public final class HttpServer implements AutoCloseable {
    private static final int BACKLOG = 128;
    private static final int MAX_LINE_BYTES = 8 << 10;

    /** Enough for the largest JWT. */
    private static final int MAX_HEADER_BYTES = 40 << 10;

    /** A header of four bytes becomes objects of over a hundred. */
    private static final int MAX_HEADERS = 200;

    private static final int MAX_CHUNK_BYTES = 16 << 10;

    private final EventLoopGroup thread;
    private final ClientPort port;
    private final int number;

    /** Formats the response to a request that is malformed or too large for the handler. */
    public interface ErrorFormat {
        ErrorFormat TEXT = (status, reason) ->
                new HttpApi.Response(status, "text/plain; charset=utf-8", ByteString.copyFromUtf8(reason + "\n"));

        HttpApi.Response format(int status, String reason);
    }

    private HttpServer(EventLoopGroup thread, ClientPort port, int number) {
        this.thread = thread;
        this.port = port;
        this.number = number;
    }

    /**
     * Listens once this returns.
     *
     * @param tls of this broker
     * @param patience for a request to arrive completely, from the connection or from the answer before it
     * @param handler of each request, on the server's own thread: it must not block
     */
    public static HttpServer start(
            InetSocketAddress address,
            ConnectionLimit limit,
            PendingLogins pending,
            BrokerTls tls,
            Duration patience,
            ErrorFormat errors,
            Consumer<HttpCall> handler)
            throws IOException {
        EventLoopGroup thread =
                new MultiThreadIoEventLoopGroup(1, new DefaultThreadFactory("http", true), NioIoHandler.newFactory());
        ConnectionBuffers buffers = new ConnectionBuffers(
                ThisJvm.memory().connectionBufferBytes(),
                2 * Admission.SMALL_BYTES,
                patience,
                thread.ticker()::nanoTime);
        HttpDecoderConfig decoding = new HttpDecoderConfig()
                .setMaxInitialLineLength(MAX_LINE_BYTES)
                .setMaxHeaderSize(MAX_HEADER_BYTES)
                .setMaxChunkSize(MAX_CHUNK_BYTES)
                .setHeadersFactory(new FewHeaders())
                .setTrailersFactory(new FewHeaders());
        ClientPort port = new ClientPort(
                new ServerBootstrap().group(thread).option(ChannelOption.SO_BACKLOG, BACKLOG),
                limit,
                pending::add,
                connection -> {
                    tls.acceptEither(connection);
                    connection
                            .pipeline()
                            .addLast(new HttpServerCodec(decoding))
                            .addLast(new RequestReader(
                                    connection, buffers.account(), pending, patience, errors, handler));
                });
        try {
            return new HttpServer(thread, port, port.bind(address));
        } catch (IOException e) {
            var _ = thread.shutdownGracefully(0, 0, TimeUnit.SECONDS);
            throw e;
        }
    }

    /** Creates headers that refuse more than {@link #MAX_HEADERS} entries, which makes the request invalid. */
    private static final class FewHeaders implements HttpHeadersFactory {
        @Override
        public HttpHeaders newHeaders() {
            return new DefaultHttpHeaders() {
                @Override
                public HttpHeaders add(CharSequence name, Object value) {
                    if (size() >= MAX_HEADERS) {
                        throw new TooLongHttpHeaderException(
                                "A request must not have more than " + MAX_HEADERS + " headers");
                    }
                    return super.add(name, value);
                }
            };
        }

        @Override
        public HttpHeaders newEmptyHeaders() {
            return newHeaders();
        }
    }

    public int port() {
        return number;
    }

    /** Closes the port and all connections. Idempotent. */
    @Override
    public void close() {
        port.close();
        thread.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly(5, TimeUnit.SECONDS);
    }
}
