package io.millrace.amqp.state;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;

/** Counts the publishes and settlements of a channel that are not stored yet, and runs what has to wait for them. */
public final class Outstanding {
    private final Deque<Runnable> waiting = new ArrayDeque<>();
    private long count;

    public void add(int more) {
        count += more;
    }

    public void done(int some) {
        count -= some;
        while (count == 0 && !waiting.isEmpty()) {
            waiting.remove().run();
        }
    }

    /** Runs a task when nothing is outstanding: now, or later. */
    void whenNone(Runnable task) {
        if (count == 0 && waiting.isEmpty()) {
            task.run();
        } else {
            waiting.add(task);
        }
    }

    /** Completes when nothing is outstanding. */
    public CompletableFuture<Void> none() {
        CompletableFuture<Void> none = new CompletableFuture<>();
        whenNone(() -> none.complete(null));
        return none;
    }
}
