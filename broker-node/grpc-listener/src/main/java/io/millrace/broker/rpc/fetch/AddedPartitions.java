package io.millrace.broker.rpc.fetch;

import io.millrace.error.FaultException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Function;
import java.util.function.IntSupplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Finds the partitions that are added to the topic of a subscription. The other partitions are read while their start
 * is being found. Used by one thread at a time.
 */
final class AddedPartitions {
    private final IntSupplier count;
    private final Function<List<Integer>, CompletableFuture<List<SubscribedPartition>>> start;
    private @Nullable CompletableFuture<List<SubscribedPartition>> starting;

    /** @param count returns the number of partitions that can be read now */
    AddedPartitions(IntSupplier count, Function<List<Integer>, CompletableFuture<List<SubscribedPartition>>> start) {
        this.count = count;
        this.start = start;
    }

    /** Returns an instance for a subscription whose partitions are fixed. */
    static AddedPartitions none() {
        return new AddedPartitions(() -> 0, numbers -> CompletableFuture.completedFuture(List.of()));
    }

    /** Begins to start the partitions from this number on, if there are any. */
    void look(int known) {
        int present = count.getAsInt();
        if (starting == null && present > known) {
            starting = start.apply(IntStream.range(known, present).boxed().toList());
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
