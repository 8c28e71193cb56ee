package io.millrace.mirror.control;

import io.millrace.broker.metadata.image.Topic;
import io.millrace.internal.v1.MirrorPartitionOffsets.Offset;
import io.millrace.internal.v1.MirrorPartitionOffsets.Origin;
import io.millrace.mirror.source.MirrorSource.Committed;
import io.millrace.replication.state.PartitionId;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Where each group was at the source when it began to consume a partition here. The offset of a group that has moved stays
 * there. If it changes, the group consumes at both sides, as in a trial run. Neither side stores this, so it is known only
 * to a leader of the metadata that has watched the group. Immutable.
 */
record Departures(Map<Key, Mark> marks) {
    static final Departures NONE = new Departures(Map.of());

    private static final long NO_OFFSET = -1;

    record Key(String group, PartitionId partition) {}

    enum Kind {
        /** The group has not consumed here, or has the same offset at both sides. The mark follows the source. */
        FOLLOWING,
        /** The source's offset was the same before and after the group's first commit here. */
        WATCHED,
        /** The source's offset may have changed between the group's first commit here and the mark. */
        UNWATCHED
    }

    record Mark(Kind kind, long sourceOffset) {}

    @Nullable
    Mark get(String group, PartitionId partition) {
        return marks.get(new Key(group, partition));
    }

    /** Returns the marks after both sides were read, the source last. A mark stays while a side cannot be read. */
    Departures after(LinkPlan plan, Map<String, SourceGroup> source, TargetGroups target) {
        Map<Key, Mark> next = new HashMap<>();
        marks.forEach((key, mark) -> {
            SourceGroup there = source.get(key.group());
            if (there != null
                    && plan.image().topic(key.partition().topic()) != null
                    && (mark.kind() != Kind.FOLLOWING || there.offsets() == null || !isRead(target, key))) {
                next.put(key, mark);
            }
        });
        source.forEach((name, there) -> {
            TargetGroups.Entry here = target.get(name);
            if (there.offsets() == null) {
                return;
            }
            there.offsets().rowMap().forEach((sourceName, offsets) -> {
                Topic mirror = plan.mirrorOf(sourceName);
                if (mirror != null) {
                    offsets.forEach((number, theirs) -> {
                        Key key = new Key(name, new PartitionId(mirror.id(), number));
                        if (isRead(target, key)) {
                            next.put(
                                    key,
                                    mark(marks.get(key), theirs, here.offsets().get(mirror.id(), number)));
                        }
                    });
                }
            });
            // The source has no offset for the remaining partitions, or omits it while a topic is hidden.
            here.offsets()
                    .rowMap()
                    .forEach((topic, offsets) -> offsets.forEach((number, ours) -> {
                        Key key = new Key(name, new PartitionId(topic, number));
                        Mark before = marks.get(key);
                        if (ours.getOrigin() == Origin.CONSUMED) {
                            next.putIfAbsent(
                                    key, new Mark(Kind.WATCHED, before == null ? NO_OFFSET : before.sourceOffset()));
                        }
                    }));
        });
        return new Departures(Collections.unmodifiableMap(next));
    }

    /** Whether a missing offset here means that the group has none. */
    private static boolean isRead(TargetGroups target, Key key) {
        return target.partitions().containsKey(key.partition())
                && !target.uncertain().contains(key.partition().topic());
    }

    private static Mark mark(@Nullable Mark before, Committed theirs, @Nullable Offset ours) {
        if (ours == null || ours.getOrigin() != Origin.CONSUMED || ours.getOffset() == theirs.offset()) {
            return new Mark(Kind.FOLLOWING, theirs.offset());
        }
        if (before != null && before.kind() != Kind.FOLLOWING) {
            return before;
        }
        boolean isUnchanged = before != null && before.sourceOffset() == theirs.offset();
        return new Mark(isUnchanged ? Kind.WATCHED : Kind.UNWATCHED, theirs.offset());
    }
}
