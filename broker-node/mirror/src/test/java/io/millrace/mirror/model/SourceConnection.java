package io.millrace.mirror.model;

import com.google.common.collect.Maps;
import io.millrace.broker.access.Rule;
import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.broker.metadata.image.QueueEntry;
import io.millrace.broker.metadata.replica.QueueCodec;
import io.millrace.broker.name.Namespace;
import io.millrace.error.ErrorCode;
import io.millrace.internal.v1.PartitionDetails;
import io.millrace.internal.v1.TopicDetails;
import io.millrace.mirror.source.Answers;
import io.millrace.mirror.source.EpochEnd;
import io.millrace.mirror.source.MirrorSource;
import io.millrace.mirror.source.SourceCluster;
import io.millrace.mirror.source.SourcePartition;
import io.millrace.mirror.source.SourceReader;
import io.millrace.mirror.source.SourceSettings;
import io.millrace.mirror.source.SourceTopic;
import io.millrace.protocol.Faults;
import io.millrace.testing.BlockingTasks;
import io.millrace.testing.Simulation;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/** The connection of one link worker to the {@link SourceSite}. Its requests may be slow, or fail. */
final class SourceConnection implements MirrorSource {
    private final Simulation simulation;
    private final BlockingTasks tasks;
    private final SourceSite site;
    private final BooleanSupplier hasFaults;
    private final long term;
    private boolean isBusy;

    private enum Violation {
        TURN
    }

    /** @param term of the worker. It becomes the metadata of the offsets, so that a position shows who has copied it */
    SourceConnection(
            Simulation simulation, BlockingTasks tasks, SourceSite site, BooleanSupplier hasFaults, long term) {
        this.simulation = simulation;
        this.tasks = tasks;
        this.site = site;
        this.hasFaults = hasFaults;
        this.term = term;
    }

    /** Returns a response that may be outdated when it arrives. */
    private <T> T respond(T response) {
        simulation.check(!isBusy, Violation.TURN, "two rounds or promotions of a link overlap");
        if (hasFaults.getAsBoolean() && simulation.chance(4)) {
            isBusy = true;
            tasks.pause(simulation.between(0, 3 * Simulation.SECONDS));
            isBusy = false;
            if (simulation.chance(20)) {
                throw Faults.failed(ErrorCode.SOURCE_UNAVAILABLE, "", "The source did not respond.");
            }
        }
        return response;
    }

    private <K, V> Answers<K, V> each(Collection<K> keys, V value) {
        return respond(new Answers<>(Maps.toMap(keys, key -> value), Map.of()));
    }

    @Override
    public SourceCluster cluster() {
        SourceSite.Takeover takeover = site.takeover;
        TopicDetails.Builder details = TopicDetails.newBuilder()
                .setReadOnly(!site.hasProducers && takeover == null)
                .addQueues(QueueCodec.row(new QueueEntry(
                        SourceSite.QUEUE_ID, "jobs", QueueEntry.State.LIVE, true, QueueEntry.Settings.DEFAULT)));
        if (takeover != null) {
            details.setOriginClusterId(takeover.clusterId()).setOriginTopicId(IdBytes.of(takeover.topicId()));
        }
        var leader = new SourceTopic.Leader(1, takeover == null ? site.log.epoch : takeover.epoch());
        var topic = new SourceTopic(
                SourceSite.TOPIC, SourceSite.TOPIC_ID, List.of(leader), site.isKafka ? null : details.build());
        return respond(new SourceCluster(
                SourceSite.CLUSTER, site.isHidden ? Map.of() : Map.of(topic.name(), topic), Map.of()));
    }

    @Override
    public SourceCluster topics(Collection<String> names) {
        return cluster();
    }

    @Override
    public Map<String, List<PartitionDetails>> partitionDetails(Collection<String> topics) {
        PartitionDetails.Builder partition = PartitionDetails.newBuilder()
                .setPromotionOffset(site.takeover == null ? 0 : site.takeover.promotionOffset());
        partition.addQueuesBuilder().setQueueId(IdBytes.of(SourceSite.QUEUE_ID)).setLow(site.queueMark);
        return respond(Map.of(SourceSite.TOPIC, List.of(partition.build())));
    }

    @Override
    public Answers<String, SourceSettings> settings(Collection<String> topics) {
        return each(topics, new SourceSettings(Map.of(), Map.of()));
    }

    @Override
    public Map<String, GroupKind> groups() {
        return respond(Map.of(SourceSite.GROUP, GroupKind.CONSUMER));
    }

    @Override
    public Answers<String, Map<SourcePartition, Committed>> offsets(Collection<String> groups, boolean requireStable) {
        Committed committed = new Committed(site.committed, 0, "" + term);
        if (requireStable) {
            site.duringFinalCopy();
            if (site.isUnstable) {
                return respond(new Answers<>(Map.of(), Map.of(SourceSite.GROUP, "A transaction is open.")));
            }
        }
        site.isHidden |= hasFaults.getAsBoolean() && simulation.below(300) == 0;
        return each(groups, site.isHidden ? Map.of() : Map.of(new SourcePartition(SourceSite.TOPIC, 0), committed));
    }

    @Override
    public Answers<String, Set<String>> assignedTopics(Collection<String> groups) {
        return each(groups, site.hasMembers ? Set.of(SourceSite.TOPIC) : Set.of());
    }

    @Override
    public Answers<SourcePartition, Bounds> bounds(Collection<SourcePartition> partitions) {
        return each(partitions, new Bounds(site.log.start, site.log.end, site.log.end));
    }

    @Override
    public Answers<SourcePartition, EpochEnd> epochEnds(Map<SourcePartition, Integer> epochs) {
        return each(epochs.keySet(), new EpochEnd(site.log.epoch, site.log.end));
    }

    @Override
    public Answers<String, Map<SourcePartition, Committed>> shareOffsets(Collection<String> groups) {
        return Answers.none();
    }

    @Override
    public Answers<String, Map<String, String>> groupSettings(Predicate<String> matches) {
        return Answers.none();
    }

    @Override
    public Answers<String, Rule> rules(Namespace namespace) {
        return Answers.none();
    }

    @Override
    public SourceReader reader() {
        throw new UnsupportedOperationException("The control of a link fetches no records");
    }

    @Override
    public void close() {}
}
