package io.millrace.broker.queue.admin;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/**
 * Limits the pages of dead messages that all queues have on their way to other queues. One page is read at a time, and
 * only while the others are below a size. Thread safe.
 */
public final class PageTurns {
    private final long maxBytes;
    private final Executor executor;

    @GuardedBy("this")
    private final Deque<Consumer<Turn>> waiting = new ArrayDeque<>();

    @GuardedBy("this")
    private long heldBytes;

    @GuardedBy("this")
    private boolean isReading;

    public PageTurns(long maxBytes, Executor executor) {
        this.maxBytes = maxBytes;
        this.executor = executor;
    }

    /** The right to read one page and to keep it. Its steps are called one after the other. */
    public final class Turn implements AutoCloseable {
        private boolean isLoaded;
        private long bytes;

        /** Ends the read. */
        public void loaded(long pageBytes) {
            isLoaded = true;
            bytes = pageBytes;
            change(true, pageBytes);
        }

        /** Ends the turn. Called once. */
        @Override
        public void close() {
            change(!isLoaded, -bytes);
        }
    }

    /** Runs a task on the executor when it is its turn. */
    public void await(Consumer<Turn> task) {
        synchronized (this) {
            waiting.add(task);
        }
        change(false, 0);
    }

    private void change(boolean endsRead, long bytes) {
        Consumer<Turn> next;
        synchronized (this) {
            heldBytes += bytes;
            isReading &= !endsRead;
            if (isReading || heldBytes >= maxBytes || waiting.isEmpty()) {
                return;
            }
            isReading = true;
            next = waiting.remove();
        }
        executor.execute(() -> next.accept(new Turn()));
    }
}
