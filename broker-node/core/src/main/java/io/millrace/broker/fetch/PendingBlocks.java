package io.millrace.broker.fetch;

import io.millrace.broker.metadata.routing.Partitions.Place;
import io.millrace.error.FaultException;
import io.millrace.replication.PartitionWatch;
import io.millrace.replication.extent.BlockPendingException;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * The parts of a query that wait for an offloaded block. A part with a fault waits for none, since its read returns the
 * fault. Immutable.
 */
final class PendingBlocks {
    static final PendingBlocks NONE = new PendingBlocks(new IdentityHashMap<>());

    private final IdentityHashMap<FetchQuery.Part, CompletableFuture<?>> loads;

    private PendingBlocks(IdentityHashMap<FetchQuery.Part, CompletableFuture<?>> loads) {
        this.loads = loads;
    }

    /** Returns false if memory shows that no part needs a block. Does not block. */
    static boolean arePossible(FetchQuery query, Function<FetchQuery.Part, Place> places) {
        for (FetchQuery.Part part : query.parts()) {
            try {
                Place place = places.apply(part);
                if (place.shard().mayNeedBlock(place.id(), part.offset())) {
                    return true;
                }
            } catch (FaultException e) {
                // The read returns the fault.
            }
        }
        return false;
    }

    /** Begins to load the blocks that parts lack. Reads the index. */
    static PendingBlocks request(FetchQuery query, Function<FetchQuery.Part, Place> places) {
        IdentityHashMap<FetchQuery.Part, CompletableFuture<?>> loads = new IdentityHashMap<>();
        for (FetchQuery.Part part : query.parts()) {
            try {
                Place place = places.apply(part);
                BlockPendingException pending = place.shard().requestBlock(place.id(), part.offset());
                if (pending != null) {
                    loads.put(part, pending.attempt());
                }
            } catch (FaultException e) {
                // The read returns the fault.
            }
        }
        return new PendingBlocks(loads);
    }

    boolean isEmpty() {
        return loads.isEmpty();
    }

    boolean has(FetchQuery.Part part) {
        return !loads.isEmpty() && loads.containsKey(part);
    }

    /** Calls {@code onEnd} when the first load has ended, unless the watch was closed before. */
    PartitionWatch watch(Runnable onEnd) {
        CompletableFuture<Void> closed = new CompletableFuture<>();
        List<CompletableFuture<?>> ends = new ArrayList<>(loads.values());
        ends.add(closed); // its completion removes the callback from the loads
        var unused = CompletableFuture.anyOf(ends.toArray(CompletableFuture<?>[]::new))
                .thenRun(() -> {
                    if (!closed.isDone()) {
                        onEnd.run();
                    }
                });
        return () -> closed.complete(null);
    }
}
