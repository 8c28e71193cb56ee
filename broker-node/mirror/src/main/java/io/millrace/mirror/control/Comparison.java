package io.millrace.mirror.control;

import com.google.common.collect.Comparators;
import com.google.common.collect.Sets;
import com.google.common.primitives.Longs;
import io.millrace.broker.group.GroupSetting;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.name.GroupName;
import io.millrace.error.Fault;
import io.millrace.internal.v1.MirrorPartitionOffsets;
import io.millrace.internal.v1.MirrorPartitionOffsets.Offset;
import io.millrace.internal.v1.MirrorPartitionOffsets.Origin;
import io.millrace.mirror.source.MirrorSource.Committed;
import io.millrace.mirror.source.SourcePartition;
import io.millrace.mirror.source.SourceTopic;
import io.millrace.replication.state.PartitionId;
import io.millrace.v1.MirrorComparison;
import io.millrace.v1.MirrorComparison.Kind;
import io.millrace.v1.MirrorComparison.State;
import io.millrace.v1.MirrorPartition;
import io.millrace.v1.MirrorTopic;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Compares topics and their groups at the source and in this cluster. The dry run and the description of a link show the
 * result, and a promotion decides by it. Pure.
 *
 * @param sides null: the groups have not been read
 */
record Comparison(LinkPlan plan, @Nullable GroupSides sides, SourceEnds ends) {
    /** Maximum number of groups in one response. */
    static final int MAX_GROUPS = 2_000;

    /** The detail of a group that has moved, unless it has also consumed at the source while the link was not watching. */
    static final String UNWATCHED =
            "has continued here, but the link has not seen whether it had stopped at the source by then";

    private static final String RECOPY =
            " Reset its offsets here, or delete the group here so that the link copies it again";
    private static final String SET_START = " Set one with kafka-share-groups.sh --reset-offsets";

    /** The states are numbered by their severity. */
    private static final Comparator<MirrorComparison> SEVERITY =
            Comparator.comparingInt(MirrorComparison::getStateValue);

    private static final Comparator<MirrorComparison> ORDER = Comparator.comparing(MirrorComparison::getTopic)
            .thenComparing(MirrorComparison::getKind)
            .thenComparing(MirrorComparison::getGroup);

    private record Finding(State state, String detail) {
        static final Finding EQUAL = new Finding(State.EQUAL, "");
    }

    /** Returns the topics, each followed by its groups. Of very many groups, those with the most severe states remain. */
    List<MirrorComparison> rows(List<MirrorTopic> topics) {
        List<MirrorComparison> groups = topics.stream()
                .flatMap(topic -> groups(topic.getSourceName()))
                .collect(Comparators.least(MAX_GROUPS, SEVERITY.reversed().thenComparing(ORDER)));
        return Stream.concat(topics.stream().map(this::topic), groups.stream())
                .sorted(ORDER)
                .toList();
    }

    /** Describes the first group of a topic that is in one of some states; empty: there is none. */
    String blocker(Topic topic, Set<State> states) {
        List<String> reasons = groups(LinkPlan.origin(topic).name())
                .filter(row -> states.contains(row.getState()))
                .map(Comparison::text)
                .toList();
        return reasons.isEmpty()
                ? ""
                : reasons.get(0) + (reasons.size() == 1 ? "" : " (and " + (reasons.size() - 1) + " more group(s))");
    }

    static String text(MirrorComparison row) {
        return "group " + (row.getGroup().isEmpty() ? "''" : row.getGroup()) + " " + row.getDetail();
    }

    private MirrorComparison topic(MirrorTopic topic) {
        MirrorComparison.Builder row = MirrorComparison.newBuilder().setTopic(topic.getName());
        List<MirrorPartition> partitions = topic.getPartitionsList();
        if (partitions.isEmpty()) {
            ends.sum(topic.getSourceName(), topic.getPartitionCount()).ifPresent(row::setSourceOffset);
            return row.setState(topic.getProblem().isEmpty() ? State.COPYING : State.DIFFERENT)
                    .setDetail("is not mirrored yet")
                    .build();
        }
        if (partitions.stream().allMatch(MirrorPartition::hasSourceEnd)) {
            row.setSourceOffset(
                    partitions.stream().mapToLong(MirrorPartition::getSourceEnd).sum());
        }
        if (partitions.stream().allMatch(MirrorPartition::hasLogEnd)) {
            row.setTargetOffset(
                    partitions.stream().mapToLong(MirrorPartition::getLogEnd).sum());
        }
        if (topic.getState() == MirrorTopic.State.FAILED) {
            row.setState(State.DIFFERENT).setDetail("is no longer copied");
        } else if (row.hasSourceOffset() && row.hasTargetOffset()) {
            row.setState(
                    partitions.stream().allMatch(one -> one.getLogEnd() == one.getSourceEnd())
                            ? State.EQUAL
                            : State.COPYING);
        }
        return row.build();
    }

    /** Compares the groups that read a topic of the source, or may do so. */
    Stream<MirrorComparison> groups(String sourceName) {
        GroupSides known = sides;
        Topic mirror = plan.mirrorOf(sourceName);
        return known == null
                ? Stream.empty()
                : known.source().keySet().stream()
                        .map(name -> new Reader(plan, known, ends, name, sourceName, mirror))
                        .filter(Reader::isConcerned)
                        .map(Reader::row);
    }

    /** One group in one topic. The mirror is null if it has not been created. */
    private record Reader(
            LinkPlan plan,
            GroupSides sides,
            SourceEnds ends,
            String name,
            String topic,
            @Nullable Topic mirror) {
        private SourceGroup group() {
            return sides.there(name);
        }

        private Map<Integer, Committed> there() {
            return group().offsetsIn(topic);
        }

        private Map<Integer, Offset> here() {
            return mirror == null
                    ? Map.of()
                    : sides.target().get(name).offsets().row(mirror.id());
        }

        /** A group of which nothing is known may read any topic. */
        boolean isConcerned() {
            if (!there().isEmpty() || !here().isEmpty() || group().assigned().contains(topic) || lacksStartOffset()) {
                return true;
            }
            Set<String> seen = group().seenTopics();
            boolean isUnknown = (seen == null || seen.isEmpty())
                    && sides.target().get(name).offsets().isEmpty();
            return !group().problem().isEmpty() && (isUnknown || group().wasSeenIn(topic));
        }

        /** Kafka may keep the start offset of a share group only in memory, until the group acknowledges a record. */
        private boolean lacksStartOffset() {
            return group().isShare()
                    && group().isListed()
                    && group().wasSeenIn(topic)
                    && there().isEmpty()
                    && here().isEmpty();
        }

        private Finding withoutStartOffset() {
            SourceTopic source = plan.source().topics().get(topic);
            boolean isEmpty =
                    source != null && ends.sum(topic, source.partitions()).equals(OptionalLong.of(0));
            // The link copies no configs to a group that is in use here.
            TargetGroups.Entry here = sides.target().get(name);
            Map<String, String> settings = mirror == null && !here.isInUse()
                    ? sides.validSettings(plan, name)
                    : here.group().getSettingsMap();
            return isEmpty || (isEarliest(sides.validSettings(plan, name)) && isEarliest(settings))
                    ? Finding.EQUAL
                    : new Finding(
                            State.DIFFERENT,
                            "has no stored start offset at the source, so it would start at the " + start(settings)
                                    + " here." + SET_START);
        }

        private static String start(Map<String, String> settings) {
            return switch (GroupSetting.SHARE_AUTO_OFFSET_RESET.in(settings)) {
                case "earliest" -> "beginning";
                case "latest" -> "end";
                default -> "time that share.auto.offset.reset sets";
            };
        }

        private static boolean isEarliest(Map<String, String> settings) {
            return GroupSetting.SHARE_AUTO_OFFSET_RESET.in(settings).equals("earliest");
        }

        MirrorComparison row() {
            Finding finding = finding();
            MirrorComparison.Builder row = MirrorComparison.newBuilder()
                    .setKind(group().isShare() ? Kind.SHARE_GROUP : Kind.CONSUMER_GROUP)
                    .setTopic(plan.link().target(topic).name())
                    .setGroup(GroupName.shown(name))
                    .setState(finding.state())
                    .setDetail(finding.detail().replaceFirst("\\.$", ""));
            there().values().stream()
                    .mapToLong(Committed::offset)
                    .reduce(Long::sum)
                    .ifPresent(row::setSourceOffset);
            here().values().stream()
                    .mapToLong(Offset::getOffset)
                    .reduce(Long::sum)
                    .ifPresent(row::setTargetOffset);
            return row.build();
        }

        private Finding finding() {
            Finding offsets = offsets();
            return group().assigned().contains(topic)
                    ? new Finding(
                            State.ACTIVE,
                            "still has members that consume it at the source. Stop them, or move them here"
                                    + (offsets.state() == State.DIFFERENT ? ". It also " + offsets.detail() : ""))
                    : offsets;
        }

        private Finding offsets() {
            if (!group().problem().isEmpty()) {
                return new Finding(
                        State.DIFFERENT,
                        "cannot be read at the source, so it may skip or repeat records here. " + group().problem());
            }
            String obstacle = sides.obstacle(plan, name);
            if (!obstacle.isEmpty()) {
                return new Finding(State.DIFFERENT, "cannot be copied. " + obstacle);
            }
            if (lacksStartOffset()) {
                return withoutStartOffset();
            }
            if (mirror == null) {
                return uncopied();
            }
            Topic created = mirror;
            Set<Integer> stale = sides.stale(plan, name, created);
            return Sets.union(there().keySet(), here().keySet()).stream()
                    .sorted()
                    .map(number -> partition(new PartitionId(created.id(), number), stale.contains(number)))
                    .max(Comparator.comparing(Finding::state)
                            .thenComparing(one -> one.detail().equals(UNWATCHED)))
                    .orElse(Finding.EQUAL);
        }

        private Finding uncopied() {
            Fault fault = sides.faults().get(name);
            return fault == null
                    ? new Finding(State.COPYING, "has offsets that are not copied yet")
                    : new Finding(
                            fault.code().isRetryable() ? State.COPYING : State.DIFFERENT,
                            "cannot be copied. " + fault.message());
        }

        private Finding partition(PartitionId id, boolean isStale) {
            Committed theirs = there().get(id.number());
            Offset ours = here().get(id.number());
            MirrorPartitionOffsets log = sides.target().partitions().get(id);
            SourceTopic source = plan.source().topics().get(topic);
            if (ours == null || log == null) {
                // An offset can outlive a larger topic of the same name.
                return source != null && id.number() >= source.partitions() ? Finding.EQUAL : uncopied();
            }
            if (isStale) {
                return new Finding(
                        State.DIFFERENT, at(id, ours) + ", but no longer has an offset at the source." + RECOPY);
            }
            Finding finding = theirs == null ? onlyHere(id, ours, log) : compare(id, theirs, ours, log);
            // A Millrace source has deleted the same records. Kafka deletes only whole segments.
            boolean losesRecords =
                    isFromKafka() && ours.getOffset() >= log.getLogStart() && ours.getOffset() < log.getKeptFrom();
            return losesRecords && finding.state().compareTo(State.COPYING) < 0
                    ? new Finding(
                            State.DIFFERENT,
                            at(id, ours) + ", and retention would delete its unread records below " + log.getKeptFrom()
                                    + " after the promotion. Let it catch up, or raise the topic's retention at the source")
                    : finding;
        }

        /** The copy of a share group has an offset on every partition. It is the log start unless the source has reported one. */
        private Finding onlyHere(PartitionId id, Offset ours, MirrorPartitionOffsets log) {
            if (!group().isShare() || ours.getOrigin() != Origin.COPIED || there().isEmpty()) {
                return new Finding(State.MOVED, "has offsets only here");
            }
            long start = Math.max(ours.getOffset(), log.getLogStart());
            return start >= log.getLogEnd()
                            || (start == log.getLogStart() && isEarliest(sides.validSettings(plan, name)))
                    ? Finding.EQUAL
                    : new Finding(
                            State.DIFFERENT,
                            "has no stored start offset for partition " + id.number()
                                    + " at the source, so it would receive all records from offset " + start + " here."
                                    + SET_START);
        }

        private Finding compare(PartitionId id, Committed committed, Offset ours, MirrorPartitionOffsets log) {
            long theirs = committed.offset();
            long sourceEnd = ends.offset(new SourcePartition(topic, id.number()));
            long end = Math.max(log.getLogEnd(), sourceEnd);
            long ahead = Longs.constrainToRange(ours.getOffset(), log.getLogStart(), end)
                    - Longs.constrainToRange(theirs, log.getLogStart(), end);
            if (ahead == 0) {
                return redelivery(id, committed.finished(sourceEnd));
            }
            if (ours.getOrigin() == Origin.COPIED) {
                return uncopied();
            }
            if (ahead > 0 && ours.getOrigin() == Origin.CONSUMED) {
                return continued(id, theirs, ours, log);
            }
            return new Finding(
                    State.DIFFERENT,
                    at(id, ours) + " and at " + theirs + " at the source, so it would "
                            + (ahead > 0 ? "skip" : "repeat") + " records." + RECOPY);
        }

        /** A group that is ahead here has moved only if it has not continued at the source too. */
        private Finding continued(PartitionId id, long theirs, Offset ours, MirrorPartitionOffsets log) {
            Departures.Mark mark = sides.departures().get(name, id);
            // Retention raises the offset of an idle share group, and Kafka reports a lower one again when records
            // arrive.
            long change = mark == null
                    ? 0
                    : Math.max(theirs, log.getLogStart()) - Math.max(mark.sourceOffset(), log.getLogStart());
            if (change > 0 || (change < 0 && !group().isShare())) {
                return new Finding(
                        State.DIFFERENT,
                        "has consumed at both sides. It " + at(id, ours) + ", and has since committed " + theirs
                                + " at the source. If it ran here as a trial, it would skip records." + RECOPY);
            }
            boolean isWatched = mark != null && mark.kind() == Departures.Kind.WATCHED;
            return new Finding(State.MOVED, isWatched ? "has continued here" : UNWATCHED);
        }

        /** A source counts the finished records of a share group, but does not name them. Millrace also counts transaction markers. */
        private Finding redelivery(PartitionId id, long finished) {
            return finished == 0
                    ? Finding.EQUAL
                    : new Finding(
                            isFromKafka() ? State.DIFFERENT : State.EQUAL,
                            "would repeat up to " + finished + " acknowledged record(s) of partition " + id.number()
                                    + ". To avoid that, let it catch up at the source");
        }

        private boolean isFromKafka() {
            SourceTopic source = plan.source().topics().get(topic);
            return source != null && source.details() == null;
        }

        private static String at(PartitionId id, Offset ours) {
            return "is at offset " + ours.getOffset() + " of partition " + id.number() + " here";
        }
    }
}
