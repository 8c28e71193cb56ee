package io.millrace.broker.ops;

import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;

/** Counts bytes by the ID of their topic. Thread safe. */
public final class TopicBytes {
    private final Map<UUID, AtomicLong> counts = new ConcurrentHashMap<>();

    public void add(UUID topic, long bytes) {
        AtomicLong count = counts.get(topic); // Unlike computeIfAbsent, this never takes a lock.
        (count != null ? count : counts.computeIfAbsent(topic, any -> new AtomicLong())).addAndGet(bytes);
    }

    /** Returns the counts of the topics that exist, and forgets the others. */
    public Map<UUID, Long> totals(Predicate<UUID> exists) {
        counts.keySet().removeIf(exists.negate());
        Map<UUID, Long> totals = new HashMap<>();
        counts.forEach((topic, count) -> totals.put(topic, count.get()));
        return totals;
    }
}
