package io.millrace.schemas.registry;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.millrace.broker.leader.CallScope;
import io.millrace.broker.metadata.routing.Waiting;
import io.millrace.broker.name.Namespace;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.protocol.Faults;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;

/**
 * Updates the cached views on demand. A namespace has one read at a time. Requests that arrive during it share the next
 * one, because the current one may miss a write that preceded them. Thread safe.
 */
final class RegistryViews {
    /** The use of an older view starts a read, so that deletions at other brokers take effect. */
    private static final long REFRESH_NANOS = TimeUnit.SECONDS.toNanos(5);

    final LongAdder failures = new LongAdder();

    private final RegistryReader reader;
    private final RegistryCache cache;
    private final Executor executor;
    private final Set<Namespace> reading = ConcurrentHashMap.newKeySet();

    @GuardedBy("this")
    private final Map<Namespace, CompletableFuture<RegistryView>> waiting = new HashMap<>();

    RegistryViews(RegistryReader reader, RegistryCache cache, Executor executor) {
        this.reader = reader;
        this.cache = cache;
        this.executor = executor;
    }

    /** Returns a view that may be old or empty. Does not block. */
    RegistryView cached(Namespace namespace) {
        RegistryView view = cache.view(namespace);
        if (!view.isOf(reader.topic(namespace))) {
            return RegistryView.NO_TOPIC;
        }
        if (reader.router().clock().getAsLong() - view.readNanos() > REFRESH_NANOS && !reading.contains(namespace)) {
            var _ = nextRead(namespace);
        }
        return view;
    }

    /** Returns a view with all acknowledged writes, or fails with SHARD_UNAVAILABLE. Does not block. */
    CompletableFuture<RegistryView> current(Namespace namespace, CallScope scope) {
        return scope.resumeByDeadline(nextRead(namespace), RegistryReader.RESOURCE)
                .exceptionally(failure -> {
                    Fault fault = Waiting.faultOf(failure, RegistryReader.RESOURCE);
                    boolean isTimeout =
                            fault.code() == ErrorCode.DEADLINE_EXCEEDED || fault.code() == ErrorCode.UNKNOWN_OUTCOME;
                    throw Faults.unavailable(
                            RegistryReader.RESOURCE,
                            "The schema registry cannot read the topic _schemas. "
                                    + (isTimeout ? "Its leader did not respond in time. Try again." : fault.message()));
                });
    }

    RegistryView awaitCurrent(Namespace namespace, long deadlineNanos) {
        return reader.router().await(deadlineNanos, scope -> current(namespace, scope));
    }

    private synchronized CompletableFuture<RegistryView> nextRead(Namespace namespace) {
        CompletableFuture<RegistryView> next = waiting.computeIfAbsent(namespace, any -> new CompletableFuture<>());
        if (reading.add(namespace)) {
            try {
                executor.execute(() -> read(namespace));
            } catch (RejectedExecutionException e) {
                reading.remove(namespace);
                begin(namespace)
                        .completeExceptionally(Faults.failed(ErrorCode.STOPPING, "", "The broker is stopping.", e));
            }
        }
        return next;
    }

    private synchronized CompletableFuture<RegistryView> begin(Namespace namespace) {
        return Objects.requireNonNull(waiting.remove(namespace));
    }

    private void read(Namespace namespace) {
        CompletableFuture<RegistryView> result = begin(namespace);
        try {
            RegistryView view = reader.catchUp(namespace, cache.view(namespace));
            cache.put(namespace, view);
            result.complete(view);
        } catch (RuntimeException e) {
            failures.increment();
            result.completeExceptionally(e);
        } finally {
            end(namespace);
        }
    }

    private synchronized void end(Namespace namespace) {
        reading.remove(namespace);
        if (waiting.containsKey(namespace)) {
            var _ = nextRead(namespace);
        }
    }
}
