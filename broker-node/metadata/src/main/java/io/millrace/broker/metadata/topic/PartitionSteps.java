package io.millrace.broker.metadata.topic;

import com.google.common.collect.Lists;
import com.google.common.collect.Maps;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.QueueEntry;
import io.millrace.broker.metadata.image.ShardEntry;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.link.TopicMode;
import io.millrace.broker.metadata.replica.TopicEntries;
import io.millrace.broker.metadata.routing.ItemResult;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.metadata.routing.Route;
import io.millrace.broker.metadata.routing.ShardCommands;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.ShardCommand;
import io.millrace.replication.state.ShardCommand.NewPartition;
import io.millrace.replication.state.ShardCommand.OnQueue;
import io.millrace.replication.state.ShardCommand.SplitPartitions;
import io.millrace.replication.state.mirror.MirrorCommand.SetWriteMode;
import io.millrace.replication.state.mode.WriteMode;
import io.millrace.replication.state.queue.QueueChange;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/** The writes of the {@link PartitionReconciler}. All are idempotent, and go to the leader on any broker. Blocks. */
public record PartitionSteps(
        TopicEntries entries,
        ShardCommands commands,
        Supplier<Map<Integer, Integer>> epochBases,
        Consumer<List<Topic>> onCreated,
        LongSupplier nanos) {
    /** Maximum number of partitions that one command creates, so that the entry's header stays small. */
    private static final int PARTITIONS_PER_COMMAND = 500;

    private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(30);

    /** The confirmations of other topics wait meanwhile. The shards have just answered, so this is enough. */
    private static final long SPLIT_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(3);

    /**
     * Creates or deletes the partitions of topics in a data shard, or confirms the topics in the metadata shard.
     *
     * @return for each topic whether its step is done; false: it has more rows to delete
     * @throws io.millrace.error.FaultException if the step has failed for all topics
     */
    List<ItemResult<Boolean>> run(int shard, List<Topic> topics) {
        List<Topic> kept = topics.stream().filter(topic -> !isDeleted(topic)).toList();
        List<Topic> deleted = topics.stream().filter(PartitionSteps::isDeleted).toList();
        if (shard == ShardEntry.METADATA_SHARD) {
            Iterator<ItemResult<Topic>> ready =
                    confirm(kept.stream().filter(topic -> !topic.isSplitting()).toList(), entries::ready);
            Iterator<ItemResult<Topic>> gone = confirm(deleted, entries::gone);
            return topics.stream()
                    .map(topic -> topic.isSplitting() && !isDeleted(topic)
                            ? ItemResult.attempt(() -> endSplit(topic))
                            : (isDeleted(topic) ? gone : ready).next().then(confirmed -> true))
                    .toList();
        }
        long deadlineNanos = nanos.getAsLong() + TIMEOUT_NANOS;
        Set<UUID> unfinished =
                commands.router().run(deadlineNanos, image -> write(image, shard, kept, deleted, deadlineNanos));
        return ItemResult.each(topics, topic -> !unfinished.contains(topic.id()));
    }

    /** Repeats the split of all partitions to learn their log ends, and adds the announced partitions. */
    private boolean endSplit(Topic topic) {
        long deadlineNanos = nanos.getAsLong() + SPLIT_TIMEOUT_NANOS;
        SortedMap<Integer, Long> ends = new TreeMap<>();
        var _ = commands.router().run(deadlineNanos, image -> {
            Topic now = Partitions.asOf(image, topic);
            for (int shard : now.shards()) {
                for (SplitPartitions split : splits(shard, now, topic)) {
                    List<Long> found = commands.execute(new Route(shard, image), split, topic.resource(), deadlineNanos)
                            .ends();
                    IntStream.range(0, found.size())
                            .forEach(i -> ends.put(split.numbers().get(i), found.get(i)));
                }
            }
            return true;
        });
        var _ = entries.endSplit(topic, List.copyOf(ends.values()), epochBases.get());
        return true;
    }

    /** Returns the commands that split the partitions of a topic in a shard. {@code placed} says which shard has them now. */
    private static List<SplitPartitions> splits(int shard, Topic placed, Topic topic) {
        List<Integer> numbers = IntStream.range(0, topic.partitions().size())
                .filter(number -> placed.partitions().get(number).shard() == shard)
                .boxed()
                .toList();
        return Lists.partition(numbers, PARTITIONS_PER_COMMAND).stream()
                .map(some -> new SplitPartitions(topic.id(), some, topic.plannedCount()))
                .toList();
    }

    /**
     * Returns the deleted topics that have more rows. The image may show that partitions have moved since the step was planned.
     * The reconciler then starts again.
     */
    private Set<UUID> write(ClusterImage image, int shard, List<Topic> kept, List<Topic> deleted, long deadlineNanos) {
        Set<UUID> unfinished = new HashSet<>();
        if (!image.shards().containsKey(shard)) {
            return unfinished;
        }
        Route route = new Route(shard, image);
        if (!kept.isEmpty()) {
            commands.executeAll(
                    route,
                    creation(
                            image,
                            shard,
                            kept.stream()
                                    .filter(topic -> !topic.isRestoring() && !hasMoved(image, topic))
                                    .toList()),
                    deadlineNanos);
            onCreated.accept(kept);
        }
        for (List<Topic> some : Lists.partition(deleted, ShardCommands.MAX_DROPPED_TOPICS)) {
            unfinished.addAll(commands.dropTopics(route, Lists.transform(some, Topic::id), deadlineNanos));
        }
        return unfinished;
    }

    private static boolean hasMoved(ClusterImage image, Topic topic) {
        return !Partitions.asOf(image, topic).partitions().equals(topic.partitions());
    }

    private static boolean isDeleted(Topic topic) {
        return topic.state() == Topic.State.DELETING;
    }

    private Iterator<ItemResult<Topic>> confirm(
            List<Topic> topics, Function<List<Topic>, List<ItemResult<Topic>>> write) {
        List<ItemResult<Topic>> results = new ArrayList<>();
        Lists.partition(topics, TopicEntries.MAX_ITEMS).forEach(some -> results.addAll(write.apply(some)));
        return results.iterator();
    }

    /** Returns the commands that create the partitions of topics in a shard, and then split them, set their modes and attach their queues. */
    public static List<ShardCommand<?>> creation(ClusterImage image, int shard, List<Topic> topics) {
        List<NewPartition> partitions = new ArrayList<>();
        for (Topic topic : topics) {
            for (int number = 0; number < topic.partitions().size(); number++) {
                for (Topic.Link link : topic.partitions().get(number).chain()) {
                    if (link.shard() == shard) {
                        partitions.add(new NewPartition(
                                new PartitionId(topic.id(), number),
                                link.epochBase(),
                                link.firstOffset(),
                                writeMode(topic.mode()),
                                topic.mode().version()));
                    }
                }
            }
        }
        List<ShardCommand<?>> all = new ArrayList<>();
        Lists.partition(partitions, PARTITIONS_PER_COMMAND)
                .forEach(some -> all.add(new ShardCommand.CreatePartitions(some)));
        for (Topic topic : topics) {
            // A mirror or a restored topic has the splits of other shards, and must refuse the same batches.
            if (topic.isSplitting() || !topic.splits().isEmpty()) {
                all.addAll(splits(shard, topic, topic));
            }
            if (topic.mode().version() > 0) {
                all.addAll(modeChange(shard, topic));
            }
            for (QueueEntry queue : topic.queues().values()) {
                // A new partition may have records already. Queues in other states are attached by their own requests.
                if (queue.state() == QueueEntry.State.LIVE) {
                    all.add(new OnQueue(topic.id(), OnQueue.ALL, queue.id(), new QueueChange.Attach(true)));
                }
            }
        }
        return all;
    }

    private static List<SetWriteMode> modeChange(int shard, Topic topic) {
        List<Integer> numbers = IntStream.range(0, topic.partitions().size())
                .filter(number -> topic.partitions().get(number).shard() == shard)
                .boxed()
                .toList();
        TopicMode mode = topic.mode();
        return Lists.partition(numbers, PARTITIONS_PER_COMMAND).stream()
                .map(some -> new TreeMap<>(Maps.toMap(
                        some, number -> topic.partitions().get(number).epochBase())))
                .map(bases -> new SetWriteMode(
                        topic.id(), bases, writeMode(mode), mode.version(), mode.isFailover(), mode.needsGap()))
                .toList();
    }

    private static WriteMode writeMode(TopicMode mode) {
        if (mode.readOnly()) {
            return WriteMode.READ_ONLY;
        }
        return mode.isMirrored() ? WriteMode.MIRROR : WriteMode.WRITABLE;
    }
}
