package io.millrace.broker.cluster;

import io.millrace.error.Effect;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.function.LongSupplier;

/**
 * Runs an operation at the leader of a shard, on whichever broker that is. If leadership changes meanwhile, the
 * operation is retried at the next leader, so it must be idempotent. Thread safe; a call blocks until its deadline at
 * most.
 */
public record AtLeader(LeaderTable leaders, LongSupplier nanos) {
    private static final long FIRST_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(10);
    private static final long LONGEST_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(300);

    /**
     * @param attempt receives the leader's broker id; it is retried after NOT_LEADER, SHARD_UNAVAILABLE, STOPPING and
     * UNKNOWN_OUTCOME
     * @throws FaultException the fault of the last attempt; its effect is UNKNOWN where any attempt may have had an
     * effect
     */
    public <T> T call(int shard, long deadlineNanos, IntFunction<T> attempt) {
        return call(shard, deadlineNanos, deadlineNanos, attempt);
    }

    /**
     * As {@link #call(int, long, IntFunction)}, but fails earlier while no leader is known. It fails at
     * {@code searchEndNanos} if no leader is known then and no attempt may have had an effect. The reason: this broker
     * may be cut off from the leader while another broker is not.
     */
    public <T> T call(int shard, long deadlineNanos, long searchEndNanos, IntFunction<T> attempt) {
        boolean isUnknown = false;
        long pause = FIRST_PAUSE_NANOS;
        while (true) {
            long seen = leaders.version();
            int leader = leaders.broker(shard);
            Fault fault = Fault.of(
                    ErrorCode.SHARD_UNAVAILABLE, "shard/" + shard, "No broker is known to lead the shard now.");
            if (leader != LeaderTable.UNKNOWN) {
                try {
                    return attempt.apply(leader);
                } catch (FaultException e) {
                    fault = e.fault();
                    if (!isWorthRetrying(fault.code())) {
                        throw e;
                    }
                }
            }
            isUnknown |= fault.effect() == Effect.UNKNOWN;
            boolean isSearching = leader == LeaderTable.UNKNOWN && !isUnknown;
            long left = (isSearching ? searchEndNanos : deadlineNanos) - nanos.getAsLong();
            if (left <= 0) {
                throw (isUnknown ? unknown(fault) : fault).asException();
            }
            await(seen, Math.min(left, pause), shard);
            pause = Math.min(pause * 2, LONGEST_PAUSE_NANOS);
        }
    }

    private static boolean isWorthRetrying(ErrorCode code) {
        return code == ErrorCode.NOT_LEADER
                || code == ErrorCode.SHARD_UNAVAILABLE
                || code == ErrorCode.STOPPING
                || code == ErrorCode.UNKNOWN_OUTCOME;
    }

    private static Fault unknown(Fault fault) {
        return new Fault(ErrorCode.UNKNOWN_OUTCOME, fault.message(), fault.resource(), Effect.UNKNOWN, null);
    }

    private void await(long seen, long timeoutNanos, int shard) {
        try {
            leaders.awaitChange(seen, timeoutNanos);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new FaultException(
                    Fault.unknown(ErrorCode.UNKNOWN_OUTCOME, "shard/" + shard, "The wait for a leader was cut off."),
                    e);
        }
    }
}
