package io.millrace.broker.placement;

import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.ShardEntry;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Finds new shards that have not become active in time. They contain nothing, and are removed instead of being
 * repaired. A new metadata leader counts from the start. Pure; used by one thread.
 */
public final class CreationTimeouts {
    public static final Duration TIMEOUT = Duration.ofMinutes(5);

    private final Map<Integer, Long> sinceNanos = new TreeMap<>();

    public List<Integer> expired(ClusterImage image, long nowNanos) {
        List<Integer> creating = image.shards().values().stream()
                .filter(shard -> shard.state() == ShardEntry.State.CREATING)
                .map(ShardEntry::id)
                .toList();
        sinceNanos.keySet().retainAll(creating);
        creating.forEach(id -> sinceNanos.putIfAbsent(id, nowNanos));
        return creating.stream()
                .filter(id -> nowNanos - sinceNanos.getOrDefault(id, nowNanos) >= TIMEOUT.toNanos())
                .toList();
    }
}
