package io.millrace.broker.metadata.topic;

import com.google.common.collect.Lists;
import io.millrace.broker.metadata.image.Formats;
import io.millrace.broker.metadata.image.QueueEntry;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.replica.TopicEntries;
import io.millrace.broker.metadata.routing.ItemResult;
import io.millrace.broker.metadata.routing.Parallel;
import io.millrace.broker.metadata.routing.ShardCommands;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.replication.state.CommandResult;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.ShardCommand;
import io.millrace.replication.state.ShardCommand.NewPartition;
import io.millrace.replication.state.ShardCommand.OnQueue;
import io.millrace.replication.state.queue.QueueChange;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Completes creations and deletions whose intent is in the metadata. It sends idempotent commands to the data shards,
 * and then commits the end in the metadata. All topics of a call take each step together. Blocks; thread safe.
 *
 * @param deadlineNanos returns the deadline of the next command
 */
record TopicSagas(TopicEntries entries, ShardCommands commands, LongSupplier deadlineNanos) {
    private static final Logger LOG = LoggerFactory.getLogger(TopicSagas.class);

    /** Maximum number of partitions that one command creates, so that the entry's header stays small. */
    private static final int PARTITIONS_PER_COMMAND = 500;

    /** Creates the partitions of new or growing topics, and makes the topics LIVE. */
    List<ItemResult<Topic>> finishCreation(List<Topic> topics) {
        List<ItemResult<Topic>> created = inShards(topics, this::createPartitions).stream()
                .map(result -> result.then(this::attachQueues))
                .toList();
        List<ItemResult<Topic>> live = ItemResult.together(created, entries::ready);
        List<Topic> deleted = new ArrayList<>();
        for (int i = 0; i < topics.size(); i++) {
            Topic topic = topics.get(i);
            Fault fault = live.get(i).fault();
            if (fault == null) {
                LOG.info(
                        "Topic {} is there: {} partitions, id {}",
                        topic.qualifiedName(),
                        topic.partitions().size(),
                        topic.id());
            } else if (fault.code() == ErrorCode.UNKNOWN_TOPIC) {
                deleted.add(topic);
            }
        }
        // Their shards may have received the deletion before the creation, and must not keep the partitions.
        var unused = inShards(deleted, this::dropPartitions);
        return live;
    }

    /** Runs a step in all shards concurrently, each with its topics. A topic fails with the first of its shards. */
    private static List<ItemResult<Topic>> inShards(List<Topic> topics, BiConsumer<Integer, List<Topic>> step) {
        Map<Integer, List<Topic>> byShard = new HashMap<>();
        for (Topic topic : topics) {
            topic.shards()
                    .forEach(shard -> byShard.computeIfAbsent(shard, any -> new ArrayList<>())
                            .add(topic));
        }
        List<Map.Entry<Integer, List<Topic>>> shards = List.copyOf(byShard.entrySet());
        List<ItemResult<Integer>> results = Parallel.each(shards, shard -> {
            step.accept(shard.getKey(), shard.getValue());
            return shard.getKey();
        });
        Map<UUID, Fault> faults = new HashMap<>();
        for (int i = 0; i < shards.size(); i++) {
            Fault fault = results.get(i).fault();
            if (fault != null) {
                shards.get(i).getValue().forEach(topic -> faults.putIfAbsent(topic.id(), fault));
            }
        }
        return topics.stream()
                .map(topic -> {
                    Fault fault = faults.get(topic.id());
                    return fault == null ? ItemResult.of(topic) : ItemResult.<Topic>failed(fault);
                })
                .toList();
    }

    private void createPartitions(int shard, List<Topic> topics) {
        List<NewPartition> all = new ArrayList<>();
        for (Topic topic : topics) {
            for (int number = 0; number < topic.partitions().size(); number++) {
                for (Topic.Link link : topic.partitions().get(number).chain()) {
                    if (link.shard() == shard) {
                        all.add(new NewPartition(
                                new PartitionId(topic.id(), number), link.epochBase(), link.firstOffset()));
                    }
                }
            }
        }
        for (List<NewPartition> some : Lists.partition(all, PARTITIONS_PER_COMMAND)) {
            execute(shard, new ShardCommand.CreatePartitions(some), topics.get(0));
        }
    }

    private Topic attachQueues(Topic topic) {
        for (QueueEntry queue : topic.queues().values()) {
            for (int shard : topic.shards()) {
                // Partitions that have the queue already are not changed. New ones may have records already.
                execute(shard, new OnQueue(topic.id(), OnQueue.ALL, queue.id(), new QueueChange.Attach(true)), topic);
            }
        }
        return topic;
    }

    /** Deletes the partitions of topics that are DELETING, and then the topics. */
    List<ItemResult<Topic>> finishDeletion(List<Topic> topics) {
        return ItemResult.together(inShards(topics, this::dropPartitions), entries::gone).stream()
                .map(result -> result.then(topic -> {
                    LOG.info("Topic {} is gone, id {}", topic.qualifiedName(), topic.id());
                    return topic;
                }))
                .toList();
    }

    /** Deletes the partitions of small topics together, and then what is left of the others. */
    private void dropPartitions(int shard, List<Topic> topics) {
        for (List<Topic> some : Lists.partition(topics, ShardCommands.MAX_DROPPED_TOPICS)) {
            List<UUID> ids = some.stream().map(Topic::id).toList();
            Set<UUID> unfinished = new HashSet<>(
                    entries.metadata().image().formats() < Formats.THIRD
                            ? ids
                            : commands.dropTopics(shard, ids, deadlineNanos.getAsLong()));
            List<Topic> large = some.stream()
                    .filter(topic -> unfinished.contains(topic.id()))
                    .toList();
            Parallel.each(large, topic -> dropRest(shard, topic)).forEach(ItemResult::get);
        }
    }

    /** Deletes a topic's partitions in several commands. After a timeout the next attempt continues from there. */
    private Topic dropRest(int shard, Topic topic) {
        ShardCommand.PartitionsDropped result;
        do {
            result = execute(shard, new ShardCommand.DropPartitions(topic.id()), topic);
        } while (result.more());
        return topic;
    }

    /** Executes a command for a topic, and throws the shard's refusal. */
    <R extends CommandResult> R execute(int shard, ShardCommand<R> command, Topic topic) {
        return commands.execute(shard, command, topic.resource(), deadlineNanos.getAsLong());
    }
}
