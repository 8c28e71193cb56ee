package io.millrace.broker.metadata.routing;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.grpc.MethodDescriptor;
import io.millrace.broker.cluster.LeaderTable;
import io.millrace.broker.leader.CallClock;
import io.millrace.broker.leader.CallScope;
import io.millrace.broker.leader.PeerHandlers;
import io.millrace.broker.leader.PeerTransport;
import io.millrace.broker.leader.Retry;
import io.millrace.broker.metadata.image.BrokerEntry;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.error.Effect;
import io.millrace.error.ErrorCode;
import io.millrace.error.FaultException;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.IntPredicate;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Calls the leaders of shards and other brokers, this one included. Its three operations own retries, moves, deadlines
 * and partial results: {@link #atLeader}, {@link #byLeader} and {@link #atEveryBroker}. They hold no thread while they
 * wait. Code that may block wraps them in {@link #await}. A broker has one instance. Thread safe.
 *
 * <p>To add a call between brokers, declare it in {@code peer.proto}, and register its handler with {@link #handlers}.
 */
public final class Router {
    private final int self;
    private final LeaderTable leaders;
    private final IntPredicate isReachable;
    private final Supplier<ClusterImage> images;
    private final CallClock clock;
    private final PeerHandlers handlers = new PeerHandlers();

    /** The transport to the other brokers, or null if this broker is standalone. */
    private final @Nullable PeerTransport peers;

    /** Starts one attempt. It must not block, and its future must complete by the deadline, with a value or a fault. */
    public interface Call<T> {
        CompletableFuture<T> start(Destination destination);
    }

    /** As {@link Call}, for items that have the same leader. An item that the response omits has no result. */
    public interface ItemCall<I, T> {
        CompletableFuture<Map<I, ItemResult<T>>> start(Destination destination, List<I> items);
    }

    private Router(
            int self,
            LeaderTable leaders,
            @Nullable PeerTransport peers,
            IntPredicate isReachable,
            Supplier<ClusterImage> images,
            CallClock clock) {
        this.self = self;
        this.leaders = leaders;
        this.peers = peers;
        this.isReachable = isReachable;
        this.images = images;
        this.clock = clock;
    }

    /** Returns the router of a standalone broker, which leads all shards. */
    public static Router standalone(Supplier<ClusterImage> images, CallClock clock) {
        return new Router(0, new LeaderTable(), null, broker -> true, images, clock);
    }

    /** @param isReachable whether another broker responds to its heartbeats */
    public static Router inCluster(
            int self,
            LeaderTable leaders,
            PeerTransport peers,
            IntPredicate isReachable,
            Supplier<ClusterImage> images,
            CallClock clock) {
        return new Router(self, leaders, peers, isReachable, images, clock);
    }

    /**
     * Makes a call at the leader of a target. The first attempt starts on the calling thread.
     *
     * <p>The future fails with the first fault that is not retried. At the deadline it has the fault of the last
     * attempt, or UNKNOWN_OUTCOME if any attempt may have had an effect.
     */
    public <T> CompletableFuture<T> atLeader(CallScope scope, CallTarget target, CallPolicy policy, Call<T> call) {
        ItemCall<CallTarget, T> single =
                (leader, items) -> call.start(leader).thenApply(value -> Map.of(target, ItemResult.of(value)));
        return byLeader(scope, List.of(target), item -> item, policy, single)
                .thenApply(
                        results -> Objects.requireNonNull(results.get(target)).get());
    }

    /**
     * Groups distinct items by their shards, and calls all leaders at once. Each item is retried as in {@link #atLeader},
     * and has its own result. A fault that a leader reports for a single item fails over only during a move.
     */
    public <I, T> CompletableFuture<Map<I, ItemResult<T>>> byLeader(
            CallScope scope,
            Collection<I> items,
            Function<I, CallTarget> targets,
            CallPolicy policy,
            ItemCall<I, T> call) {
        return new RoutedCall<>(this, scope, policy, targets, call).send(items, 0);
    }

    /** Calls each of these brokers once, all at the same time. The results are in the order of the brokers. */
    public <T> CompletableFuture<Map<Integer, ItemResult<T>>> atEveryBroker(
            CallScope scope, Collection<Integer> brokers, Call<T> call) {
        return Steps.each(brokers, broker -> atLeader(scope, new CallTarget.Broker(broker), CallPolicy.ONCE, call));
    }

    /** Calls the handler of a method on one broker, once. */
    public <Q, A> CompletableFuture<A> send(CallScope scope, int broker, MethodDescriptor<Q, A> method, Q request) {
        return atLeader(scope, new CallTarget.Broker(broker), CallPolicy.ONCE, to -> to.call(method, request));
    }

    /** Returns the scope of an operation for which no thread waits. */
    public CallScope scope(Executor executor, Duration timeout) {
        return new CallScope(executor, clock, deadline(timeout));
    }

    /** Blocks until an operation has ended, and throws its fault. All its steps run on the calling thread. */
    public <T extends @Nullable Object> T await(
            long deadlineNanos, Function<CallScope, CompletableFuture<T>> operation) {
        WaitingThread thread = new WaitingThread();
        return thread.await(operation.apply(new CallScope(thread, clock, deadlineNanos)), clock);
    }

    /**
     * Awaits work of this broker, such as a write to a shard that it leads. Fails with DEADLINE_EXCEEDED at the deadline.
     * Unlike {@link Waiting#await}, it waits on the {@link CallClock}, which the models simulate.
     */
    @CanIgnoreReturnValue
    public <T> T awaitLocal(CompletableFuture<T> work, String resource, long deadlineNanos) {
        return await(deadlineNanos, scope -> scope.resumeByDeadline(work, resource));
    }

    /** Awaits {@link #atLeader} for the handler of a method. */
    public <Q, A> A call(
            CallTarget target, CallPolicy policy, MethodDescriptor<Q, A> method, Q request, long deadlineNanos) {
        return await(deadlineNanos, scope -> atLeader(scope, target, policy, leader -> leader.call(method, request)));
    }

    /** Awaits {@link #send}. */
    @CanIgnoreReturnValue
    public <Q, A> A callBroker(int broker, MethodDescriptor<Q, A> method, Q request, long deadlineNanos) {
        return await(deadlineNanos, scope -> send(scope, broker, method, request));
    }

    /** Awaits {@link #atEveryBroker} for the handler of a method. */
    public <Q, A> Map<Integer, ItemResult<A>> callBrokers(
            Collection<Integer> brokers, MethodDescriptor<Q, A> method, Q request, Duration timeout) {
        return await(deadline(timeout), scope -> atEveryBroker(scope, brokers, to -> to.call(method, request)));
    }

    /**
     * Runs a blocking sequence of idempotent calls whose {@link Route routes} must all come from one image. For example,
     * a command for every shard would miss a partition that moves between two calls. The sequence starts again if a
     * call fails after the metadata has changed.
     */
    public <T extends @Nullable Object> T run(long deadlineNanos, Function<ClusterImage, T> operation) {
        FaultException unknown = null;
        while (true) {
            ClusterImage image = image();
            try {
                return operation.apply(image);
            } catch (FaultException e) {
                if (!isFailover(e.fault().code())) {
                    throw e;
                }
                unknown = e.fault().effect() == Effect.UNKNOWN ? e : unknown;
                if (!mayRepeat(image, deadlineNanos)) {
                    throw unknown == null ? e : unknown;
                }
            }
        }
    }

    /** Whether there is newer metadata than an operation has used, and time to repeat it. */
    public boolean mayRepeat(ClusterImage used, long deadlineNanos) {
        return image().version() != used.version()
                && deadlineNanos - clock.getAsLong() > 0
                && !Thread.currentThread().isInterrupted();
    }

    /** Whether the next leader may answer a request that failed with this code. */
    public static boolean isFailover(ErrorCode code) {
        return code == ErrorCode.NOT_LEADER
                || code == ErrorCode.SHARD_UNAVAILABLE
                || code == ErrorCode.STOPPING
                || code == ErrorCode.UNKNOWN_OUTCOME;
    }

    /** Returns the backoff for a stream or a loop that makes its attempts on a shard itself. */
    public Retry retry(int shard) {
        return retry(() -> shard);
    }

    /** As {@link #retry(int)}, for a partition whose shard may change. */
    public Retry retry(IntSupplier shard) {
        return retry(shard, 0);
    }

    Retry retry(IntSupplier shard, int count) {
        return new Retry(leaders, shard, clock, count);
    }

    /** Returns the brokers that have not been removed, by ID. */
    public List<Integer> members() {
        return image().brokers().values().stream()
                .filter(broker -> broker.state() != BrokerEntry.State.REMOVED)
                .map(BrokerEntry::id)
                .sorted()
                .toList();
    }

    /** Returns the members that respond to their heartbeats. A call to any other would wait for its deadline. */
    public List<Integer> reachableMembers() {
        return members().stream().filter(this::isReachable).toList();
    }

    public boolean isReachable(int broker) {
        return isLocal(broker) || isReachable.test(broker);
    }

    /** Whether a call to a broker stays in this process. */
    public boolean isLocal(int broker) {
        return isStandalone() || broker == self;
    }

    /** Returns the ID of this broker in its cluster. */
    public int self() {
        return self;
    }

    /** Returns the handlers that answer calls to this broker. */
    public PeerHandlers handlers() {
        return handlers;
    }

    public ClusterImage image() {
        return images.get();
    }

    public CallClock clock() {
        return clock;
    }

    /** Returns the deadline of a call that starts now. */
    public long deadline(Duration timeout) {
        return clock.getAsLong() + timeout.toNanos();
    }

    boolean isStandalone() {
        return peers == null;
    }

    int leader(int shard) {
        return isStandalone() ? self : leaders.broker(shard);
    }

    PeerTransport peers() {
        return Objects.requireNonNull(peers);
    }
}
