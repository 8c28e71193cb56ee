package io.millrace.broker.leader;

import io.grpc.MethodDescriptor;
import io.millrace.broker.cluster.LeaderTable;
import io.millrace.common.Faults;
import io.millrace.error.Effect;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs operations at the leaders of shards, on this broker or on another one, and retries them. A broker has one
 * instance. Thread safe.
 *
 * <p>The {@code call} methods block until their deadline at most, and throw {@link FaultException}. Code that must not
 * block starts its attempts itself, and schedules the next one with {@link #retry}.
 *
 * <p>To add a call between brokers, declare it in {@code peer.proto}, and register its handler with {@link #handlers}.
 */
public final class LeaderClient {
    private final int self;
    private final LeaderTable leaders;
    private final PeerHandlers handlers = new PeerHandlers();
    private final LongSupplier nanos;

    /** Null: the broker is standalone. */
    private final @Nullable PeerTransport peers;

    /** One attempt at another broker. */
    public interface RemoteAttempt<T extends @Nullable Object> {
        T run(int broker, long deadlineNanos);
    }

    private LeaderClient(int self, LeaderTable leaders, @Nullable PeerTransport peers, LongSupplier nanos) {
        this.self = self;
        this.leaders = leaders;
        this.peers = peers;
        this.nanos = nanos;
    }

    /** Returns the client of a standalone broker, which leads all shards. */
    public static LeaderClient standalone(LongSupplier nanos) {
        return new LeaderClient(0, new LeaderTable(), null, nanos);
    }

    /** @param self the id of this broker */
    public static LeaderClient inCluster(int self, LeaderTable leaders, PeerTransport peers, LongSupplier nanos) {
        return new LeaderClient(self, leaders, peers, nanos);
    }

    /** Returns the id of this broker in its cluster. */
    public int self() {
        return self;
    }

    /** Returns the handlers that answer calls to this broker. */
    public PeerHandlers handlers() {
        return handlers;
    }

    /**
     * Returns the policy that retries an operation at the next leader, also after an unknown outcome. The operation must
     * be idempotent. A standalone broker has no next leader, and does not retry.
     */
    public RetryPolicy failover(long deadlineNanos) {
        return RetryPolicy.of(fault -> peers != null && isFailover(fault.code()), deadlineNanos);
    }

    /** Whether the next leader may answer a request that failed with this code. */
    public static boolean isFailover(ErrorCode code) {
        return code == ErrorCode.NOT_LEADER
                || code == ErrorCode.SHARD_UNAVAILABLE
                || code == ErrorCode.STOPPING
                || code == ErrorCode.UNKNOWN_OUTCOME;
    }

    /** Returns the backoff of a new operation on a shard. */
    public Retry retry(int shard) {
        return retry(() -> shard);
    }

    /** As {@link #retry(int)}, for a partition whose shard may change. */
    public Retry retry(IntSupplier shard) {
        return new Retry(leaders, shard);
    }

    /** Whether a call to a broker stays in this process. */
    public boolean isLocal(int broker) {
        return peers == null || broker == self;
    }

    /** Calls the handler of a method on a broker, which may be this one. Does not retry. */
    public <Q, A> A callBroker(int broker, MethodDescriptor<Q, A> method, Q request, long deadlineNanos) {
        return peers == null || broker == self
                ? handlers.call(method, request, deadlineNanos)
                : peers.call(broker, method, request, deadlineNanos);
    }

    /** Calls the handler of a method on the leader of a shard. */
    public <Q, A> A call(int shard, RetryPolicy policy, MethodDescriptor<Q, A> method, Q request) {
        return call(
                shard,
                policy,
                () -> handlers.call(method, request, policy.deadlineNanos()),
                (broker, deadline) -> callBroker(broker, method, request, deadline));
    }

    /**
     * Runs an operation at the leader of a shard. All attempts run on the calling thread.
     *
     * @param local an attempt while this broker leads
     * @throws FaultException the first fault that is not retryable. At the deadline it is the fault of the last attempt,
     *     or UNKNOWN_OUTCOME if any attempt may have had an effect.
     */
    public <T extends @Nullable Object> T call(
            int shard, RetryPolicy policy, Supplier<T> local, RemoteAttempt<T> remote) {
        return call(() -> shard, policy, local, remote);
    }

    /** As the other method, for attempts that find their partition themselves. Its shard may change between them. */
    public <T extends @Nullable Object> T call(
            IntSupplier shards, RetryPolicy policy, Supplier<T> local, RemoteAttempt<T> remote) {
        Retry retry = retry(shards);
        boolean isUnknown = false;
        while (true) {
            int shard = shards.getAsInt();
            int leader = peers == null ? self : leaders.broker(shard);
            Fault fault;
            try {
                if (leader == LeaderTable.UNKNOWN) {
                    throw Faults.unavailable("shard/" + shard, "The shard has no known leader.");
                }
                return leader == self ? local.get() : remote.run(leader, policy.attemptDeadline(nanos.getAsLong()));
            } catch (FaultException e) {
                fault = e.fault();
                if (!policy.isRetryable().test(fault)) {
                    throw isUnknown && isFailover(fault.code()) ? new FaultException(unknown(fault), e) : e;
                }
            }
            isUnknown |= fault.effect() == Effect.UNKNOWN;
            boolean isSearching = leader == LeaderTable.UNKNOWN && !isUnknown;
            long remaining = (isSearching ? policy.searchDeadlineNanos() : policy.deadlineNanos()) - nanos.getAsLong();
            if (remaining <= 0) {
                throw (isUnknown ? unknown(fault) : fault).asException();
            }
            retry.await(remaining);
        }
    }

    private static Fault unknown(Fault fault) {
        return Fault.unknown(ErrorCode.UNKNOWN_OUTCOME, fault.resource(), fault.message());
    }
}
