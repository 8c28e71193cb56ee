package io.millrace.broker.produce;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.ArrayDeque;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the appends of one connection in order while some of them are validated on other threads. An append begins
 * when the one before it was passed to its shard or refused. So a connection occupies at most one validation thread.
 * Thread safe.
 *
 * <p>The connection bounds the queue: it reads its next request only {@link #whenIdle}.
 */
public final class AppendOrder {
    private static final CompletableFuture<?> DONE = CompletableFuture.completedFuture(true);

    private final Object lock = new Object();

    @GuardedBy("lock")
    private final ArrayDeque<Supplier<CompletableFuture<?>>> waiting = new ArrayDeque<>();

    @GuardedBy("lock")
    private boolean isBusy;

    /**
     * Runs an action once all earlier appends were passed to their shards or refused. It runs on this thread if none
     * is waiting, and otherwise on a validation thread. It must not block.
     */
    public void whenIdle(Runnable action) {
        add(() -> {
            action.run();
            return DONE;
        });
    }

    /** @param step the next step begins when its future completes */
    void add(Supplier<CompletableFuture<?>> step) {
        synchronized (lock) {
            waiting.add(step);
            if (isBusy) {
                return;
            }
            isBusy = true;
        }
        drain();
    }

    private void drain() {
        for (Supplier<CompletableFuture<?>> step = next(); step != null; step = next()) {
            CompletableFuture<?> running;
            try {
                running = step.get();
            } catch (RuntimeException e) {
                drain(); // the later steps must not wait forever
                throw e;
            }
            if (!running.isDone()) {
                var _ = running.whenComplete((result, failure) -> drain());
                return;
            }
        }
    }

    private @Nullable Supplier<CompletableFuture<?>> next() {
        synchronized (lock) {
            Supplier<CompletableFuture<?>> step = waiting.poll();
            isBusy = step != null;
            return step;
        }
    }
}
