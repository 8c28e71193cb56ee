package io.millrace.broker.forward;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.stub.MetadataUtils;
import io.millrace.broker.cluster.Address;
import io.millrace.broker.cluster.LeaderTable;
import io.millrace.broker.cluster.SilentBrokers;
import io.millrace.broker.config.BrokerConfig;
import io.millrace.broker.leader.CallScope;
import io.millrace.broker.metadata.image.BrokerEntry;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.routing.CallPolicy;
import io.millrace.broker.metadata.routing.CallTarget;
import io.millrace.broker.metadata.routing.Destination;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.metadata.routing.Router;
import io.millrace.broker.name.Namespace;
import io.millrace.broker.name.QualifiedName;
import io.millrace.broker.net.WriteBuffers;
import io.millrace.broker.queue.QueueDispatch;
import io.millrace.broker.queue.worker.WorkerListener;
import io.millrace.broker.queue.worker.WorkerOptions;
import io.millrace.broker.tls.PeerTls;
import io.millrace.error.FaultCodec;
import io.millrace.error.FaultException;
import io.millrace.v1.ErrorDetail;
import io.millrace.v1.FetchRequest;
import io.millrace.v1.GroupServiceGrpc;
import io.millrace.v1.JoinRequest;
import io.millrace.v1.JoinResponse;
import io.millrace.v1.ProducePart;
import io.millrace.v1.QueueServiceGrpc;
import io.millrace.v1.WorkRequest;
import io.millrace.v1.WorkResponse;
import io.netty.channel.ChannelOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Forwards the requests of clients that can reach only this broker to the client ports of the leaders. A request is sent
 * once; the client decides whether to retry it. Forwarded calls are not marked for forwarding, so a broker with stale
 * metadata answers NOT_LEADER, and no request is forwarded twice. All listeners of a broker share one instance.
 *
 * <p>Thread safe. The callbacks of calls run on network threads, and must not block.
 */
public final class Forwarding implements AutoCloseable {
    /** This broker, which answers the request or returns the fault. */
    public static final int HERE = -1;

    /** Present on the unary calls that a broker makes for a client. */
    public static final Metadata.Key<String> RELAYED =
            Metadata.Key.of("millrace-relayed", Metadata.ASCII_STRING_MARSHALLER);

    /** Present on all calls that a broker makes for a client. That broker has applied the client's quotas. */
    public static final Metadata.Key<String> CHARGED =
            Metadata.Key.of("millrace-charged", Metadata.ASCII_STRING_MARSHALLER);

    /** Maximum number of bytes of one call that the network may deliver before they are requested. */
    static final int WINDOW_BYTES = 256 << 10;

    private static final int MESSAGE_OVERHEAD_BYTES = 1 << 20;

    private final int self;
    private final Partitions partitions;
    private final Router router;
    private final Executor executor;
    private final ChannelPool channels;
    private final SilentBrokers silentBrokers;

    /** The context of all calls: they do not end with the call that the current thread serves. */
    private final Context calls;

    private final Outcomes outcomes;
    private final ForwardedTraffic traffic = new ForwardedTraffic();

    /** @param executor continues the requests for which no thread waits; their local parts may block it */
    public Forwarding(
            Router router,
            Partitions partitions,
            BrokerConfig.Limits limits,
            PeerTls tls,
            SilentBrokers silentBrokers,
            Executor executor) {
        this(
                router,
                partitions,
                channels(partitions, tls, limits.maxCallsPerConnection()),
                silentBrokers,
                Context.ROOT,
                executor);
        silentBrokers.listen(channels::disconnect);
    }

    Forwarding(
            Router router,
            Partitions partitions,
            ChannelPool channels,
            SilentBrokers silentBrokers,
            Context calls,
            Executor executor) {
        this.self = router.self();
        this.router = router;
        this.partitions = partitions;
        this.channels = channels;
        this.silentBrokers = silentBrokers;
        this.calls = calls;
        this.outcomes = new Outcomes(self);
        this.executor = executor;
    }

    private static ChannelPool channels(Partitions partitions, PeerTls tls, int maxCalls) {
        // A stored batch may exceed the current limits of this broker.
        int maxMessageBytes = BrokerConfig.Limits.LARGEST_BATCH_BYTES + MESSAGE_OVERHEAD_BYTES;
        Metadata charged = new Metadata();
        charged.put(CHARGED, "true");
        return new ChannelPool(
                broker -> address(partitions, broker),
                tls,
                maxCalls,
                channel -> channel.directExecutor()
                        .intercept(MetadataUtils.newAttachHeadersInterceptor(charged))
                        .disableRetry()
                        .flowControlWindow(WINDOW_BYTES)
                        .maxInboundMessageSize(maxMessageBytes)
                        .withOption(ChannelOption.WRITE_BUFFER_WATER_MARK, WriteBuffers.BULK));
    }

    private static @Nullable Address address(Partitions partitions, int broker) {
        BrokerEntry.Listener listener = listener(partitions, broker);
        return listener == null ? null : new Address(listener.host(), listener.port());
    }

    private static BrokerEntry.@Nullable Listener listener(Partitions partitions, int broker) {
        BrokerEntry entry = partitions.image().brokers().get(broker);
        return entry == null ? null : entry.client();
    }

    /** Returns a view with the same connections and its own {@link #traffic}. Closing it cancels only its own calls. */
    public Forwarding view() {
        return new Forwarding(router, partitions, channels, silentBrokers, Context.ROOT.withCancellation(), executor);
    }

    /** Returns the other broker that leads a shard, or {@link #HERE}, which also applies if no leader is known. */
    public int leader(int shard) {
        int leader = partitions.leader(shard).broker();
        return leader == LeaderTable.UNKNOWN || leader == self || listener(partitions, leader) == null ? HERE : leader;
    }

    /** Returns the leader of a partition in the same way; {@link #HERE} if the partition does not exist. */
    int leader(@Nullable UUID topicId, QualifiedName topic, int partition) {
        ClusterImage image = partitions.image();
        Topic found = topicId == null ? image.topic(topic) : image.topic(topic.namespace(), topicId);
        return found == null || partition < 0 || partition >= found.partitions().size()
                ? HERE
                : leader(found.partitions().get(partition).shard());
    }

    private int coordinator(String group) {
        return leader(partitions.home(Origin.currentNamespace().qualify(group)));
    }

    /** Returns the way to collect a list from all coordinators. */
    public CoordinatorSurvey coordinators() {
        return new CoordinatorSurvey(router, partitions, this);
    }

    /**
     * Returns a relay for the appends of one stream. {@code onReady} runs when the relay accepts more: on any thread,
     * must not block.
     */
    public AppendRelay appends(Runnable onReady) {
        return new AppendRelay(this, onReady, router.clock());
    }

    /**
     * Creates a fetch of partitions at any leader.
     *
     * @param maxBytes the maximum size of the whole answer
     * @param here reads the partitions that this broker leads
     */
    public Reading reading(
            FetchRequest request, int maxBytes, RemoteBacklogs backlogs, Function<FetchRequest, Reading> here) {
        Map<Integer, List<Integer>> byLeader = byLeader(
                request.getPartsList(),
                part -> leader(
                        id(part.getTopicId()),
                        Origin.currentNamespace().qualify(part.getTopic()),
                        part.getPartition()));
        if (byLeader.size() > 1) {
            List<SplitReading.Share> shares = new ArrayList<>();
            Context call = Context.current(); // the shares are read on other threads, too
            byLeader.forEach((broker, parts) -> shares.add(new SplitReading.Share(
                    parts,
                    share -> Origin.within(call, () -> at(broker, share, share.getMaxBytes(), backlogs, here)))));
            return new SplitReading(request, maxBytes, shares);
        }
        int only = byLeader.isEmpty() ? HERE : byLeader.keySet().iterator().next();
        return at(only, request, maxBytes, backlogs, here);
    }

    private Reading at(
            int broker,
            FetchRequest request,
            int maxBytes,
            RemoteBacklogs backlogs,
            Function<FetchRequest, Reading> here) {
        return broker == HERE ? here.apply(request) : new RemoteReading(broker, request, maxBytes, backlogs, this);
    }

    /** Executes a unary call, with each part at its leader. No thread waits for the other brokers. */
    public <Q, A, I, R> CompletableFuture<A> scatter(
            SplitCall<Q, A, I, R> split, Q request, long deadlineNanos, Function<Q, CompletableFuture<A>> here) {
        return new Scatter<>(split, router, this, request, here).start(scope(deadlineNanos));
    }

    /** Starts an idempotent operation on this thread, and repeats it while its leaders change and its client waits. */
    public <T> CompletableFuture<T> untilLeadersRespond(long deadlineNanos, Supplier<CompletableFuture<T>> operation) {
        Context call = Context.current();
        CallPolicy policy = CallPolicy.retrying(fault -> Router.isFailover(fault.code()) && !call.isCancelled());
        return router.atLeader(scope(deadlineNanos), target(router, HERE), policy, to -> operation.get());
    }

    private static <I> Map<Integer, List<Integer>> byLeader(List<I> items, ToIntFunction<I> leader) {
        Map<Integer, List<Integer>> byLeader = new TreeMap<>();
        for (int i = 0; i < items.size(); i++) {
            byLeader.computeIfAbsent(leader.applyAsInt(items.get(i)), broker -> new ArrayList<>())
                    .add(i);
        }
        return byLeader;
    }

    /** Returns the indexes of an append's parts that other brokers lead, by leader. */
    public Map<Integer, List<Integer>> byLeader(Namespace namespace, List<ProducePart> parts) {
        Map<Integer, List<Integer>> byLeader = byLeader(
                parts, part -> leader(id(part.getTopicId()), namespace.qualify(part.getTopic()), part.getPartition()));
        byLeader.remove(HERE);
        return byLeader;
    }

    /** Executes a call at the leader of a shard, or on this thread if this broker leads it or no leader is known. */
    public <Q, A> CompletableFuture<A> atLeader(
            int shard,
            MethodDescriptor<Q, A> method,
            Q request,
            long deadlineNanos,
            Supplier<CompletableFuture<A>> here) {
        return router.atLeader(
                scope(deadlineNanos),
                target(router, leader(shard)),
                CallPolicy.ONCE,
                to -> to.isLocal() ? here.get() : send(to, method, request));
    }

    /** Returns the target for a result of {@link #leader}. */
    public static CallTarget target(Router router, int leader) {
        return new CallTarget.Broker(leader == HERE ? router.self() : leader);
    }

    /** Returns a scope whose steps run for the client that this thread serves. */
    private CallScope scope(long deadlineNanos) {
        return new CallScope(Context.current().fixedContextExecutor(executor), router.clock(), deadlineNanos);
    }

    /**
     * Calls the client port of another broker, for the client that this thread serves. The future fails with the fault of
     * that broker, or because it did not respond.
     */
    public <Q, A> CompletableFuture<A> send(Destination to, MethodDescriptor<Q, A> method, Q request) {
        return send(to, method, request, true);
    }

    /**
     * As {@link #send}, for one broker's part of a list or a description. Its outcome is never unknown, and it fails at once
     * if the broker is known to be silent.
     */
    public <Q, A> CompletableFuture<A> query(Destination to, MethodDescriptor<Q, A> method, Q request) {
        return silentBrokers.isSilent(to.broker())
                ? CompletableFuture.failedFuture(outcomes.lost(to.broker(), "it sends no heartbeats", false)
                        .asException())
                : send(to, method, request, false);
    }

    private <Q, A> CompletableFuture<A> send(
            Destination to, MethodDescriptor<Q, A> method, Q request, boolean isWrite) {
        SendTracker sending = new SendTracker();
        CallOptions options = sending.watched(currentOptions())
                .withDeadlineAfter(to.deadlineNanos() - router.clock().getAsLong(), TimeUnit.NANOSECONDS);
        traffic.requestSent((MessageLite) request);
        CompletableFuture<A> response =
                UnaryCall.start(calls, () -> newCall(to.broker(), method, options), request, failure -> {
                    traffic.failed();
                    ErrorDetail error = outcomes.failed(
                            to.broker(), failure.getStatus(), failure.getTrailers(), isWrite && sending.isPossible());
                    return new FaultException(FaultCodec.decode(error), failure);
                });
        return to.scope().resume(response).thenApply(value -> {
            traffic.responseReceived((MessageLite) value);
            return value;
        });
    }

    /** Opens the stream of a group member to its coordinator. Returns null if this broker has to answer. */
    public @Nullable StreamRelay<JoinRequest, JoinResponse> join(String group, StreamRelay.Back<JoinResponse> back) {
        int leader = coordinator(group);
        return leader == HERE ? null : relay(leader, GroupServiceGrpc.getJoinMethod(), back);
    }

    /** Opens the stream of a worker to another broker. Faults: SHARD_UNAVAILABLE. */
    public StreamRelay<WorkRequest, WorkResponse> work(int broker, StreamRelay.Back<WorkResponse> back) {
        return relay(broker, QueueServiceGrpc.getWorkMethod(), back);
    }

    /**
     * Joins a queue at another broker, for a worker that runs in this broker. Faults: SHARD_UNAVAILABLE.
     *
     * @param id the same on each stream of the worker
     * @param listener called on network threads
     */
    public QueueDispatch.Session joinQueue(
            int broker, String queue, UUID id, WorkerOptions options, WorkerListener listener) {
        ClientCall<WorkRequest, WorkResponse> call =
                newStream(broker, QueueServiceGrpc.getWorkMethod(), currentOptions());
        return WorkRelay.begin(broker, call, outcomes, queue, id, options, listener);
    }

    private <Q, A> StreamRelay<Q, A> relay(int broker, MethodDescriptor<Q, A> method, StreamRelay.Back<A> back) {
        return StreamRelay.begin(broker, newStream(broker, method, currentOptions()), outcomes, back);
    }

    private static CallOptions currentOptions() {
        return Origin.with(Origin.current(), CallOptions.DEFAULT);
    }

    private <Q, A> ClientCall<Q, A> newCall(int broker, MethodDescriptor<Q, A> method, CallOptions options) {
        Metadata mark = new Metadata();
        mark.put(RELAYED, "true");
        return MetadataUtils.newAttachHeadersInterceptor(mark).interceptCall(method, options, channels.channel(broker));
    }

    <Q, A> ClientCall<Q, A> newStream(int broker, MethodDescriptor<Q, A> method, CallOptions options) {
        return Origin.within(calls, () -> channels.channel(broker).newCall(method, options));
    }

    <Q, A> ClientCall<Q, A> newRead(int broker, boolean hasGrant, MethodDescriptor<Q, A> method, CallOptions options) {
        return Origin.within(calls, () -> channels.readChannel(broker, hasGrant).newCall(method, options));
    }

    Outcomes outcomes() {
        return outcomes;
    }

    /** Whether an id is that of this broker. */
    public boolean isSelf(int broker) {
        return broker == self;
    }

    public ForwardedTraffic traffic() {
        return traffic;
    }

    /** Ends all calls. */
    @Override
    public void close() {
        if (calls instanceof Context.CancellableContext ofView) {
            ofView.close();
        } else {
            channels.close();
        }
    }

    /** Returns an id; null: it is missing or malformed. This broker then answers with the fault. */
    private static @Nullable UUID id(ByteString bytes) {
        return bytes.size() == IdBytes.LENGTH ? IdBytes.id(bytes) : null;
    }
}
