package io.millrace.broker.produce;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Lists;
import com.google.common.primitives.Ints;
import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.ClusterImage.NewTopic;
import io.millrace.broker.metadata.image.ClusterImageTest;
import io.millrace.broker.metadata.image.Formats;
import io.millrace.broker.metadata.image.Placement;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.image.TopicChanges;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.metadata.topic.PartitionSteps;
import io.millrace.broker.name.Namespace;
import io.millrace.broker.produce.PlainRecords.Plain;
import io.millrace.record.BatchHeader;
import io.millrace.replication.state.CommandResult;
import io.millrace.replication.state.EntryHeader;
import io.millrace.replication.state.Histories;
import io.millrace.replication.state.NewBatch;
import io.millrace.replication.state.Partition;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.Producer;
import io.millrace.replication.state.ShardCommand;
import io.millrace.replication.state.mode.WriteState;
import io.millrace.replication.state.row.PartitionRow;
import io.millrace.replication.state.row.ProducerRow;
import io.millrace.replication.state.sequence.Sequencer;
import io.millrace.storage.index.MemoryRows;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * A topic of {@link SplitModel} with its metadata and shards. Both are the real state machines. The records are kept beside
 * them, because the shards read only headers.
 */
final class SplitCluster {
    static final UUID ID = new UUID(2, 1);

    enum Fate {
        OPEN,
        COMMITTED,
        ABORTED
    }

    /** @param key null: none. The numbers of a key's records rise */
    record Written(@Nullable String key, int number, AtomicReference<Fate> fate) {
        Plain plain() {
            return new Plain(key == null ? null : key.getBytes(UTF_8), Ints.toByteArray(number), List.of(), 0L, null);
        }
    }

    /** The partitions that are being moved, or have no leader. They answer nothing. */
    final Set<Integer> away = new HashSet<>();

    final Map<Integer, List<Written>> logs = new HashMap<>();

    private final Random random;
    private final List<ClusterImage> images = new ArrayList<>();
    private final Map<Integer, MemoryRows> shards = new HashMap<>();
    /** What the present reconciler has done. It is lost in a crash. */
    private final Set<Integer> doneShards = new HashSet<>();

    private final SortedMap<Integer, Long> ends = new TreeMap<>();
    private ClusterImage reconciled;
    private long index;

    SplitCluster(Random random) {
        this.random = random;
        Placement placement = random.nextBoolean() ? Placement.RANGES : Placement.MODULO;
        NewTopic wanted = new NewTopic(
                ID, Namespace.DEFAULT, "t", 1 + random.nextInt(3), 1, placement, Map.of(), Map.of(), List.of(), null);
        images.add(ClusterImageTest.changed(ClusterImageTest.formed(3).raiseFormats(Formats.NEWEST)));
        change(TopicChanges.create(image(), wanted));
        images.remove(0);
        reconciled = image();
        settle();
    }

    private ClusterImage image() {
        return images.get(images.size() - 1);
    }

    Topic topic() {
        return Objects.requireNonNull(image().topic(ID));
    }

    /** Returns the topic as some broker or client knows it. */
    Topic anyView() {
        return random.nextBoolean()
                ? topic()
                : Objects.requireNonNull(
                        images.get(random.nextInt(images.size())).topic(ID));
    }

    List<Written> log(int partition) {
        return logs.computeIfAbsent(partition, any -> new ArrayList<>());
    }

    private void change(ClusterImage.Outcome outcome) {
        if (outcome instanceof ClusterImage.Outcome.Changed changed) {
            images.add(changed.image());
        }
    }

    void grow() {
        int count = topic().partitions().size();
        if (count < 12) {
            change(TopicChanges.beginSplit(
                    image(),
                    ID,
                    topic().placement() == Placement.RANGES
                            ? count + 1 + random.nextInt(4)
                            : count * (2 + random.nextInt(2)),
                    false));
        }
    }

    void crashReconciler() {
        reconciled = image();
        doneShards.clear();
        ends.clear();
    }

    /** Takes one step of a reconciler, which may have outdated metadata. */
    void reconcile() {
        Topic topic = Objects.requireNonNull(reconciled.topic(ID));
        Integer shard = topic.shards().stream()
                .filter(one -> !doneShards.contains(one))
                .findFirst()
                .orElse(null);
        if (!topic.isPending()) {
            crashReconciler();
        } else if (shard != null) {
            if (away.stream()
                    .noneMatch(number ->
                            number < topic.partitions().size() && Partitions.shardOf(topic, number) == shard)) {
                PartitionSteps.creation(reconciled, shard, List.of(topic)).forEach(command -> execute(shard, command));
                doneShards.add(shard);
            }
        } else if (topic.isSplitting() && ends.size() < topic.partitions().size()) {
            int number = ends.size();
            if (!away.contains(number)) {
                var split = new ShardCommand.SplitPartitions(ID, List.of(number), topic.plannedCount());
                ends.put(
                        number,
                        ((ShardCommand.PartitionsSplit) execute(Partitions.shardOf(topic, number), split))
                                .ends()
                                .get(0));
            }
        } else {
            change(
                    topic.isSplitting()
                            ? TopicChanges.endSplit(
                                    image(), ID, topic.plannedCount(), List.copyOf(ends.values()), Map.of())
                            : TopicChanges.ready(image(), ID, topic.partitions().size(), 0));
            crashReconciler();
        }
    }

    void settle() {
        away.clear();
        crashReconciler();
        for (int step = 0; topic().isPending(); step++) {
            assertThat(step).as("PROGRESS: steps of the reconciler").isLessThan(1_000);
            reconcile();
        }
    }

    /** Replaces the shards with ones that have only the records, as a restore or a failover does. */
    void restore() {
        shards.clear();
        for (int number = 0; number < topic().partitions().size(); number++) {
            var partition = new ShardCommand.NewPartition(
                    new PartitionId(ID, number), 0, log(number).size());
            execute(Partitions.shardOf(topic(), number), new ShardCommand.CreatePartitions(List.of(partition)));
        }
        images.add(image().next()
                .topics(image().topics().with(topic().restoring().restored()))
                .build());
        settle();
    }

    private MemoryRows rows(int shard) {
        return shards.computeIfAbsent(shard, any -> new MemoryRows());
    }

    @CanIgnoreReturnValue
    private CommandResult execute(int shard, ShardCommand<?> command) {
        return Histories.execute(rows(shard), ++index, command);
    }

    /** Returns whether the records are stored, now or by an earlier attempt. */
    boolean append(int partition, List<Written> records, @Nullable NumberedRequest request, int routedAmong) {
        if (away.contains(partition)) {
            return false;
        }
        MemoryRows rows = rows(Partitions.shardOf(topic(), partition));
        BatchHeader header = request == null
                ? Histories.batch(records.size(), -1, -1, -1, 0)
                : Histories.batch(records.size(), request.producerId(), 0, request.sequence(), 0);
        NewBatch batch = new NewBatch(
                new PartitionId(ID, partition),
                header,
                ByteBuffer.allocate(0),
                NewBatch.ANY_END,
                null,
                false,
                null,
                WriteState.LOCAL,
                null,
                request == null ? Producer.Content.NO_HASH : RequestHash.of(Lists.transform(records, Written::plain)),
                routedAmong);
        Sequencer.Assignment assignment = new Sequencer(Histories.applied(rows)).assign(batch, 1, ++index);
        if (assignment instanceof Sequencer.Assigned assigned) {
            var _ = Histories.apply(rows, 1, index, new EntryHeader(index, List.of(assigned.part()), List.of()));
            log(partition).addAll(records);
        }
        return !(assignment instanceof Sequencer.Rejected);
    }

    /** As {@link FirstRouting.Stored}. */
    Map<Integer, Producer.Content> stored(Topic view, NumberedRequest request) {
        Map<Integer, Producer.Content> found = new HashMap<>();
        for (int number = 0; number < view.partitions().size(); number++) {
            MemoryRows rows = rows(Partitions.shardOf(view, number));
            Partition partition = PartitionRow.find(rows, new PartitionId(ID, number));
            Producer producer =
                    partition == null ? null : ProducerRow.get(rows, partition.handle(), request.producerId());
            Producer.Content content = producer == null ? null : producer.contentFrom(request.sequence());
            if (content != null) {
                found.put(number, content);
            }
        }
        return found;
    }
}
