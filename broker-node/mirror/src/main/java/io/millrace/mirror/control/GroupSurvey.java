package io.millrace.mirror.control;

import com.google.common.collect.ImmutableTable;
import com.google.common.collect.Iterables;
import com.google.common.collect.Maps;
import com.google.common.collect.Sets;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.link.LinkEntry;
import io.millrace.broker.name.GroupName;
import io.millrace.error.FaultException;
import io.millrace.mirror.source.Answers;
import io.millrace.mirror.source.MirrorSource;
import io.millrace.mirror.source.MirrorSource.Committed;
import io.millrace.mirror.source.MirrorSource.GroupKind;
import io.millrace.mirror.source.SourcePartition;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/** Reads the {@link GroupSides} of a link. Used by one thread at a time; blocks. */
final class GroupSurvey {
    private static final int GROUPS_AT_ONCE = 200;

    private final TargetReads target;
    private final LinkEntry link;
    private final MirrorSource source;

    private Map<String, SourceGroup> last = Map.of();
    private Answers<String, Map<String, String>> settings = Answers.none();
    private volatile Departures departures;

    enum Scope {
        /** Offsets and members. */
        OFFSETS,
        /** Also the configs of the groups. */
        ALL,
        /** Offsets and members, and the exact effect of retention, for the decision of a promotion. */
        FINAL
    }

    GroupSurvey(TargetReads target, LinkEntry link, MirrorSource source, Departures departures) {
        this.target = target;
        this.link = link;
        this.source = source;
        this.departures = departures;
    }

    /** Returns what the reads have shown so far. Any thread may call it. */
    Departures departures() {
        return departures;
    }

    /** Reads the groups with their offsets in all mirrors of the link, because any of them can show that a group has moved. */
    GroupSides read(LinkPlan plan, SourceEnds ends, Scope scope) {
        if (link.groups().isEmpty()) {
            return new GroupSides(Collections.emptySortedMap(), settings, TargetGroups.NONE, Departures.NONE, Map.of());
        }
        TargetGroups here = readTarget(plan, scope);
        Map<String, GroupKind> listed = Maps.filterKeys(source.groups(), link::matchesGroup);
        Map<String, GroupKind> kinds = expected(here);
        kinds.putAll(listed);
        Answers<String, Set<String>> assigned = source.assignedTopics(listed.keySet());
        SortedMap<String, SourceGroup> groups = new TreeMap<>();
        for (GroupKind kind : GroupKind.values()) {
            boolean isShare = kind == GroupKind.SHARE;
            for (List<String> some :
                    Iterables.partition(Maps.filterValues(kinds, kind::equals).keySet(), GROUPS_AT_ONCE)) {
                var offsets = isShare ? shareOffsets(some, ends) : source.offsets(some, false);
                some.forEach(name ->
                        groups.put(name, group(plan, name, isShare, listed.containsKey(name), offsets, assigned)));
            }
        }
        last = groups;
        if (scope == Scope.ALL) {
            readSettings(listed.keySet());
        }
        Departures next = departures.after(plan, groups, here);
        departures = next;
        return new GroupSides(Collections.unmodifiableSortedMap(groups), settings, here, next, Map.of());
    }

    private Answers<String, Map<SourcePartition, Committed>> shareOffsets(List<String> names, SourceEnds ends) {
        var read = source.shareOffsets(names);
        Map<String, Map<SourcePartition, Committed>> groups = new HashMap<>();
        read.values().forEach((name, offsets) -> {
            Map<SourcePartition, Committed> starts = new HashMap<>(offsets);
            starts.replaceAll((partition, start) -> start.advanced(ends.offset(partition)));
            groups.put(name, starts);
        });
        return new Answers<>(groups, read.problems());
    }

    TargetGroups readTarget(LinkPlan plan, Scope scope) {
        return target.of(
                link,
                plan.topics().stream()
                        .filter(topic -> topic.state() == Topic.State.LIVE)
                        .toList(),
                scope == Scope.FINAL);
    }

    /**
     * Returns the groups that are requested even if the source does not list them. It omits a group that the link's user may
     * not describe, or whose coordinator is being elected.
     */
    private Map<String, GroupKind> expected(TargetGroups here) {
        Map<String, GroupKind> kinds = new HashMap<>();
        LinkEntry.literals(link.groups()).forEach(name -> kinds.put(name, GroupKind.CONSUMER));
        Maps.filterValues(here.groups(), TargetGroups.Entry::hasCopies)
                .forEach((name, entry) -> kinds.put(name, kind(entry.group().getIsShare())));
        Maps.filterValues(last, group -> !group.isAbsent())
                .forEach((name, group) -> kinds.put(name, kind(group.isShare())));
        return kinds;
    }

    private static GroupKind kind(boolean isShare) {
        return isShare ? GroupKind.SHARE : GroupKind.CONSUMER;
    }

    private SourceGroup group(
            LinkPlan plan,
            String name,
            boolean isShare,
            boolean isListed,
            Answers<String, Map<SourcePartition, Committed>> offsets,
            Answers<String, Set<String>> assigned) {
        SourceGroup before = last.get(name);
        Set<String> seen = before == null ? null : before.seenTopics();
        Set<String> consumed = assigned.values().getOrDefault(name, Set.of());
        String problem =
                offsets.problems().getOrDefault(name, assigned.problems().getOrDefault(name, ""));
        Map<SourcePartition, Committed> read = offsets.values().get(name);
        if (read == null) {
            return new SourceGroup(isShare, isListed, null, consumed, seen, problem);
        }
        ImmutableTable<String, Integer, Committed> table = table(read);
        Set<String> topics = new HashSet<>(consumed);
        read.keySet().forEach(partition -> topics.add(partition.topic()));
        // A share group names all its topics, also those without offsets.
        if (seen != null && !(isShare && isListed)) {
            topics.addAll(Sets.intersection(seen, plan.source().topics().keySet()));
        }
        return new SourceGroup(isShare, isListed, table, consumed, Set.copyOf(topics), problem);
    }

    private static ImmutableTable<String, Integer, Committed> table(Map<SourcePartition, Committed> offsets) {
        ImmutableTable.Builder<String, Integer, Committed> table = ImmutableTable.builder();
        Maps.filterValues(offsets, committed -> committed.offset() >= 0)
                .forEach((partition, committed) -> table.put(partition.topic(), partition.number(), committed));
        return table.orderColumnsBy(Comparator.naturalOrder()).buildOrThrow();
    }

    /** A failure does not stop the copy of offsets. */
    private void readSettings(Set<String> listed) {
        try {
            settings = source.groupSettings(link::matchesGroup);
        } catch (FaultException e) {
            settings =
                    new Answers<>(Map.of(), Maps.toMap(listed, name -> e.fault().message()));
        }
    }

    /** Returns why the offsets of groups in a topic of the source are not final, as during a transaction, by topic. */
    Map<String, String> unstable(GroupSides sides, Set<String> topics) {
        Set<String> names = Maps.filterValues(
                        sides.source(),
                        group -> !group.isShare()
                                && topics.stream()
                                        .anyMatch(
                                                topic -> !group.offsetsIn(topic).isEmpty()))
                .keySet();
        Map<String, String> reasons = new HashMap<>();
        for (List<String> some : Iterables.partition(names, GROUPS_AT_ONCE)) {
            var stable = source.offsets(some, true);
            for (String name : some) {
                var now = table(stable.values().getOrDefault(name, Map.of()));
                topics.stream()
                        .filter(topic ->
                                !now.row(topic).equals(sides.there(name).offsetsIn(topic)))
                        .forEach(topic -> reasons.putIfAbsent(
                                topic,
                                "the offsets of " + GroupName.resource(name) + " are not final. "
                                        + stable.problems()
                                                .getOrDefault(name, "They have just changed at the source.")));
            }
        }
        return reasons;
    }
}
