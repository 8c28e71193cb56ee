package io.millrace.mirror.control;

import com.google.common.collect.Maps;
import com.google.common.collect.Sets;
import io.millrace.broker.group.GroupSetting;
import io.millrace.broker.group.ShareGroups;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.routing.ItemResult;
import io.millrace.broker.name.GroupName;
import io.millrace.error.Fault;
import io.millrace.mirror.source.Answers;
import java.util.Collections;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The groups of a link at both sides, and what the link may change. Pure.
 *
 * @param settings the configs of groups at the source
 * @param faults why the last copy of groups failed
 */
record GroupSides(
        SortedMap<String, SourceGroup> source,
        Answers<String, Map<String, String>> settings,
        TargetGroups target,
        Departures departures,
        Map<String, Fault> faults) {

    GroupSides afterCopy(TargetGroups next, Map<String, Fault> nextFaults) {
        return new GroupSides(source, settings, next, departures, Map.copyOf(nextFaults));
    }

    SourceGroup there(String name) {
        return Objects.requireNonNull(source.get(name));
    }

    /** Returns why a group cannot be copied; empty: it can. */
    String obstacle(LinkPlan plan, String name) {
        if (there(name).isAbsent()) {
            return "";
        }
        Fault invalid = GroupName.fault(plan.link().namespace().qualify(name));
        if (invalid != null) {
            return invalid.message();
        }
        boolean isShare = there(name).isShare();
        TargetGroups.Entry here = target.get(name);
        if (isShare != here.group().getIsShare() && (!isShare || here.isInUse() || here.hasCopies())) {
            return "A group of another kind has this name here. Delete it.";
        }
        if (isShare && name.length() > ShareGroups.MAX_NAME_LENGTH) {
            return "The name of a share group must have at most " + ShareGroups.MAX_NAME_LENGTH + " characters.";
        }
        return "";
    }

    /**
     * Returns the partitions on which a group has a copied offset that the source no longer has. A group that has moved
     * here keeps its offsets when they expire at the source. After a failback, so does one that the source never had.
     */
    Set<Integer> stale(LinkPlan plan, String name, Topic topic) {
        SourceGroup there = there(name);
        String sourceName = LinkPlan.origin(topic).name();
        Set<Integer> kept = there.offsetsIn(sourceName).keySet();
        Set<Integer> surplus =
                Sets.difference(target.get(name).offsets().row(topic.id()).keySet(), kept);
        // A queue has an offset on every partition.
        if (surplus.isEmpty() || there.offsets() == null || (there.isShare() && !kept.isEmpty())) {
            return Set.of();
        }
        boolean isOwn = target.get(name).isInUse() || (plan.hasFailedBack(topic) && !there.wasSeenIn(sourceName));
        return isOwn ? Set.of() : surplus;
    }

    /** Returns the configs of a group at the source that are valid here. */
    Map<String, String> validSettings(LinkPlan plan, String name) {
        Map<String, String> valid = new TreeMap<>();
        settings.values().getOrDefault(name, Map.of()).forEach((key, value) -> {
            ItemResult<String> normal = ItemResult.attempt(() -> GroupSetting.normalize(key, value));
            if (normal.fault() == null) {
                valid.put(key, normal.get());
            }
        });
        return valid;
    }

    /** Whether a group reads one of these topics of the source, or none yet. */
    boolean mayRead(String name, Set<String> topics) {
        SourceGroup there = source.get(name);
        Set<String> seen = there == null ? null : there.seenTopics();
        return seen == null || seen.isEmpty() || !Collections.disjoint(topics, seen);
    }

    /** Returns the number of groups with offsets in a topic of the source. */
    int count(String topic) {
        return (int) source.values().stream()
                .filter(group -> !group.offsetsIn(topic).isEmpty())
                .count();
    }

    /** Returns why the offsets of groups that may read these topics were not copied; empty: all were. */
    String problem(Set<String> topics) {
        SortedMap<String, String> problems = new TreeMap<>(Maps.transformValues(faults, Fault::message));
        source.forEach((name, group) -> {
            if (group.offsets() == null && mayRead(name, topics)) {
                problems.put(name, group.problem());
            }
        });
        return problems.isEmpty()
                ? ""
                : "The offsets of " + problems.size() + " group(s) cannot be copied. For "
                        + GroupName.resource(problems.firstKey()) + ": " + problems.get(problems.firstKey());
    }
}
