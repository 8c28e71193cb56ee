package io.millrace.broker.placement;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import io.millrace.broker.metadata.image.BrokerEntry;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.ShardEntry;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the brokers that should lead each shard. Brokers with the same setting and metadata agree. Pure.
 *
 * @param racks the value of {@code cluster.leader-racks}
 */
public record LeaderRacks(List<String> racks) {
    /**
     * Returns the brokers of each shard that are in these racks, the most preferred first. A preferred leader in these
     * racks keeps its shard, and each other shard prefers the broker that leads the fewest data shards. A shard without
     * a replica in these racks has only its preferred leader.
     */
    public Map<Integer, List<Integer>> candidates(ClusterImage image) {
        Collection<ShardEntry> shards = new TreeMap<>(image.shards()).values();
        Multiset<Integer> leads = HashMultiset.create();
        shards.stream()
                .filter(shard -> shard.id() != ShardEntry.METADATA_SHARD)
                .forEach(shard -> leads.addAll(preferred(shard)));
        Map<Integer, List<Integer>> candidates = new HashMap<>();
        for (ShardEntry shard : shards) {
            List<Integer> preferred = preferred(shard);
            List<Integer> inRacks = shard.replicas().stream()
                    .filter(broker -> includes(image.brokers().get(broker)))
                    .sorted(Comparator.comparingInt(broker -> preferred.contains(broker) ? -1 : leads.count(broker)))
                    .toList();
            if (!inRacks.isEmpty() && !preferred.contains(inRacks.get(0)) && shard.id() != ShardEntry.METADATA_SHARD) {
                leads.add(inRacks.get(0));
            }
            candidates.put(shard.id(), inRacks.isEmpty() ? preferred : inRacks);
        }
        return candidates;
    }

    private static List<Integer> preferred(ShardEntry shard) {
        return shard.replicas().stream().limit(1).toList();
    }

    public boolean includes(@Nullable BrokerEntry broker) {
        return broker != null && racks.contains(broker.rack());
    }
}
