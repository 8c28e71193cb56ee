package io.millrace.replication.apply;

import io.millrace.replication.PartitionWatch;
import io.millrace.replication.state.PartitionId;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The watches of clients that wait for partitions to grow. Any thread may add and close watches; the apply thread
 * notifies them. A watch is never refused, because its client could then only poll. It is a small part of a request,
 * fetch session or queue, whose memory is limited.
 */
public final class Watchers {
    private static final Logger log = LoggerFactory.getLogger(Watchers.class);

    private final AtomicInteger count = new AtomicInteger();
    private final Map<PartitionId, Set<Watcher>> watchers = new ConcurrentHashMap<>();

    public PartitionWatch add(PartitionId id, Runnable onAdvance) {
        count.incrementAndGet();
        Watcher watcher = new Watcher(id, onAdvance);
        watchers.compute(id, (key, set) -> {
            Set<Watcher> all = set == null ? ConcurrentHashMap.newKeySet() : set;
            all.add(watcher);
            return all;
        });
        return watcher;
    }

    void tell(PartitionId id) {
        Set<Watcher> all = watchers.get(id);
        if (all != null) {
            all.forEach(Watcher::tell);
        }
    }

    public void tellAll() {
        watchers.keySet().forEach(this::tell);
    }

    public int size() {
        return count.get();
    }

    /** Compared by identity: one client may watch a partition twice. */
    private final class Watcher implements PartitionWatch {
        private final PartitionId id;
        private final Runnable onAdvance;
        private final AtomicBoolean closed = new AtomicBoolean();

        Watcher(PartitionId id, Runnable onAdvance) {
            this.id = id;
            this.onAdvance = onAdvance;
        }

        /** Calls the callback. One that throws must not stop the shard. */
        void tell() {
            try {
                onAdvance.run();
            } catch (RuntimeException e) {
                log.error("Failed to notify a watcher of partition {}", id, e);
            }
        }

        @Override
        public void close() {
            if (closed.compareAndSet(false, true)) {
                watchers.computeIfPresent(id, (key, set) -> {
                    set.remove(this);
                    return set.isEmpty() ? null : set;
                });
                count.decrementAndGet();
            }
        }
    }
}
