package io.millrace.client;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** The producers, consumers, subscriptions and workers of a client that are not closed yet. Thread safe. */
final class OpenResources {
    /** @param stop stops the handlers from taking records, without waiting; null: the resource has no handlers */
    private record Resource(@Nullable Runnable stop, Runnable close) {}

    @GuardedBy("this")
    private final Set<Resource> open = new LinkedHashSet<>();

    @GuardedBy("this")
    private boolean closed;

    /**
     * Keeps a resource until it is closed.
     *
     * @param ended completes when the resource needs no close any more
     * @throws IllegalStateException if the client is closed; the resource is then closed at once
     */
    void add(Runnable close, CompletableFuture<?> ended) {
        add(new Resource(null, close), ended);
    }

    /** As {@link #add(Runnable, CompletableFuture)}, for a subscription or a worker. */
    void addHandlers(Runnable stop, Runnable close, CompletableFuture<?> ended) {
        add(new Resource(stop, close), ended);
    }

    private void add(Resource resource, CompletableFuture<?> ended) {
        if (!put(resource)) {
            resource.close().run();
            throw new IllegalStateException("the client is closed");
        }
        var _ = ended.whenComplete((result, error) -> remove(resource));
    }

    private synchronized boolean put(Resource resource) {
        if (!closed) {
            open.add(resource);
        }
        return !closed;
    }

    private synchronized void remove(Resource resource) {
        open.remove(resource);
    }

    /**
     * Closes all resources, and then throws the first failure. All handlers stop first and together, so that their drain times
     * do not add up, and they can still use their producers. Otherwise the newest resource is closed first.
     */
    void close() {
        List<Resource> all;
        synchronized (this) {
            closed = true;
            all = new ArrayList<>(open);
            open.clear();
        }
        Collections.reverse(all);
        all.sort(Comparator.comparing(each -> each.stop() == null));
        all.stream().map(Resource::stop).filter(Objects::nonNull).forEach(Runnable::run);
        RuntimeException first = null;
        for (Resource each : all) {
            try {
                Waits.despiteInterrupt(each.close());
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
