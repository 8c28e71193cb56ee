package io.millrace.broker.leader;

import com.google.common.math.IntMath;
import io.millrace.broker.cluster.LeaderTable;
import io.millrace.broker.cluster.LeaderTable.Leader;
import io.millrace.common.Faults;
import io.millrace.error.ErrorCode;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The backoff between the attempts of one operation on a shard. The delay doubles up to a maximum, and ends at once
 * when the shard gets a new leader. Used by one thread at a time.
 */
public final class Retry {
    private static final long FIRST_DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(10);
    private static final long MAX_DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(300);

    private final LeaderTable leaders;
    private final IntSupplier shard;

    /** The leader when the last attempt started. */
    private @Nullable Leader tried;

    private int count;

    Retry(LeaderTable leaders, IntSupplier shard) {
        this.leaders = leaders;
        this.shard = shard;
        this.tried = leaders.leader(shard.getAsInt());
    }

    /** Returns the number of retries so far. */
    public int count() {
        return count;
    }

    /** Returns to the first delay, after an attempt has succeeded. */
    public void reset() {
        count = 0;
    }

    /** Runs the next attempt on an executor, such as an event loop, after the delay. Does not block. */
    public void schedule(ScheduledExecutorService executor, Runnable attempt) {
        CompletableFuture<Boolean> hasNewLeader = watchLeader();
        Runnable next = () -> {
            tried = leaders.leader(shard.getAsInt());
            attempt.run();
        };
        Future<?> timer = executor.schedule(
                () -> {
                    if (hasNewLeader.complete(false)) {
                        next.run();
                    }
                },
                nextDelayNanos(),
                TimeUnit.NANOSECONDS);
        var unused = hasNewLeader.thenAccept(isNew -> {
            if (isNew) {
                timer.cancel(false);
                executor.execute(next);
            }
        });
    }

    /** Blocks for the delay, but for {@code maxNanos} at most. */
    public void await(long maxNanos) {
        CompletableFuture<Boolean> hasNewLeader = watchLeader();
        try {
            hasNewLeader.get(Math.min(maxNanos, nextDelayNanos()), TimeUnit.NANOSECONDS);
        } catch (TimeoutException | ExecutionException e) {
            hasNewLeader.complete(false);
        } catch (InterruptedException e) {
            hasNewLeader.complete(false);
            Thread.currentThread().interrupt();
            throw Faults.unknown(
                    ErrorCode.UNKNOWN_OUTCOME,
                    "shard/" + shard.getAsInt(),
                    "Interrupted while waiting for a leader.",
                    e);
        }
        tried = leaders.leader(shard.getAsInt());
    }

    private long nextDelayNanos() {
        long delay = FIRST_DELAY_NANOS << Math.min(count, Integer.SIZE);
        count = IntMath.saturatedAdd(count, 1);
        return Math.min(delay, MAX_DELAY_NANOS);
    }

    /** Returns a future that completes with true when the shard has a new leader. Completing it ends the watch. */
    private CompletableFuture<Boolean> watchLeader() {
        Leader before = tried;
        CompletableFuture<Boolean> hasNewLeader = new CompletableFuture<>();
        Runnable check = () -> {
            Leader now = leaders.leader(shard.getAsInt());
            if (now != null && now.broker() != LeaderTable.UNKNOWN && !now.equals(before)) {
                hasNewLeader.complete(true);
            }
        };
        leaders.listen(check);
        var unused = hasNewLeader.thenRun(() -> leaders.unlisten(check));
        check.run(); // the leader may have changed during the attempt
        return hasNewLeader;
    }
}
