package io.millrace.broker.placement;

import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.ShardEntry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Finds new shards that have not become active in time, or whose founder was drained. They contain nothing, and are removed instead of being
 * repaired. A new metadata leader counts from the start. Pure; used by one thread.
 */
public final class CreationTimeouts {
    public static final Duration TIMEOUT = Duration.ofMinutes(5);

    private final Map<Integer, Long> sinceNanos = new TreeMap<>();

    public List<Integer> expired(ClusterImage image, long nowNanos) {
        List<Integer> expired = new ArrayList<>();
        sinceNanos.keySet().retainAll(image.shards().keySet());
        for (ShardEntry shard : image.shards().values()) {
            ShardEntry.Founder founder = shard.founder(); // only a shard that is being created has one
            if (founder != null
                    && (nowNanos - sinceNanos.computeIfAbsent(shard.id(), id -> nowNanos) >= TIMEOUT.toNanos()
                            || !shard.replicas().contains(founder.broker()))) {
                expired.add(shard.id());
            }
        }
        return expired;
    }
}
