package io.millrace.kafka.wire;

import io.millrace.broker.core.MemoryBudget;
import io.millrace.broker.metadata.routing.Waiting;
import io.millrace.broker.tls.ClientCertificate;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.kafka.api.Api;
import io.millrace.kafka.api.ApiVersions;
import io.millrace.kafka.api.Apis;
import io.millrace.kafka.api.call.Call;
import io.millrace.kafka.api.call.DisconnectException;
import io.millrace.kafka.api.call.SeenGaps;
import io.millrace.kafka.api.call.UnstoredBatches;
import io.millrace.kafka.fault.KafkaError;
import io.millrace.kafka.metrics.Traffic;
import io.millrace.kafka.security.ConnectionLogin;
import io.netty.buffer.ByteBuf;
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
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLSession;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The connection of one client. Responses are sent in the order of the requests, and one request runs at a time. Only
 * Produce requests run concurrently, up to 16 of them; their appends keep their order. The connection is read only
 * while the memory budget has room and the client accepts its responses.
 *
 * <p>All methods run on the channel's event loop. Handlers complete on other threads, which only submit a task to it.
 */
final class Connection extends ChannelInboundHandlerAdapter {
    private static final Logger LOG = LoggerFactory.getLogger(Connection.class);

    private static final int MAX_PRODUCES = 16;

    /** The minimum length of a request: key, version and correlation id. */
    private static final int LEAST_BYTES = 8;

    private static final int LOGIN_BYTES = 64 << 10;

    private final Apis apis;
    private final MemoryBudget budget;
    private final Limits limits;
    private final Traffic traffic;
    private final ConnectionLogin login;
    private final FrameAssembler frames = new FrameAssembler();

    /** Complete frames that wait for their turn: at most one. */
    private final Deque<Frame> waiting = new ArrayDeque<>();

    private final Deque<Exchange> running = new ArrayDeque<>();
    private final UnstoredBatches unstored = new UnstoredBatches();
    private final SeenGaps gaps = new SeenGaps();
    private boolean isGranting;
    private boolean isClosed;
    private @Nullable Future<?> arrival;
    private @Nullable LoginWatch loginWatch;

    /** Whether a message of the login has no answer yet. */
    private boolean isLoggingIn;

    /**
     * @param frameTime the maximum time for a frame to arrive completely
     * @param idleTime the time after which a connection without requests is closed
     * @param stallTime the time after which a client that accepts no data of a response is disconnected
     */
    record Limits(int maxFrameBytes, Duration frameTime, Duration idleTime, Duration stallTime) {}

    /** A request that is running, or whose response waits for earlier ones. */
    private static final class Exchange {
        private final Api api;
        private final Frame frame;
        private final short version;
        /** The memory that the response occupies until it was sent. */
        private final Queue<MemoryBudget.Grant> held = new ConcurrentLinkedQueue<>();

        private @Nullable CompletableFuture<? extends @Nullable ApiMessage> response;

        private Exchange(Api api, Frame frame, short version) {
            this.api = api;
            this.frame = frame;
            this.version = version;
        }

        private void release() {
            frame.grant().close();
            held.forEach(MemoryBudget.Grant::close);
        }
    }

    Connection(Apis apis, MemoryBudget budget, Limits limits, Traffic traffic, ConnectionLogin login) {
        this.apis = apis;
        this.budget = budget;
        this.limits = limits;
        this.traffic = traffic;
        this.login = login;
        limitFrames();
    }

    /** Allows only short frames before the login, whose messages may be shorter than a request. */
    private void limitFrames() {
        frames.limit(login.isRaw() ? 0 : LEAST_BYTES, login.isOpen() ? limits.maxFrameBytes() : LOGIN_BYTES);
    }

    @Override
    public void channelActive(ChannelHandlerContext context) {
        loginWatch = new LoginWatch(login, context.channel(), why -> refuse(context, why));
        expectFrame(context);
        context.read();
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
        if (event instanceof SslHandshakeCompletionEvent handshake && handshake.isSuccess()) {
            SSLSession session =
                    context.pipeline().get(SslHandler.class).engine().getSession();
            login.encrypted(ClientCertificate.of(session));
            limitFrames();
            if (loginWatch != null) {
                loginWatch.follow();
            }
        }
        context.fireUserEventTriggered(event);
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        if (isClosed) {
            ((ByteBuf) message).release();
            return;
        }
        frames.add(context.alloc(), (ByteBuf) message);
        receive(context);
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext context) {
        readOn(context);
    }

    /** Assembles frames from the received bytes, as far as the memory budget allows. */
    private void receive(ChannelHandlerContext context) {
        try {
            while (!isClosed && !isGranting && waiting.isEmpty()) {
                Frame frame = frames.poll();
                if (frame != null) {
                    waiting.add(frame);
                    expectFrame(context);
                    runNext(context);
                    continue;
                }
                int length = frames.nextLength();
                if (length < 0) {
                    return;
                }
                isGranting = true;
                budget.take(
                        MemoryBudget.Lane.APPEND,
                        length,
                        context.executor(),
                        grant -> onLoop(context, () -> granted(context, length, grant)));
            }
        } catch (BadFrameException e) {
            refuse(context, String.valueOf(e.getMessage()));
        }
    }

    private void granted(ChannelHandlerContext context, int length, MemoryBudget.Grant grant) {
        isGranting = false;
        if (isClosed) {
            grant.close();
            return;
        }
        frames.begin(length, grant);
        expectFrame(context);
        receive(context);
        readOn(context);
    }

    private void readOn(ChannelHandlerContext context) {
        if (!isClosed && !isGranting && waiting.isEmpty() && context.channel().isWritable()) {
            context.read();
        }
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext context) {
        readOn(context);
    }

    /** Restarts the timeout: short for a partial frame, long for an idle connection. */
    private void expectFrame(ChannelHandlerContext context) {
        if (arrival != null) {
            arrival.cancel(false);
        }
        Duration time = frames.isPartial() ? limits.frameTime() : limits.idleTime();
        arrival = context.executor().schedule(() -> arrivalIsOver(context), time.toMillis(), TimeUnit.MILLISECONDS);
    }

    private void arrivalIsOver(ChannelHandlerContext context) {
        arrival = null;
        if (isClosed) {
            return;
        }
        if (frames.isPartial() && !isGranting && waiting.isEmpty()) {
            refuse(
                    context,
                    "a request did not arrive within " + limits.frameTime().toSeconds() + " s");
        } else if (running.isEmpty() && waiting.isEmpty()) {
            var unused = context.close();
        } else {
            expectFrame(context);
        }
    }

    private void runNext(ChannelHandlerContext context) {
        Frame next = waiting.peek();
        while (next != null && mayRun(next)) {
            waiting.remove();
            run(context, next);
            next = waiting.peek();
        }
    }

    private boolean mayRun(Frame next) {
        if (isLoggingIn) {
            return false;
        }
        return running.isEmpty()
                || (next.apiKey() == Api.PRODUCE
                        && running.size() < MAX_PRODUCES
                        && running.stream().allMatch(one -> one.api.key() == Api.PRODUCE));
    }

    private void run(ChannelHandlerContext context, Frame frame) {
        if (login.isRaw()) {
            runRaw(context, frame);
            return;
        }
        if (!Api.needsNoLogin(frame.apiKey())) {
            // A member that has just left its group with its login would otherwise begin to join again.
            if (!login.isOpen() || login.isRevoked()) {
                frame.grant().close();
                refuse(
                        context,
                        login.isOpen() ? "its login has ended" : "the client has not logged in, and security is on");
                return;
            }
            login.used();
        }
        Api api = apis.get(frame.apiKey());
        short version = frame.apiVersion();
        if (api == null || !(api.serves(version) || api.key() == Api.API_VERSIONS)) {
            frame.grant().close();
            traffic.refused(String.valueOf(context.channel().remoteAddress()), frame.apiKey(), version);
            refuse(context, "API " + frame.apiKey() + " in version " + version + " is not served");
            return;
        }
        traffic.received(frame.body().remaining());
        boolean isServed = api.serves(version);
        // The client does not know the supported versions yet: send the response in the oldest version.
        Exchange exchange = new Exchange(api, frame, isServed ? version : 0);
        running.add(exchange);
        CompletableFuture<? extends @Nullable ApiMessage> response;
        try {
            response = isServed ? answer(exchange) : ApiVersions.answer(apis, KafkaError.UNSUPPORTED_VERSION);
        } catch (RuntimeException e) {
            LOG.debug("A request of {} cannot be read", context.channel().remoteAddress(), e);
            frame.grant().close();
            refuse(context, "a request of API " + api.key() + " cannot be read: " + e.getMessage());
            return;
        }
        exchange.response = response;
        var unused = response.whenComplete((value, failure) -> onLoop(context, () -> send(context)));
    }

    /** Answers a message of a login that has no header, as clients for Kafka 0.10 send it. */
    private void runRaw(ChannelHandlerContext context, Frame frame) {
        byte[] message = new byte[frame.body().remaining()];
        frame.body().get(message);
        frame.grant().close();
        isLoggingIn = true;
        var unused = login.receive(message)
                .whenComplete((answer, failure) -> onLoop(context, () -> {
                    isLoggingIn = false;
                    if (answer == null) {
                        refuse(context, "its login was refused");
                        return;
                    }
                    ByteBuf out = context.alloc().buffer(Integer.BYTES + answer.length);
                    var unusedWrite =
                            context.writeAndFlush(out.writeInt(answer.length).writeBytes(answer));
                    proceed(context);
                }));
    }

    /** Receives the next requests, after an answer. */
    private void proceed(ChannelHandlerContext context) {
        if (isClosed) {
            return;
        }
        limitFrames();
        if (loginWatch != null) {
            loginWatch.follow();
        }
        runNext(context);
        receive(context);
        readOn(context);
    }

    private static void onLoop(ChannelHandlerContext context, Runnable task) {
        if (context.executor().inEventLoop()) {
            task.run();
        } else {
            context.executor().execute(task);
        }
    }

    private CompletableFuture<? extends @Nullable ApiMessage> answer(Exchange exchange) {
        Api api = exchange.api;
        short version = exchange.version;
        ByteBufferAccessor bytes = new ByteBufferAccessor(exchange.frame.body().duplicate());
        RequestHeaderData header = new RequestHeaderData(bytes, api.requestHeaderVersion(version));
        ApiMessage request = api.reader().apply(bytes, version);
        String client = header.clientId() == null ? "" : header.clientId();
        return api.handler().answer(request, new Call(version, client, login, unstored, gaps, exchange.held));
    }

    /** Sends the completed responses, in the order of the requests. */
    private void send(ChannelHandlerContext context) {
        Exchange first = running.peek();
        while (!isClosed && first != null && first.response != null && first.response.isDone()) {
            running.remove();
            first.frame.grant().close();
            if (first.response.isCompletedExceptionally()) {
                first.release();
                failed(context, first.api, first.response.handle((v, e) -> e).join());
                return;
            }
            ApiMessage response = first.response.join();
            try {
                if (response == null) {
                    first.release();
                } else {
                    write(context, first, response);
                }
            } catch (RuntimeException e) {
                first.release();
                LOG.error("A response of API {} cannot be written in version {}", first.api.key(), first.version, e);
                refuse(context, "the response cannot be written; the broker's log has the reason");
                return;
            }
            if (login.hasFailed()) {
                return;
            }
            first = running.peek();
        }
        proceed(context);
    }

    /** Closes the connection after a request without a response. Clients then repeat it on another connection. */
    private static void failed(ChannelHandlerContext context, Api api, Throwable failure) {
        Fault fault = Waiting.faultOf(failure, "");
        if (failure.getCause() instanceof DisconnectException end) {
            refuse(context, String.valueOf(end.getMessage()));
        } else if (fault.code() == ErrorCode.OVERLOADED) {
            refuse(context, fault.message());
        } else {
            LOG.error("A request of API {} failed by a bug", api.key(), failure);
            refuse(context, "the request failed in the broker; its log has the reason");
        }
    }

    private void write(ChannelHandlerContext context, Exchange exchange, ApiMessage response) {
        List<ByteBuffer> parts = ResponseWriter.frame(
                exchange.frame.correlationId(),
                exchange.api.responseHeaderVersion(exchange.version),
                response,
                exchange.version);
        traffic.sent(parts.stream().mapToLong(ByteBuffer::remaining).sum());
        ResponseChunks chunks = new ResponseChunks(parts);
        var written = context.channel().writeAndFlush(chunks);
        written.addListener(done -> exchange.release());
        if (login.hasFailed()) {
            traffic.failedLogin();
            written.addListener(done -> refuse(context, "its login was refused"));
        }
        if (!written.isDone()) {
            watch(context, chunks, written, 0);
        }
    }

    /**
     * Disconnects a client that accepts no data of a response for too long. The response occupies memory that other
     * clients wait for.
     */
    private void watch(ChannelHandlerContext context, ResponseChunks chunks, Future<?> written, long before) {
        var unused = context.executor()
                .schedule(
                        () -> {
                            if (written.isDone() || isClosed) {
                                return;
                            }
                            if (chunks.progress() == before
                                    && !context.channel().isWritable()) {
                                refuse(
                                        context,
                                        "the client took no response for "
                                                + limits.stallTime().toSeconds() + " s");
                            } else {
                                watch(context, chunks, written, chunks.progress());
                            }
                        },
                        limits.stallTime().toMillis(),
                        TimeUnit.MILLISECONDS);
    }

    private static void refuse(ChannelHandlerContext context, String reason) {
        LOG.info("The Kafka connection of {} is closed: {}", context.channel().remoteAddress(), reason);
        var unused = context.close();
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        isClosed = true;
        if (arrival != null) {
            arrival.cancel(false);
        }
        if (loginWatch != null) {
            loginWatch.close();
        }
        frames.close();
        waiting.forEach(frame -> frame.grant().close());
        waiting.clear();
        // Running requests still read the bytes of their frames: release the memory when they end.
        for (Exchange exchange : running) {
            if (exchange.response != null) {
                var unused = exchange.response.whenComplete((value, failure) -> exchange.release());
            }
        }
        running.clear();
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable failure) {
        LOG.debug("The Kafka connection of {} broke", context.channel().remoteAddress(), failure);
        var unused = context.close();
    }
}
