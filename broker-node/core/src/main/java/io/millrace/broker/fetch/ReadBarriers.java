package io.millrace.broker.fetch;

import io.millrace.broker.metadata.routing.Waiting;
import io.millrace.error.FaultException;
import io.millrace.replication.shard.Shard;
import io.millrace.replication.state.ShardCommand;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Confirms that a leader has every record that any replica has served, by committing and applying an empty entry. A
 * follower can apply an entry before its leader, and a former leader may not know of its successor. Thread safe.
 */
final class ReadBarriers {
    private static final long WAIT_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final LongSupplier nanos;

    /** The newest barrier of each shard, which the partitions of a request share. */
    private final Map<Integer, Barrier> barriers = new ConcurrentHashMap<>();

    private record Barrier(long startNanos, CompletableFuture<?> applied) {
        /** An overdue barrier fails all callers at once, so a shard without a majority does not block more threads. */
        boolean decides(long sinceNanos, long nowNanos) {
            return startNanos - sinceNanos > 0 || (!applied.isDone() && nowNanos - startNanos >= WAIT_NANOS);
        }
    }

    ReadBarriers(LongSupplier nanos) {
        this.nanos = nanos;
    }

    /** Returns whether this broker has applied all that was committed before a time. Blocks for at most a second. */
    boolean confirm(Shard shard, long sinceNanos) {
        if (!shard.leadership().leading()) {
            return false;
        }
        long now = nanos.getAsLong();
        Barrier barrier = barriers.compute(
                shard.id(),
                (id, last) -> last != null && last.decides(sinceNanos, now)
                        ? last
                        : new Barrier(now, shard.execute(new ShardCommand.FillLog(0), now + WAIT_NANOS)));
        try {
            Waiting.await(barrier.applied(), "shard/" + shard.id(), barrier.startNanos() + WAIT_NANOS, nanos);
            return barrier.startNanos() - sinceNanos >= 0;
        } catch (FaultException e) {
            return false;
        }
    }
}
