package io.millrace.broker.lifecycle;

import io.millrace.replication.Leadership;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.IntConsumer;

/**
 * Notifies the parts of a broker of changes of leadership and metadata, and of dead messages, in the order in which the
 * parts registered. Parts register one after another while the broker starts. A part is not notified of earlier changes.
 * Thread safe; listeners run on the thread that reports the change.
 */
public final class Changes {
    private final List<LeadershipListener> ofLeadership = new CopyOnWriteArrayList<>();
    private final List<Runnable> ofMetadata = new CopyOnWriteArrayList<>();
    private final List<Consumer<UUID>> ofDeaths = new CopyOnWriteArrayList<>();
    private final List<IntConsumer> ofFences = new CopyOnWriteArrayList<>();

    /** Must not block. */
    public interface LeadershipListener {
        void changed(int shard, Leadership leadership);
    }

    public void onLeadership(LeadershipListener listener) {
        ofLeadership.add(listener);
    }

    public void onMetadata(Runnable listener) {
        ofMetadata.add(listener);
    }

    /** @param listener gets the id of a topic whose queues have new dead messages; must not block */
    public void onDeath(Consumer<UUID> listener) {
        ofDeaths.add(listener);
    }

    /** @param listener gets a shard in which a reassignment has set or lifted a fence; must not block */
    public void onFences(IntConsumer listener) {
        ofFences.add(listener);
    }

    public void fencesChanged(int shard) {
        ofFences.forEach(listener -> listener.accept(shard));
    }

    public void messagesDied(UUID topic) {
        ofDeaths.forEach(listener -> listener.accept(topic));
    }

    public void leadershipChanged(int shard, Leadership leadership) {
        ofLeadership.forEach(listener -> listener.changed(shard, leadership));
    }

    public void metadataAdvanced() {
        ofMetadata.forEach(Runnable::run);
    }
}
