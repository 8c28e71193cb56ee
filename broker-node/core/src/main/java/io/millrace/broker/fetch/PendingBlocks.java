package io.millrace.broker.fetch;

import io.millrace.broker.metadata.routing.Partitions.Place;
import io.millrace.error.FaultException;
import io.millrace.replication.PartitionWatch;
import io.millrace.replication.extent.BlockPendingException;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * The parts of a query that wait for an offloaded block. A part with a fault waits for none, since its read returns the
 * fault. Immutable.
 */
final class PendingBlocks {
    static final PendingBlocks NONE = new PendingBlocks(new IdentityHashMap<>());

    private static final long MEMORY_WAIT_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    private final IdentityHashMap<FetchQuery.Part, BlockPendingException> loads;

    private PendingBlocks(IdentityHashMap<FetchQuery.Part, BlockPendingException> loads) {
        this.loads = loads;
    }

    /** Returns false if memory shows that the query waits for no block. Does not block. */
    static boolean arePossible(FetchQuery query, PartChecks checks) {
        return !lacking(
                        query,
                        checks,
                        1,
                        (part, place) -> place.shard().mayNeedBlock(place.id(), part.offset()) ? part : null)
                .isEmpty();
    }

    /** Begins to load the blocks that parts lack. Reads the index. */
    static PendingBlocks request(FetchQuery query, PartChecks checks) {
        return new PendingBlocks(lacking(
                query,
                checks,
                Integer.MAX_VALUE,
                (part, place) -> place.shard().requestBlock(place.id(), part.offset())));
    }

    /**
     * Returns what parts lack, in the order of the read, until the others have enough records to end the wait. The read
     * requests the blocks of later parts if it reaches them.
     */
    private static <T> IdentityHashMap<FetchQuery.Part, T> lacking(
            FetchQuery query, PartChecks checks, int maxParts, BiFunction<FetchQuery.Part, Place, @Nullable T> lack) {

        IdentityHashMap<FetchQuery.Part, T> found = new IdentityHashMap<>();
        List<FetchQuery.Part> parts = query.parts();
        long readyBytes = 0;
        for (int turn = 0; turn < parts.size() && readyBytes < query.minBytes() && found.size() < maxParts; turn++) {
            FetchQuery.Part part = parts.get(turn);
            try {
                Place place = checks.place(part);
                T missing = lack.apply(part, place);
                if (missing == null) {
                    readyBytes += part.backlogBytes(PartChecks.storedStatus(place), query.isolation());
                } else {
                    found.put(part, missing);
                }
            } catch (FaultException e) {
                // The read returns the fault.
            }
        }
        return found;
    }

    boolean isEmpty() {
        return loads.isEmpty();
    }

    /**
     * Returns how long a fetch waits for these blocks. A client that requests its partitions in turn gets an early response
     * if memory is lacking, because it frees that memory only by reading its other partitions.
     */
    long waitNanos(boolean hasOtherPartitions) {
        return hasOtherPartitions && loads.values().stream().allMatch(BlockPendingException::waitsForMemory)
                ? MEMORY_WAIT_NANOS
                : BlockPendingException.RETRY_NANOS;
    }

    boolean has(FetchQuery.Part part) {
        return !loads.isEmpty() && loads.containsKey(part);
    }

    /** Calls {@code onEnd} when the first load has ended, unless the watch was closed before. */
    PartitionWatch watch(Runnable onEnd) {
        CompletableFuture<Void> closed = new CompletableFuture<>();
        List<CompletableFuture<?>> ends = new ArrayList<>();
        loads.values().forEach(load -> ends.add(load.attempt()));
        ends.add(closed); // its completion removes the callback from the loads
        var _ = CompletableFuture.anyOf(ends.toArray(CompletableFuture<?>[]::new))
                .thenRun(() -> {
                    if (!closed.isDone()) {
                        onEnd.run();
                    }
                });
        return () -> closed.complete(null);
    }
}
