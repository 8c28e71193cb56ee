package io.millrace.broker.metadata.layout;

import com.google.common.collect.Sets;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * How a topic is tied to shards. The colocation key of a partition is the anchor and a number. Partitions with the same
 * key are a colocation group, which is always in one shard. Immutable.
 *
 * @param anchor the id of a topic, which may have been deleted; null: the key of each partition is its own id
 * @param groups the number of each partition's key; empty without an anchor
 * @param formerShards sources and targets of the topic's reassignments, whose files may still contain its records
 */
public record Affinity(Balance balance, @Nullable UUID anchor, List<Integer> groups, Set<Integer> formerShards) {
    /** Of a topic that was created before formats 3. */
    public static final Affinity UNKNOWN = new Affinity(Balance.UPGRADED, null, List.of(), Set.of());

    /** Of a new topic that is not colocated. */
    public static final Affinity NONE = UNKNOWN.with(Balance.ON);

    public Affinity {
        groups = List.copyOf(groups);
        formerShards = Set.copyOf(formerShards);
    }

    public Affinity with(Balance next) {
        return new Affinity(next, anchor, groups, formerShards);
    }

    public Affinity colocated(UUID nextAnchor, List<Integer> nextGroups) {
        return new Affinity(balance, nextAnchor, nextGroups, formerShards);
    }

    public Affinity withFormerShards(Set<Integer> more) {
        return new Affinity(balance, anchor, groups, Sets.union(formerShards, more));
    }
}
