package io.millrace.broker.rpc.fetch;

import io.millrace.error.FaultException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Function;
import java.util.function.IntSupplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Finds the partitions that are added to the topic of a subscription. Finding their start can block, so it runs on another
 * thread while the other partitions are read. Used by one thread at a time.
 */
final class AddedPartitions {
    private final IntSupplier count;
    private final Function<List<Integer>, List<SubscribedPartition>> start;
    private final Executor blocking;
    private @Nullable CompletableFuture<List<SubscribedPartition>> starting;

    /** @param count returns the number of partitions that can be read now */
    AddedPartitions(IntSupplier count, Function<List<Integer>, List<SubscribedPartition>> start, Executor blocking) {
        this.count = count;
        this.start = start;
        this.blocking = blocking;
    }

    /** Returns an instance for a subscription whose partitions are fixed. */
    static AddedPartitions none() {
        return new AddedPartitions(() -> 0, numbers -> List.of(), Runnable::run);
    }

    /** Begins to start the partitions from this number on, if there are any. */
    void look(int known) {
        int present = count.getAsInt();
        if (starting != null || present <= known) {
            return;
        }
        try {
            starting = CompletableFuture.supplyAsync(
                    () -> start.apply(IntStream.range(known, present).boxed().toList()), blocking);
        } catch (RejectedExecutionException e) {
            // The next call tries again.
        }
    }

    boolean isStarting() {
        return starting != null;
    }

    /** Returns the partitions that have started. Throws a fault that a later {@link #look} would meet again. */
    List<SubscribedPartition> take() {
        CompletableFuture<List<SubscribedPartition>> done = starting;
        if (done == null || !done.isDone()) {
            return List.of();
        }
        starting = null;
        try {
            return done.join();
        } catch (CompletionException e) {
            if (e.getCause() instanceof FaultException failure && FetchSubscription.isTemporary(failure.fault())) {
                return List.of();
            }
            throw e.getCause() instanceof RuntimeException cause ? cause : e;
        }
    }
}
