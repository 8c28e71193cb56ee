package io.millrace.client;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/** The producers, consumers, subscriptions and workers of a client that are not closed yet. Thread safe. */
final class OpenResources {
    @GuardedBy("this")
    private final Set<Runnable> open = new LinkedHashSet<>();

    @GuardedBy("this")
    private boolean closed;

    /**
     * Keeps a resource until it is closed.
     *
     * @param ended completes when the resource needs no close any more
     * @throws IllegalStateException if the client is closed; the resource is then closed at once
     */
    void add(Runnable close, CompletableFuture<?> ended) {
        if (!put(close)) {
            close.run();
            throw new IllegalStateException("the client is closed");
        }
        var unused = ended.whenComplete((result, error) -> remove(close));
    }

    private synchronized boolean put(Runnable close) {
        if (!closed) {
            open.add(close);
        }
        return !closed;
    }

    private synchronized void remove(Runnable close) {
        open.remove(close);
    }

    /** Closes all resources, the newest first, and then throws the first failure. */
    void close() {
        List<Runnable> all;
        synchronized (this) {
            closed = true;
            all = new ArrayList<>(open);
            open.clear();
        }
        Collections.reverse(all);
        RuntimeException first = null;
        for (Runnable close : all) {
            try {
                Waits.despiteInterrupt(close);
            } catch (RuntimeException e) {
                if (first == null) {
                    first = e;
                } else {
                    first.addSuppressed(e);
                }
            }
        }
        if (first != null) {
            throw first;
        }
    }
}
