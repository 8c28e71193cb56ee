package io.millrace.broker.metadata.replica;

import com.google.common.base.Throwables;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.millrace.broker.access.Caller;
import io.millrace.common.Futures;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;

/**
 * Assigns producer ids, each of them only once for ever. It takes blocks of ids from the metadata shard. The unused ids
 * of a block are lost when the broker stops. Thread safe.
 */
public final class ProducerIds {
    private static final int BLOCK = 1_000;

    private final MetadataShard metadata;
    private final Object lock = new Object();

    @GuardedBy("lock")
    private long next;

    @GuardedBy("lock")
    private long end;

    /** This future is incomplete while a block is being taken. */
    @GuardedBy("lock")
    private CompletableFuture<Boolean> refill = CompletableFuture.completedFuture(true);

    public ProducerIds(MetadataShard metadata) {
        this.metadata = metadata;
    }

    /** Returns a new id, and blocks while a new block is taken. Faults as {@link MetadataShard}. */
    public long next(Caller caller) {
        try {
            return nextAsync(Runnable::run).join();
        } catch (CompletionException e) {
            Throwables.throwIfUnchecked(Futures.unwrap(e));
            throw e;
        }
    }

    /** As {@link #next}, without blocking. All callers that need a new block share one task on the executor. */
    public CompletableFuture<Long> nextAsync(Executor executor) {
        CompletableFuture<Boolean> own = new CompletableFuture<>();
        synchronized (lock) {
            if (next < end && next >= metadata.image().producerIdFloor()) {
                return CompletableFuture.completedFuture(next++);
            }
            if (!refill.isDone()) {
                return refill.thenComposeAsync(done -> nextAsync(executor), executor);
            }
            refill = own;
        }
        return CompletableFuture.completedFuture(BLOCK)
                .thenApplyAsync(this::takeBlock, executor)
                .whenComplete((id, failure) -> {
                    if (failure == null) {
                        own.complete(true);
                    } else {
                        own.completeExceptionally(failure);
                    }
                });
    }

    /** Returns the first id of the new block. */
    private long takeBlock(int size) {
        long first = metadata.takeProducerIds(size);
        synchronized (lock) {
            next = first + 1;
            end = first + size;
        }
        return first;
    }
}
