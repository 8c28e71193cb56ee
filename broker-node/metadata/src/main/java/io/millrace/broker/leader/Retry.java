package io.millrace.broker.leader;

import com.google.common.math.IntMath;
import io.millrace.broker.cluster.LeaderTable;
import io.millrace.broker.cluster.LeaderTable.Leader;
import io.millrace.error.ErrorCode;
import io.millrace.protocol.Faults;
import io.millrace.time.Backoff;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The backoff between the attempts of one operation on a shard. The delay doubles up to a maximum, and ends at once
 * when the shard gets a new leader. Used by one thread at a time.
 */
public final class Retry {
    private static final Backoff BACKOFF = Backoff.of(Duration.ofMillis(10), Duration.ofMillis(300));

    private final LeaderTable leaders;
    private final IntSupplier shard;
    private final CallClock clock;

    /** The leader when the last attempt started. */
    private @Nullable Leader tried;

    private int count;

    /** @param count the number of retries that the operation has made already */
    public Retry(LeaderTable leaders, IntSupplier shard, CallClock clock, int count) {
        this.leaders = leaders;
        this.shard = shard;
        this.clock = clock;
        this.count = count;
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
        CompletableFuture<Boolean> hasNewLeader = new CompletableFuture<>();
        watchLeader(hasNewLeader);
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
        var _ = hasNewLeader.thenAccept(isNew -> {
            if (isNew) {
                timer.cancel(false);
                executor.execute(next);
            }
        });
    }

    /** Returns a future that completes after the delay, or after {@code maxNanos}, on a thread that must not block. */
    public CompletableFuture<Boolean> delay(long maxNanos) {
        CompletableFuture<Boolean> timer = clock.after(Math.min(maxNanos, nextDelayNanos()));
        watchLeader(timer);
        return timer;
    }

    /** Blocks for the delay, but for {@code maxNanos} at most. */
    public void await(long maxNanos) {
        try {
            clock.await(delay(maxNanos));
        } catch (InterruptedException e) {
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
        count = IntMath.saturatedAdd(count, 1);
        return BACKOFF.nanos(count);
    }

    /** Completes a future with true when the shard has a new leader. Any completion ends the watch. */
    private void watchLeader(CompletableFuture<Boolean> hasNewLeader) {
        Leader before = tried;
        Runnable check = () -> {
            Leader now = leaders.leader(shard.getAsInt());
            if (now != null && now.broker() != LeaderTable.UNKNOWN && !now.equals(before)) {
                hasNewLeader.complete(true);
            }
        };
        leaders.listen(check);
        var _ = hasNewLeader.thenRun(() -> leaders.unlisten(check));
        check.run(); // the leader may have changed during the attempt
    }
}
