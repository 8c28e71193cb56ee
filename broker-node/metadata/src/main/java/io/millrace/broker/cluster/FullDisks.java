package io.millrace.broker.cluster;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Tracks the other brokers that report a full disk. Such a broker repeats its report every second while its disk is
 * full. No report means that the disk has room or that the broker has stopped. Thread safe.
 */
public final class FullDisks {
    private static final long VALID_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final LongSupplier nanos;
    private final Map<Integer, Long> heard = new ConcurrentHashMap<>();

    public FullDisks(LongSupplier nanos) {
        this.nanos = nanos;
    }

    public void heard(int broker) {
        heard.put(broker, nanos.getAsLong());
    }

    /**
     * Returns the replicas' brokers with full disks, if the other brokers are no majority; else an empty list. One full
     * disk of three costs one replica in the end. Two full disks would cost the shard, with all records that can be
     * read from it.
     */
    public List<Integer> blocking(Collection<Integer> replicas) {
        List<Integer> full = among(replicas);
        return 2 * (replicas.size() - full.size()) > replicas.size() ? List.of() : full;
    }

    /** Returns those of some brokers whose disks are full. */
    public List<Integer> among(Collection<Integer> brokers) {
        if (heard.isEmpty()) {
            return List.of();
        }
        long now = nanos.getAsLong();
        heard.values().removeIf(at -> now - at > VALID_NANOS);
        return brokers.stream().filter(heard::containsKey).toList();
    }
}
