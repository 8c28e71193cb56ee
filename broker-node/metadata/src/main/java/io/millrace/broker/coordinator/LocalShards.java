package io.millrace.broker.coordinator;

import io.millrace.replication.shard.Shard;
import io.millrace.replication.state.PartitionId;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.function.Supplier;

/** The data shards that are open on this broker. Passes changes to all coordinator runtimes. Thread safe. */
public final class LocalShards {
    private final Supplier<List<Shard>> open;
    private final List<Runnable> listeners = new CopyOnWriteArrayList<>();
    private final List<IntConsumer> fenceListeners = new CopyOnWriteArrayList<>();
    private final List<Consumer<PartitionId>> erasureListeners = new CopyOnWriteArrayList<>();

    /** @param open must not block */
    public LocalShards(Supplier<List<Shard>> open) {
        this.open = open;
    }

    /** Reports a change of the metadata, or of a shard's leader. Does not block. */
    public void changed() {
        listeners.forEach(Runnable::run);
    }

    /** Reports that a reassignment has set or lifted a fence in a shard. Does not block. */
    public void fencesChanged(int shard) {
        fenceListeners.forEach(listener -> listener.accept(shard));
    }

    /** Reports that records of a partition are about to be erased. Returns when all listeners have. */
    public void erasing(PartitionId partition) {
        erasureListeners.forEach(listener -> listener.accept(partition));
    }

    /** @param listener must discard the partition's records that it holds and has not passed to the shard */
    public void beforeErasure(Consumer<PartitionId> listener) {
        erasureListeners.add(listener);
    }

    List<Shard> open() {
        return open.get();
    }

    void listen(Runnable listener, IntConsumer fenceListener) {
        fenceListeners.add(fenceListener);
        listeners.add(listener);
    }
}
