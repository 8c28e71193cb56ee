package io.millrace.broker.rpc.transport;

import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerCredentials;
import io.grpc.ServerInterceptor;
import io.grpc.ServerStreamTracer;
import io.grpc.internal.ObjectPool;
import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.grpc.netty.InternalNettyServerCredentials;
import io.grpc.netty.InternalProtocolNegotiator;
import io.grpc.netty.NettyServerBuilder;
import io.millrace.broker.access.Caller;
import io.millrace.broker.admission.Admission;
import io.millrace.broker.admission.FairExecutor;
import io.millrace.broker.buffer.ConnectionBuffers;
import io.millrace.broker.config.ThisJvm;
import io.millrace.broker.frontend.FrontEndContext;
import io.millrace.broker.rpc.call.AnswerMemory;
import io.millrace.broker.rpc.call.Callers;
import io.millrace.broker.rpc.call.Errors;
import io.millrace.broker.rpc.call.ForwardMark;
import io.millrace.broker.rpc.call.GrpcSettings;
import io.millrace.protocol.MessageArrays;
import io.netty.channel.ChannelHandler;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.util.AsciiString;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;

/**
 * Bounds the memory of all calls at the gRPC port. gRPC by itself buffers and parses whatever arrives, and reports it
 * afterwards. So this package takes the request bytes from the HTTP/2 layer, and gives gRPC a request only when it is
 * complete, measured and admitted. gRPC has no public API for that; {@code RequestLimitsTest} shows whether the internal
 * one still fits. Thread safe.
 */
public final class Transport implements ServerInterceptor {
    /** The metadata by which the console of this broker marks its calls. */
    public static final Metadata.Key<String> CONSOLE =
            Metadata.Key.of("millrace-console-key", Metadata.ASCII_STRING_MARSHALLER);

    /** The objects of an open call, without its headers. */
    static final int CALL_BYTES = 4 << 10;

    static final Context.Key<InboundStream> STREAM = Context.key("millrace-inbound-stream");

    /** Maximum size of the headers of a call. They must hold the largest JWT, or its roles in a forwarded call. */
    private static final int METADATA_BYTES = 40 << 10;

    /** Space for the other fields of a message with a batch. */
    private static final int MESSAGE_OVERHEAD_BYTES = 1 << 20;

    private static final int MAX_RUNNING_TASKS = 32;

    /** Half of the threads of the pool for blocking calls. */
    private static final int MAX_RUNNING_LISTS = 8;

    private static final AsciiString CONSOLE_HEADER = AsciiString.of(CONSOLE.name());

    final Admission admission;
    final Executor decompression;
    final MessageArrays arrays = new MessageArrays(ThisJvm.memory().pooledArrayBytes());
    final LongAdder arrivingBytes = new LongAdder();

    private final GrpcSettings settings;
    private final FrontEndContext frontEnd;
    private final Limits limits;
    private final BooleanSupplier isLoginRequired;
    private final Errors errors;
    private final ConnectionBuffers calls;
    private final ConnectionBuffers requests;
    private final ConnectionBuffers answers;
    private final FairExecutor threads;
    private final FairExecutor listThreads;
    private final FairExecutor relayedThreads;
    private final String consoleKey;

    /** @param maxParsedBytes see {@link ParsedSize} */
    record Limits(int maxMessageBytes, long maxParsedBytes) {}

    public Transport(
            GrpcSettings settings,
            FrontEndContext frontEnd,
            Admission admission,
            Executor decompression,
            BooleanSupplier isLoginRequired,
            Errors errors) {
        this.admission = admission;
        this.settings = settings;
        this.frontEnd = frontEnd;
        this.isLoginRequired = isLoginRequired;
        this.errors = errors;
        this.decompression = decompression;
        this.limits = new Limits(settings.maxBatchBytes() + MESSAGE_OVERHEAD_BYTES, ParsedSize.limitBytes(admission));
        this.threads = new FairExecutor(frontEnd.calls(), MAX_RUNNING_TASKS);
        this.listThreads = new FairExecutor(frontEnd.calls(), MAX_RUNNING_LISTS);
        this.relayedThreads = new FairExecutor(frontEnd.relayedCalls(), MAX_RUNNING_TASKS);
        long bufferBytes = ThisJvm.memory().connectionBufferBytes();
        this.calls = buffers(bufferBytes, 2 * Admission.SMALL_BYTES);
        this.requests = buffers(bufferBytes, StreamWindow.INITIAL_BYTES + Admission.SMALL_BYTES);
        this.answers = buffers(settings.maxAnswerBytes(), 2 * Admission.SMALL_BYTES);
        byte[] key = new byte[16];
        new SecureRandom().nextBytes(key);
        this.consoleKey = HexFormat.of().formatHex(key);
    }

    private ConnectionBuffers buffers(long limitBytes, long allowanceBytes) {
        return new ConnectionBuffers(limitBytes, allowanceBytes, settings.stallTime(), frontEnd.nanos());
    }

    /**
     * Returns the builder of a server with this transport. The server also needs this object as an interceptor, which
     * must run after {@link Callers}.
     */
    public NettyServerBuilder serverBuilder() {
        return NettyServerBuilder.forAddress(
                        settings.address(), withRequestFrames(frontEnd.tls().grpc()))
                .maxInboundMetadataSize(METADATA_BYTES)
                .flowControlWindow(StreamWindow.INITIAL_BYTES)
                .executor(task -> executorOfCurrentCall().execute(task))
                .addStreamTracerFactory(new ServerStreamTracer.Factory() {
                    @Override
                    public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
                        InboundStream stream = STREAM.get(); // gRPC calls this while it reads the headers
                        return new ServerStreamTracer() {
                            @Override
                            public Context filterContext(Context context) {
                                return context.withValue(STREAM, stream);
                            }
                        };
                    }
                });
    }

    private ServerCredentials withRequestFrames(ServerCredentials credentials) {
        InternalProtocolNegotiator.ServerFactory factory = InternalNettyServerCredentials.toNegotiator(credentials);
        return InternalNettyServerCredentials.create(new InternalProtocolNegotiator.ServerFactory() {
            @Override
            public InternalProtocolNegotiator.ProtocolNegotiator newNegotiator(ObjectPool<? extends Executor> pool) {
                return new Installer(factory.newNegotiator(pool));
            }
        });
    }

    private final class Installer implements InternalProtocolNegotiator.ProtocolNegotiator {
        private final InternalProtocolNegotiator.ProtocolNegotiator next;

        private Installer(InternalProtocolNegotiator.ProtocolNegotiator next) {
            this.next = next;
        }

        @Override
        public AsciiString scheme() {
            return next.scheme();
        }

        @Override
        public ChannelHandler newHandler(GrpcHttp2ConnectionHandler connection) {
            RequestFrames.install(Transport.this, connection);
            return next.newHandler(connection);
        }

        @Override
        public void close() {
            next.close();
        }
    }

    /** Returns the thread of the current call's connection, or {@code otherwise} for a call within this process. */
    public static Executor loopOfCurrentCall(Executor otherwise) {
        InboundStream stream = STREAM.get();
        return stream == null ? otherwise : stream.loop();
    }

    /** Returns the pool for blocking calls, on which the connection of the current call takes turns with the others. */
    public Executor executorOfCurrentCall() {
        InboundStream stream = STREAM.get();
        return stream == null ? frontEnd.calls() : stream.accounts().executor();
    }

    /**
     * As {@link #executorOfCurrentCall}, for a call that queries all brokers. Such calls get only a part of the pool, so that
     * they delay no others while a broker does not respond. Returns {@code otherwise} for a call within this process.
     */
    public static Executor listExecutorOfCurrentCall(Executor otherwise) {
        InboundStream stream = STREAM.get();
        return stream == null ? otherwise : stream.use(stream.accounts().listExecutor());
    }

    /**
     * As {@link #listExecutorOfCurrentCall}, for a call of another broker. A thread there may wait for it, so in the pool of
     * the clients' calls two brokers could wait for each other.
     */
    public static Executor relayedExecutorOfCurrentCall(Executor otherwise) {
        InboundStream stream = STREAM.get();
        return stream == null ? otherwise : stream.use(stream.accounts().relayedExecutor());
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        InboundStream stream = Objects.requireNonNull(STREAM.get());
        Caller caller = Callers.current();
        boolean lacksLogin = isLoginRequired.getAsBoolean() && caller.user().isEmpty();
        boolean mayForward = frontEnd.forwarding() != null && ForwardMark.isOnCurrentCall();
        RequestRules rules = RequestRules.of(call.getMethodDescriptor(), lacksLogin, limits);
        return new AnswerMemory<>(call, stream.accounts().answers(), answers.limitBytes(), errors)
                .start(
                        headers,
                        (counted, same) -> new AdmittedCall<>(counted, stream, caller, mayForward, rules, errors)
                                .start(same, next));
    }

    RequestFrames.Accounts newAccounts() {
        return new RequestFrames.Accounts(
                calls.account(),
                requests.account(),
                answers.account(),
                threads.newQueue(),
                listThreads.newQueue(),
                relayedThreads.newQueue());
    }

    boolean isOfConsole(Http2Headers headers) {
        return AsciiString.contentEquals(consoleKey, headers.get(CONSOLE_HEADER));
    }

    /** Returns the value of {@link #CONSOLE}, which only this process knows. */
    public String consoleKey() {
        return consoleKey;
    }

    /** Returns the pool of arrays into which Produce requests are read; finished requests return their arrays to it. */
    public MessageArrays arrays() {
        return arrays;
    }

    /** Returns the memory of requests that no service has got yet. */
    public long arrivingBytes() {
        return arrivingBytes.sum();
    }

    /** Returns the memory of answers that clients have not read yet, and that have no grant. */
    public long answerBytes() {
        return answers.bytes();
    }
}
