package io.millrace.mirror.control;

import com.google.common.collect.HashBasedTable;
import com.google.common.collect.ImmutableTable;
import com.google.common.collect.Table;
import com.google.protobuf.ByteString;
import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.internal.v1.MirrorGroup;
import io.millrace.internal.v1.MirrorPartitionOffsets;
import io.millrace.internal.v1.MirrorPartitionOffsets.Offset;
import io.millrace.internal.v1.MirrorPartitionOffsets.Origin;
import io.millrace.replication.state.PartitionId;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.stream.IntStream;

/**
 * The groups of this cluster that a link matches, with their offsets in its topics. Immutable.
 *
 * @param partitions those whose leaders have responded
 * @param uncertain the topics with offsets of groups whose home shard may not have responded
 */
record TargetGroups(
        Map<String, Entry> groups,
        Map<PartitionId, MirrorPartitionOffsets> partitions,
        Set<UUID> uncertain,
        Coverage coverage) {
    static final TargetGroups NONE = new TargetGroups(Map.of(), Map.of(), Set.of(), Coverage.COMPLETE);

    enum Coverage {
        COMPLETE,
        /** The leader of a shard has not responded. */
        PARTIAL
    }

    /** @param offsets by topic id and partition number */
    record Entry(MirrorGroup group, ImmutableTable<UUID, Integer, Offset> offsets) {
        static final Entry ABSENT = new Entry(MirrorGroup.getDefaultInstance(), ImmutableTable.of());

        /** Whether the group's consumers have moved to this cluster, or have tried it. */
        boolean isInUse() {
            return group.getHasMembers() || offsets.values().stream().anyMatch(one -> one.getOrigin() != Origin.COPIED);
        }

        boolean hasCopies() {
            return offsets.values().stream().anyMatch(one -> one.getOrigin() == Origin.COPIED);
        }
    }

    /** Assigns offsets to their groups. */
    static TargetGroups of(List<MirrorGroup> groups, List<MirrorPartitionOffsets> partitions, Coverage coverage) {
        Map<ByteString, String> names = new HashMap<>();
        Map<String, Table<UUID, Integer, Offset>> offsets = new HashMap<>();
        for (MirrorGroup group : groups) {
            names.put(group.getId(), group.getName());
            offsets.put(group.getName(), HashBasedTable.create());
        }
        Map<PartitionId, MirrorPartitionOffsets> known = new HashMap<>();
        Set<UUID> uncertain = new HashSet<>();
        for (MirrorPartitionOffsets partition : partitions) {
            PartitionId id = new PartitionId(IdBytes.id(partition.getTopicId()), partition.getPartition());
            known.put(id, partition.toBuilder().clearOffsets().build());
            for (Offset offset : partition.getOffsetsList()) {
                var ofGroup =
                        offsets.get(offset.hasShareGroup() ? offset.getShareGroup() : names.get(offset.getGroupId()));
                if (ofGroup != null) {
                    ofGroup.put(id.topic(), id.number(), offset);
                } else if (coverage != Coverage.COMPLETE) {
                    uncertain.add(id.topic());
                }
            }
        }
        Map<String, Entry> entries = new HashMap<>();
        groups.forEach(group -> entries.put(
                group.getName(),
                new Entry(group, ImmutableTable.copyOf(Objects.requireNonNull(offsets.get(group.getName()))))));
        return new TargetGroups(
                Collections.unmodifiableMap(entries),
                Collections.unmodifiableMap(known),
                Set.copyOf(uncertain),
                coverage);
    }

    Entry get(String name) {
        return groups.getOrDefault(name, Entry.ABSENT);
    }

    boolean isReachable(PartitionId partition) {
        return partitions.containsKey(partition);
    }

    /** Whether offsets in a topic may be missing because a leader has not responded. */
    boolean lacks(Topic topic) {
        return coverage == Coverage.PARTIAL
                && (uncertain.contains(topic.id())
                        || !IntStream.range(0, topic.partitions().size())
                                .allMatch(number -> isReachable(new PartitionId(topic.id(), number))));
    }
}
