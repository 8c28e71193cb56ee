package io.millrace.kafka.wire;

import io.millrace.broker.admission.Admission;
import io.millrace.broker.metadata.routing.Waiting;
import io.millrace.broker.net.ClientSocket;
import io.millrace.broker.net.ConnectedClient;
import io.millrace.broker.produce.AppendOrder;
import io.millrace.broker.tls.ClientCertificate;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.kafka.api.Api;
import io.millrace.kafka.api.ApiVersions;
import io.millrace.kafka.api.Apis;
import io.millrace.kafka.api.call.Call;
import io.millrace.kafka.api.call.ClientLink;
import io.millrace.kafka.api.call.ConnectionFetches;
import io.millrace.kafka.api.call.DisconnectException;
import io.millrace.kafka.api.call.LastTransaction;
import io.millrace.kafka.api.call.SeenGaps;
import io.millrace.kafka.api.call.UnstoredBatches;
import io.millrace.kafka.fault.KafkaError;
import io.millrace.kafka.metrics.KafkaTraffic;
import io.millrace.kafka.security.ConnectionLogin;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import io.netty.util.concurrent.Future;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The connection of one client. Responses are sent in the order of the requests, and one request runs at a time. Only
 * Produce requests run concurrently, up to 16 of them; their appends keep their order. A request is received only when
 * it may run and the client accepts its responses, so a client's own delays hold no memory that others need.
 *
 * <p>All methods run on the channel's event loop. Handlers complete on other threads, which only submit a task to it.
 */
final class Connection extends ChannelInboundHandlerAdapter {
    private static final Logger LOG = LoggerFactory.getLogger(Connection.class);

    private static final int MAX_PRODUCES = 16;

    /** The minimum length of a request: key, version and correlation id. */
    private static final int MIN_REQUEST_BYTES = 8;

    /** The work after which a connection yields the event loop, measured like {@link Exchange#parsedBytes}. */
    private static final int TURN_BYTES = 64 << 10;

    private static final int REQUEST_WORK_BYTES = TURN_BYTES / 8;

    private final Channel channel;
    private final Services services;
    private final Limits limits;
    private final ConnectionLogin login;
    private final FrameReceiver frames;
    private final QuotaGate quota;
    private final UnstoredBatches unstored;
    private final Exchange.Context context;
    private final ClientLink link;
    private final Deque<Exchange> running = new ArrayDeque<>();
    private @Nullable Future<?> idleCheck;
    private long activeNanos;
    private boolean isClosed;

    /** Whether {@link #proceed} runs or is submitted. */
    private boolean isProceeding;

    /** Whether a message of the login has no answer yet. */
    private boolean isLoggingIn;

    /** @param workers parse and handle requests with many elements */
    record Services(
            Apis apis, Admission admission, Executor workers, Semaphore unstoredBatches, KafkaTraffic traffic) {}

    /**
     * @param maxProduceBytes the maximum size of a Produce request
     * @param maxOtherBytes the maximum size of other requests
     * @param frameTime the time after which a client that sends no more of a request is disconnected
     * @param idleTime the time after which a connection without requests is closed
     * @param stallTime the time after which a client that accepts no data of a response is disconnected
     */
    record Limits(int maxProduceBytes, int maxOtherBytes, Duration frameTime, Duration idleTime, Duration stallTime) {}

    Connection(Channel channel, Services services, Limits limits, ConnectionLogin login, ConnectedClient client) {
        this.channel = channel;
        this.services = services;
        this.limits = limits;
        this.login = login;
        this.link = new ClientLink(client, new CompletableFuture<>(), this::disconnect);
        this.frames = new FrameReceiver(
                services.admission(), channel.alloc(), channel.eventLoop(), this::resumed, this::disconnect);
        this.quota = new QuotaGate(services.admission(), channel.eventLoop(), this::resumed);
        this.unstored = new UnstoredBatches(services.unstoredBatches());
        AppendOrder appends = new AppendOrder();
        SeenGaps gaps = new SeenGaps();
        ConnectionFetches fetches = new ConnectionFetches();
        LastTransaction transaction = new LastTransaction();
        this.context = new Exchange.Context(
                services.admission(),
                this::onLoop,
                services.workers(),
                (version, clientId, held, buffers) -> {
                    client.setName(clientId);
                    client.actsAs(login.caller());
                    return new Call(
                            version,
                            clientId,
                            login,
                            unstored,
                            appends,
                            gaps,
                            fetches,
                            transaction,
                            link,
                            quota.throttles(),
                            quota.isRefused(),
                            channel.eventLoop(),
                            held,
                            buffers);
                },
                this::disconnect);
    }

    @Override
    public void channelActive(ChannelHandlerContext unused) {
        activeNanos = nanos();
        checkIdle();
        channel.read();
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext handler, Object event) {
        if (event instanceof SslHandshakeCompletionEvent handshake && handshake.isSuccess()) {
            SSLSession session =
                    channel.pipeline().get(SslHandler.class).engine().getSession();
            login.encrypted(ClientCertificate.of(session));
            login.watch(channel, this::refuse);
        }
        handler.fireUserEventTriggered(event);
    }

    @Override
    public void channelRead(ChannelHandlerContext unused, Object message) {
        if (isClosed) {
            ((ByteBuf) message).release();
        } else {
            frames.add((ByteBuf) message);
        }
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext unused) {
        resumed();
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext unused) {
        proceed();
    }

    private void resumed() {
        activeNanos = nanos();
        proceed();
    }

    /** Sends the responses that are ready, runs the next requests, and reads if it needs bytes. */
    private void proceed() {
        if (isProceeding) {
            return;
        }
        isProceeding = true;
        for (long work = 0; work < TURN_BYTES; ) {
            send();
            Frame frame = isClosed || login.hasFailed() ? null : nextFrame();
            if (frame == null) {
                isProceeding = false;
                if (!isClosed && (frames.isEmpty() || frames.awaitsClient()) && acceptsMore()) {
                    channel.read();
                }
                return;
            }
            work += REQUEST_WORK_BYTES + run(frame);
        }
        // A scheduled task runs after the loop has read the other connections.
        var _ = channel.eventLoop()
                .schedule(
                        () -> {
                            isProceeding = false;
                            proceed();
                        },
                        0,
                        TimeUnit.NANOSECONDS);
    }

    private @Nullable Frame nextFrame() {
        if (frames.hasHeader(0) && !isLoggingIn && isLengthValid() && mayBegin() && passesQuota()) {
            frames.begin(login.caller());
        }
        return frames.poll();
    }

    private boolean passesQuota() {
        if (!login.isOpen() || login.isRaw()) {
            return true;
        }
        quota.identify(login.caller());
        return frames.nextApiKey() != Api.PRODUCE || quota.admits(frames.nextLength(), this::expectsResponse);
    }

    private boolean expectsResponse() {
        return RequestParser.expectsResponse(
                Objects.requireNonNull(services.apis().get(Api.PRODUCE)), frames.peek());
    }

    private boolean isLengthValid() {
        int length = frames.nextLength();
        int least = login.isRaw() ? 0 : MIN_REQUEST_BYTES;
        boolean mayBeProduce = !frames.hasHeader(Short.BYTES) || frames.nextApiKey() == Api.PRODUCE;
        int most = mayBeProduce ? limits.maxProduceBytes() : limits.maxOtherBytes();
        String hint = mayBeProduce ? " (kafka.max-request-bytes)" : "";
        if (!login.isOpen() || login.isRaw()) {
            if (!running.isEmpty()) {
                return false; // the running request may complete the login
            }
            most = Admission.LOGIN_BYTES;
            hint = " before authentication";
        }
        if (length < least || length > most) {
            refuse("the request size of " + Integer.toUnsignedString(length) + " bytes is outside the allowed range of "
                    + least + " to " + most + hint);
            return false;
        }
        return true;
    }

    private boolean mayBegin() {
        if (!channel.isWritable() || !(login.isRaw() || frames.hasHeader(Short.BYTES))) {
            return false;
        }
        return running.isEmpty()
                || (acceptsMore() && frames.nextApiKey() == Api.PRODUCE && running.size() < MAX_PRODUCES);
    }

    /**
     * Whether the socket may be read. It is not during most requests, as in Kafka. So a request keeps its connection
     * open, and the limit of connections also limits the requests of clients that have gone.
     */
    private boolean acceptsMore() {
        Exchange last = running.peekLast();
        return last == null
                || (last.api().key() == Api.PRODUCE && last.started().isDone());
    }

    /** Starts a request, and returns the work that this took. */
    private long run(Frame frame) {
        if (login.isRaw()) {
            runRaw(frame);
            return 0;
        }
        Api api = permittedApi(frame);
        if (api == null) {
            frame.grant().close();
            return 0;
        }
        services.traffic().received(frame.body().remaining());
        boolean isServed = api.serves(frame.apiVersion());
        // The client does not know the supported versions yet: send the response in the oldest version.
        Exchange exchange = new Exchange(context, api, isServed ? frame.apiVersion() : 0, frame);
        running.add(exchange);
        if (isServed) {
            exchange.start();
        } else {
            exchange.answer(ApiVersions.answer(services.apis(), KafkaError.UNSUPPORTED_VERSION));
        }
        if (!exchange.started().isDone()) {
            var _ = exchange.started().thenRun(() -> onLoop(this::proceed));
        }
        var _ = exchange.response().whenComplete((response, failure) -> onLoop(this::resumed));
        return exchange.parsedBytes();
    }

    /** Returns the API of a request; null if the connection was closed instead. */
    private @Nullable Api permittedApi(Frame frame) {
        if (!Api.needsNoLogin(frame.apiKey())) {
            // A member that has just left its group with its login would otherwise begin to join again.
            if (!login.isOpen() || login.isRevoked()) {
                refuse(
                        login.isOpen()
                                ? "the client's credentials have expired or were revoked"
                                : "the client has not authenticated, and security is enabled");
                return null;
            }
            login.used();
        }
        Api api = services.apis().get(frame.apiKey());
        short version = frame.apiVersion();
        if (api == null || !(api.serves(version) || api.key() == Api.API_VERSIONS)) {
            services.traffic().refused(String.valueOf(channel.remoteAddress()), frame.apiKey(), version);
            refuse("API key " + frame.apiKey() + ", version " + version + " is not supported");
            return null;
        }
        return api;
    }

    /** Answers a message of a login that has no header, as clients for Kafka 0.10 send it. */
    private void runRaw(Frame frame) {
        frame.grant().close();
        isLoggingIn = true;
        var _ = login.receive(frame.body().array())
                .whenComplete((answer, failure) -> onLoop(() -> {
                    isLoggingIn = false;
                    if (answer == null) {
                        refuse("authentication failed");
                        return;
                    }
                    ByteBuf out = channel.alloc().buffer(Integer.BYTES + answer.length);
                    var _ = channel.writeAndFlush(out.writeInt(answer.length).writeBytes(answer));
                    login.watch(channel, this::refuse);
                    proceed();
                }));
    }

    /** Sends the completed responses, in the order of the requests. */
    private void send() {
        while (!isClosed && !running.isEmpty() && running.getFirst().response().isDone()) {
            Exchange first = running.remove();
            try {
                write(first, first.response().join());
            } catch (CompletionException e) {
                first.release();
                failed(first.api(), e);
            }
        }
    }

    /** Closes the connection after a request without a response. Clients then repeat it on another connection. */
    private void failed(Api api, CompletionException failure) {
        Fault fault = Waiting.faultOf(failure, "");
        Throwable cause = failure.getCause();
        if (cause instanceof DisconnectException || cause instanceof BadFrameException) {
            refuse(String.valueOf(cause.getMessage()));
        } else if (fault.code() == ErrorCode.OVERLOADED || fault.code() == ErrorCode.SHARD_UNAVAILABLE) {
            refuse(fault.message());
        } else {
            LOG.error("Unexpected error while handling a Kafka request with API key {}", api.key(), failure);
            refuse("the request failed with an internal error; see the broker's log");
        }
    }

    private void write(Exchange exchange, List<ByteBuffer> response) {
        if (response.isEmpty()) {
            exchange.release();
            return;
        }
        link.client().actsAs(login.caller()); // the request may have completed a login
        ResponseChunks chunks = new ResponseChunks(response);
        services.traffic().sent(chunks.length());
        var written = channel.writeAndFlush(chunks);
        // After a failure, the close discards chunks that still refer to the response's buffers.
        written.addListener(ChannelFutureListener.CLOSE_ON_FAILURE).addListener(done -> exchange.release());
        if (login.hasFailed()) {
            services.traffic().failedLogin();
            written.addListener(done -> refuse("authentication failed"));
        } else {
            login.watch(channel, this::refuse);
        }
        if (!written.isDone()) {
            exchange.awaitClient();
            watch(chunks, written, 0);
        }
    }

    /** Disconnects a client that accepts no data of a response for too long, even if no other one waits. */
    private void watch(ResponseChunks chunks, Future<?> written, long before) {
        Future<?> timer = channel.eventLoop()
                .schedule(
                        () -> {
                            if (chunks.progress() == before && !channel.isWritable()) {
                                refuse("the client did not read any response for "
                                        + limits.stallTime().toSeconds() + " s");
                            } else {
                                watch(chunks, written, chunks.progress());
                            }
                        },
                        limits.stallTime().toMillis(),
                        TimeUnit.MILLISECONDS);
        written.addListener(done -> timer.cancel(false));
    }

    /** Closes a connection that is idle, or whose client has stopped within a request. Runs periodically. */
    private void checkIdle() {
        long quiet = nanos() - activeNanos;
        long frameTime = limits.frameTime().toNanos();
        long idleTime = limits.idleTime().toNanos();
        if (frames.awaitsClient() && running.isEmpty() && quiet >= frameTime) {
            refuse("a request was not fully received within "
                    + limits.frameTime().toSeconds() + " s");
        } else if (running.isEmpty() && frames.isEmpty() && quiet >= idleTime) {
            var _ = channel.close();
        } else {
            long delay = Math.min(frameTime - quiet % frameTime, idleTime - quiet % idleTime);
            idleCheck = channel.eventLoop().schedule(this::checkIdle, delay, TimeUnit.NANOSECONDS);
        }
    }

    private long nanos() {
        return channel.eventLoop().ticker().nanoTime();
    }

    private void onLoop(Runnable task) {
        if (channel.eventLoop().inEventLoop()) {
            task.run();
        } else {
            channel.eventLoop().execute(task);
        }
    }

    private void disconnect(String reason) {
        onLoop(() -> refuse(reason));
    }

    private void refuse(String reason) {
        if (!isClosed) {
            isClosed = true;
            ClientSocket.refused(channel, reason);
            LOG.info("Closing the Kafka connection from {}: {}", channel.remoteAddress(), reason);
            var _ = channel.close();
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext unused) {
        isClosed = true;
        if (idleCheck != null) {
            idleCheck.cancel(false);
        }
        frames.close();
        quota.close();
        unstored.close();
        link.closed().complete(null);
        running.forEach(Exchange::abandon);
        running.clear();
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext handler, Throwable failure) {
        LOG.debug("The Kafka connection from {} failed", channel.remoteAddress(), failure);
        var _ = channel.close();
    }
}
