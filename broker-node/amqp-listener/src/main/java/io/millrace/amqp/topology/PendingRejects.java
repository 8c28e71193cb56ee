package io.millrace.amqp.topology;

import com.google.common.collect.HashMultimap;
import com.google.common.collect.SetMultimap;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/**
 * The rejects of this broker's clients that are not stored yet. A reject has no reply, so a client cannot wait for it
 * before it ends the queue. Thread safe.
 */
final class PendingRejects {
    @GuardedBy("this")
    private final SetMultimap<UUID, CompletableFuture<?>> byQueue = HashMultimap.create();

    /** @param stored completes when the rejects are stored or given up */
    synchronized void add(UUID queue, CompletableFuture<?> stored) {
        byQueue.put(queue, stored);
        var _ = stored.thenRun(() -> remove(queue, stored));
    }

    private synchronized void remove(UUID queue, CompletableFuture<?> stored) {
        byQueue.remove(queue, stored);
    }

    /** Completes after the rejects that a queue has now. Later ones do not delay it. */
    synchronized CompletableFuture<Void> stored(UUID queue) {
        return CompletableFuture.allOf(byQueue.get(queue).toArray(CompletableFuture[]::new));
    }
}
