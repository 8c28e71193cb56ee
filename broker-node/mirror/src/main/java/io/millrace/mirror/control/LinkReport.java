package io.millrace.mirror.control;

import com.google.common.base.Ascii;
import com.google.common.collect.Iterables;
import com.google.common.collect.Multimaps;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.link.LinkEntry;
import io.millrace.broker.metadata.link.Mirror;
import io.millrace.broker.name.TopicName;
import io.millrace.error.ErrorCode;
import io.millrace.error.FaultException;
import io.millrace.internal.v1.MirrorPartitionState;
import io.millrace.mirror.source.SourceCluster;
import io.millrace.mirror.source.SourceSettings;
import io.millrace.mirror.source.SourceTopic;
import io.millrace.protocol.Faults;
import io.millrace.replication.state.row.OffsetGaps;
import io.millrace.v1.LinkDescription;
import io.millrace.v1.LinkInfo;
import io.millrace.v1.MirrorComparison;
import io.millrace.v1.MirrorPartition;
import io.millrace.v1.MirrorTopic;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Describes a link and its topics for operators. Pure.
 *
 * @param states of the partitions whose leaders have responded, by topic id and number
 */
public record LinkReport(
        LinkEntry link, LinkView view, Map<UUID, SortedMap<Integer, MirrorPartitionState>> states, long nowMillis) {
    /** Maximum number of partitions that the problem of a topic names. */
    private static final int MAX_NAMED_PARTITIONS = 3;

    /** Maximum number of partitions whose problem one description explains, so that it fits into a response. */
    static final int MAX_EXPLAINED_PARTITIONS = 1_000;

    private static final int MAX_WARNINGS = 100;

    /** A request to a frozen source takes longer to fail. Three rounds of the controller fit into this time. */
    private static final Duration SILENCE = Duration.ofSeconds(15);

    public static LinkInfo info(LinkEntry link) {
        return LinkInfo.newBuilder()
                .setName(link.name())
                .setSource(link.source())
                .addAllTopics(link.topics())
                .addAllGroups(link.groups())
                .setPrefix(link.prefix())
                .setNamespace(link.namespace().name())
                .setSourceClusterId(link.sourceClusterId())
                .setPaused(link.paused())
                .build();
    }

    LinkDescription describe(ClusterImage image, LinkPage page, boolean withPartitions) {
        List<MirrorTopic> topics = new ArrayList<>();
        for (SourceTopic topic : page.pending()) {
            topics.add(pending(new LinkPlan(link, image, Objects.requireNonNull(view.source())), topic));
        }
        SourceCluster source = view.source();
        for (Topic topic : page.created()) {
            MirrorTopic.Builder described = topic(topic).toBuilder();
            if (source != null && described.getProblem().isEmpty()) {
                described.setProblem(new LinkPlan(link, image, source).failbackObstacle(topic));
            }
            topics.add(described.build());
        }
        topics.sort(Comparator.comparing(MirrorTopic::getName));
        Compared compared = compare(image, topics);
        var rows = Multimaps.index(compared.rows(), MirrorComparison::getTopic);
        LinkDescription.Builder description = LinkDescription.newBuilder();
        int explained = 0;
        for (MirrorTopic topic : topics) {
            MirrorTopic.Builder described = topic.toBuilder().addAllComparisons(rows.get(topic.getName()));
            if (!withPartitions) {
                described.clearPartitions();
            }
            for (MirrorPartition.Builder partition : described.getPartitionsBuilderList()) {
                if (!partition.getProblem().isEmpty() && ++explained > MAX_EXPLAINED_PARTITIONS) {
                    partition.setProblem("has a problem (not shown)");
                }
            }
            description.addTopics(described);
        }
        return description
                .setLink(info(link))
                .setProblem(view.problem())
                .addAllWarnings(compared.warnings())
                .setHasMore(page.hasMore())
                .build();
    }

    record Compared(List<MirrorComparison> rows, List<String> warnings) {
        static final Compared NOTHING = new Compared(List.of(), List.of());
    }

    /** Compares those of some topics that are not promoted. They must have their partitions. */
    Compared compare(ClusterImage image, List<MirrorTopic> all) {
        SourceCluster source = view.source();
        if (source == null) {
            return Compared.NOTHING;
        }
        LinkPlan plan = new LinkPlan(link, image, source);
        List<MirrorTopic> topics = all.stream()
                .filter(topic -> topic.getState() != MirrorTopic.State.PROMOTING
                        && topic.getState() != MirrorTopic.State.PROMOTED)
                .toList();
        List<MirrorComparison> rows = new Comparison(plan, view.groups(), view.ends()).rows(topics);
        return new Compared(rows, LinkWarnings.limited(new LinkWarnings(plan, view).of(topics, rows)));
    }

    /** Names the source's matching topics that a failover of all topics leaves out. */
    List<String> failoverWarnings(ClusterImage image) {
        SourceCluster source = view.source();
        if (source == null) {
            return List.of(
                    unlistedWarning("the source has not responded since the link or the metadata leader last changed"));
        }
        Map<String, String> uncopied = new TreeMap<>(new LinkPlan(link, image, source).uncopied());
        List<String> warnings = new ArrayList<>();
        Iterables.limit(uncopied.entrySet(), MAX_WARNINGS)
                .forEach(topic -> warnings.add("topic " + topic.getKey()
                        + " of the source is not mirrored, so its records are missing here: "
                        + view.problems().getOrDefault(topic.getKey(), topic.getValue())));
        if (uncopied.size() > MAX_WARNINGS) {
            warnings.add((uncopied.size() - MAX_WARNINGS) + " more topic(s) are not mirrored. See: millrace mirror"
                    + " describe " + link.name());
        }
        return warnings;
    }

    /** Returns the warning of a failover that does not know the source's topics. */
    public static String unlistedWarning(String reason) {
        return "the topics that are not mirrored cannot be listed: " + reason;
    }

    static FaultException unknownTopic(LinkEntry link, String name) {
        return Faults.failed(
                ErrorCode.UNKNOWN_TOPIC,
                link.resource(),
                "The link has no topic "
                        + TopicName.withLegalCharacters(Ascii.truncate(name, TopicName.MAX_LENGTH, "..."))
                        + ". List its topics with: millrace mirror describe " + link.name());
    }

    MirrorTopic pending(LinkPlan plan, SourceTopic topic) {
        MirrorTopic.Builder described = named(topic.name()).setPartitionCount(topic.partitions());
        String obstacle = plan.obstacle(topic);
        return (obstacle.isEmpty() ? described : described.setProblem(obstacle)).build();
    }

    private MirrorTopic.Builder named(String sourceName) {
        MirrorTopic.Builder topic = MirrorTopic.newBuilder()
                .setName(link.target(sourceName).name())
                .setSourceName(sourceName)
                .setProblem(view.problems().getOrDefault(sourceName, ""));
        SourceSettings settings = view.settings().get(sourceName);
        if (settings != null) {
            new TreeMap<>(settings.skipped()).forEach((name, value) -> topic.addSkippedSettings(name + "=" + value));
        }
        return topic;
    }

    /** Describes a topic of the link, with its partitions. */
    MirrorTopic topic(Topic topic) {
        Mirror mirror = Objects.requireNonNull(topic.mirror());
        MirrorTopic.Builder described = named(mirror.origin().name())
                .setPartitionCount(topic.partitions().size());
        if (topic.state() == Topic.State.CREATING) {
            return described.build();
        }
        Map<Integer, MirrorPartitionState> known = states.getOrDefault(topic.id(), Collections.emptySortedMap());
        for (int number = 0; number < topic.partitions().size(); number++) {
            described.addPartitions(partition(topic, number, known.get(number)));
        }
        List<MirrorPartition> partitions = described.getPartitionsList();
        if (topic.mode().isMirroring() && partitions.stream().allMatch(one -> one.hasLogEnd() && one.hasSourceEnd())) {
            described.setLag(partitions.stream()
                    .mapToLong(one -> uncopied(one.getLogEnd(), one.getSourceEnd(), known.get(one.getPartition())))
                    .sum());
        }
        long caughtUp = known.values().stream()
                .mapToLong(MirrorPartitionState::getCaughtUpMillis)
                .min()
                .orElse(0);
        if (topic.mode().isMirrored() && caughtUp > 0 && known.size() == partitions.size()) {
            described.setBehindMillis(Math.max(0, nowMillis - caughtUp));
        }
        if (!mirror.reason().isEmpty()) {
            described.setProblem(mirror.reason());
        } else if (described.getProblem().isEmpty() || !topic.mode().isMirrored()) {
            List<MirrorPartition> all = new ArrayList<>(partitions);
            all.addAll(onlyAtSource(topic));
            described.setProblem(summary(all));
        }
        GroupSides groups = view.groups();
        return described
                .setState(MirrorTopic.State.valueOf(mirror.state().name()))
                .setGroups(
                        groups != null && topic.mode().isMirroring()
                                ? groups.count(mirror.origin().name())
                                : 0)
                .build();
    }

    private static long uncopied(long from, long sourceEnd, @Nullable MirrorPartitionState state) {
        return OffsetGaps.uncopied(from, sourceEnd, state != null && state.getCaughtUpMillis() > 0);
    }

    private MirrorPartition partition(Topic topic, int number, @Nullable MirrorPartitionState state) {
        MirrorPartition.Builder partition = MirrorPartition.newBuilder().setPartition(number);
        SourceEnds.End end = view.ends().of(LinkPlan.sourcePartition(topic, number));
        if (end != null) {
            partition.setSourceEnd(end.offset()).setSourceSeenMillis(end.seenMillis());
        }
        if (state == null) {
            return partition
                    .setProblem(topic.isPending() ? "" : "has no leader here, or is moving to another shard")
                    .build();
        }
        partition.setLogEnd(state.getLogEnd());
        if (state.getSourceSeenMillis() > partition.getSourceSeenMillis()) {
            partition.setSourceEnd(state.getSourceEnd()).setSourceSeenMillis(state.getSourceSeenMillis());
        }
        if (topic.mode().isMirrored()) {
            boolean isSilent = topic.mode().isMirroring()
                    && !link.paused()
                    && partition.hasSourceEnd()
                    && nowMillis - partition.getSourceSeenMillis() > SILENCE.toMillis();
            return partition.setProblem(problem(state, isSilent)).build();
        }
        if (state.hasPromotionOffset()) {
            partition.setPromotionOffset(state.getPromotionOffset());
            if (end != null && end.offset() > state.getPromotionOffset()) {
                partition.setProblem("lacks offsets " + state.getPromotionOffset() + "-" + (end.offset() - 1)
                        + (topic.mode().isFailover()
                                ? " of the source, which were not copied before the failover"
                                : ", which were written to the source after the promotion (late writes)"));
            }
        }
        return partition.build();
    }

    /** Returns the partitions with records that the source of a promoted topic has, and the topic has not. */
    private List<MirrorPartition> onlyAtSource(Topic topic) {
        SourceCluster cluster = view.source();
        SourceTopic source = cluster == null
                ? null
                : cluster.topics().get(LinkPlan.origin(topic).name());
        if (source == null || topic.mode().isMirrored()) {
            return List.of();
        }
        List<MirrorPartition> added = new ArrayList<>();
        for (int number = topic.partitions().size(); number < source.partitions(); number++) {
            SourceEnds.End end = view.ends().of(LinkPlan.sourcePartition(topic, number));
            if (end != null && end.offset() > 0) {
                added.add(MirrorPartition.newBuilder()
                        .setPartition(number)
                        .setSourceEnd(end.offset())
                        .setProblem("exists only at the source, so its offsets 0-" + (end.offset() - 1)
                                + " are missing here" + (topic.mode().isFailover() ? "" : " (late writes)"))
                        .build());
            }
        }
        return added;
    }

    private static String problem(MirrorPartitionState state, boolean isSilent) {
        if (!state.getFailure().isEmpty()) {
            return state.getFailure();
        }
        if (!state.getProblem().isEmpty()) {
            return "is not being copied: " + state.getProblem();
        }
        if (isSilent) {
            return "has had no response from the source for more than " + SILENCE.toSeconds() + " seconds";
        }
        if (state.getLostOffsets() > 0) {
            return "lost " + state.getLostOffsets() + " offset(s), which the source deleted before they were copied";
        }
        return state.getNeedsSweep()
                ? "may have records that the source has deleted, and is being compared with it"
                : "";
    }

    /** Names only the first partition with each problem, since an unreachable source affects all. */
    private static String summary(List<MirrorPartition> partitions) {
        List<MirrorPartition> affected =
                partitions.stream().filter(one -> !one.getProblem().isEmpty()).toList();
        List<String> named = Multimaps.index(affected, MirrorPartition::getProblem).asMap().values().stream()
                .limit(MAX_NAMED_PARTITIONS)
                .map(same -> same.iterator().next())
                .map(one -> "partition " + one.getPartition() + " "
                        + one.getProblem().replaceFirst("\\.$", ""))
                .toList();
        int more = affected.size() - named.size();
        return String.join("; ", named) + (more == 0 ? "" : "; and " + more + " more partition(s)");
    }

    /** Returns the number of offsets that the source has beyond the promotion offsets of a topic. */
    long lateOffsets(Topic topic) {
        long late = onlyAtSource(topic).stream()
                .mapToLong(MirrorPartition::getSourceEnd)
                .sum();
        for (MirrorPartitionState state :
                states.getOrDefault(topic.id(), Collections.emptySortedMap()).values()) {
            SourceEnds.End end = view.ends().of(LinkPlan.sourcePartition(topic, state.getPartition()));
            late += end == null || !state.hasPromotionOffset()
                    ? 0
                    : uncopied(state.getPromotionOffset(), end.offset(), state);
        }
        return late;
    }
}
