package io.millrace.broker.coordinator;

import java.util.concurrent.CompletableFuture;

/** The callbacks of a {@link CoordinatorRuntime}. They run on its thread, and must not block. */
public interface Coordinator {
    /**
     * Loads the state of a shard that this broker now leads. If the call throws or the future fails, it is repeated
     * after a pause, for as long as the term lasts.
     */
    default CompletableFuture<?> load(LeaderTerm term) {
        return CompletableFuture.completedFuture(null);
    }

    /**
     * Called when a reassignment has set or lifted a fence in a loaded shard. Drops the state whose {@link Tenure} has
     * ended, and loads what has arrived. It is repeated as {@link #load} is.
     */
    default CompletableFuture<?> reload(LeaderTerm term) {
        return CompletableFuture.completedFuture(null);
    }

    /** Drops the state of a term that has ended. Called once, before the shard's next term is loaded. */
    default void unload(LeaderTerm term) {}

    /** Applies changes of metadata and leaders. Called after loads and unloads; one call may cover several changes. */
    default void refresh() {}
}
