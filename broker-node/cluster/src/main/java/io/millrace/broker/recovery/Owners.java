package io.millrace.broker.recovery;

import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.ShardEntry;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.image.TopicSet;
import io.millrace.broker.metadata.layout.Layout;
import io.millrace.internal.v1.SurvivingReplica;
import io.millrace.internal.v1.SurvivingReplica.Copy;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.recovery.ShardContents;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Makes recovered metadata name the shards that have the newest state of each partition and slot. The surviving replicas
 * end at different moments, so a shard may have taken part in reassignments that the metadata lacks, or the reverse. Pure.
 *
 * @param shards the newest replica of each data shard that was not removed
 */
record Owners(SortedMap<Integer, SurvivingReplica> shards) {
    /** Each move raises the epoch base. */
    private static final Comparator<Held> BY_AGE = Comparator.<Held>comparingInt(
                    one -> one.copy().getEpochBase())
            .thenComparing(one -> one.copy().getState() == Copy.State.SERVING)
            .thenComparingLong(one -> one.copy().getLogEnd());

    private record Held(SurvivingReplica shard, Copy copy) {
        /** Returns whether this copy is still fenced for a reassignment that has ended in favor of the other one. */
        boolean hasLostTo(Held other) {
            long ended = other.shard.getReassignment() - (other.shard.getReassignmentEnded() ? 0 : 1);
            return copy.getState() == Copy.State.FENCED
                    && other.copy.getState() == Copy.State.SERVING
                    && ended >= shard.getReassignment();
        }
    }

    ClusterImage adoptedBy(ClusterImage image) {
        Map<PartitionId, List<Held>> copies = new HashMap<>();
        for (SurvivingReplica shard : shards.values()) {
            for (Copy copy : shard.getPartitionsList()) {
                if (copy.getState() != Copy.State.INCOMPLETE) {
                    copies.computeIfAbsent(ShardContents.id(copy), any -> new ArrayList<>())
                            .add(new Held(shard, copy));
                }
            }
        }
        TopicSet topics = image.topics();
        Layout layout = image.layout();
        for (Topic topic : image.topics().all()) {
            List<Topic.Partition> partitions = new ArrayList<>(topic.partitions());
            for (int number = 0; number < partitions.size(); number++) {
                Topic.Partition known = partitions.get(number);
                Held newest = newest(copies.getOrDefault(new PartitionId(topic.id(), number), List.of()));
                if (newest != null
                        && (newest.shard().getShard() != known.shard()
                                || newest.copy().getEpochBase() > known.epochBase())) {
                    int base = Math.max(known.epochBase(), newest.copy().getEpochBase());
                    partitions.set(
                            number,
                            new Topic.Partition(
                                    known.keys(),
                                    known.parents(),
                                    List.of(new Topic.Link(newest.shard().getShard(), 0, base))));
                    layout = layout.withEpochFloor(base);
                }
            }
            if (!partitions.equals(topic.partitions())) {
                topics = topics.with(topic.withPartitions(partitions));
            }
        }
        return withShards(
                image.next().topics(topics).slots(slots(image)).layout(layout).build());
    }

    private static @Nullable Held newest(List<Held> copies) {
        return copies.stream()
                .filter(one -> copies.stream().noneMatch(one::hasLostTo))
                .max(BY_AGE)
                .orElse(null);
    }

    /** A slot goes to a shard that has rows of it: preferably one that serves it, and then the one that the metadata names. */
    private List<Integer> slots(ClusterImage image) {
        List<Integer> owners = new ArrayList<>(image.slots());
        int[] ranks = new int[owners.size()];
        shards.forEach((id, shard) -> {
            Set<Integer> fenced = Set.copyOf(shard.getFencedSlotsList());
            for (int slot : shard.getUsedSlotsList()) {
                int rank = 1
                        + (fenced.contains(slot) ? 0 : 2)
                        + (image.slots().get(slot).equals(id) ? 1 : 0);
                if (rank > ranks[slot]) {
                    ranks[slot] = rank;
                    owners.set(slot, id);
                }
            }
        });
        return List.copyOf(owners);
    }

    /** A shard that the metadata lacks counts as removed, and its files are deleted. So one with any content is added. */
    private ClusterImage withShards(ClusterImage image) {
        SortedMap<Integer, ShardEntry> entries = new TreeMap<>(image.shards());
        Layout layout = image.layout();
        for (SurvivingReplica shard : shards.values()) {
            int id = shard.getShard();
            ShardEntry known = entries.get(id);
            if (known == null) {
                layout = layout.withNextShard(id + 1);
            }
            boolean isUsed = shard.getPartitionsCount() > 0 || shard.getUsedSlotsCount() > 0;
            if (isUsed && !image.servingShards().contains(id)) {
                List<Integer> replicas = known != null
                        ? known.replicas()
                        : Objects.requireNonNull(entries.get(ShardEntry.METADATA_SHARD))
                                .replicas();
                entries.put(id, new ShardEntry(id, ShardEntry.Kind.DATA, replicas));
            }
        }
        return image.next().shards(entries).layout(layout).build();
    }
}
