package io.millrace.broker.metadata.topic;

import com.google.common.collect.Lists;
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
import java.util.List;
import java.util.Map;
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
        Map<Integer, ItemResult<Integer>> shards = createPartitions(topics);
        List<ItemResult<Topic>> created = ItemResult.each(topics, topic -> {
            topic.shards()
                    .forEach(shard ->
                            shards.getOrDefault(shard, ItemResult.of(shard)).get());
            attachQueues(topic);
            return topic;
        });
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
        var unused = Parallel.each(deleted, this::dropPartitions);
        return live;
    }

    /** Returns the result of each shard. */
    private Map<Integer, ItemResult<Integer>> createPartitions(List<Topic> topics) {
        Map<Integer, List<NewPartition>> byShard = new HashMap<>();
        for (Topic topic : topics) {
            for (int number = 0; number < topic.partitions().size(); number++) {
                for (Topic.Link link : topic.partitions().get(number).chain()) {
                    byShard.computeIfAbsent(link.shard(), shard -> new ArrayList<>())
                            .add(new NewPartition(
                                    new PartitionId(topic.id(), number), link.epochBase(), link.firstOffset()));
                }
            }
        }
        List<Map.Entry<Integer, List<NewPartition>>> shards = List.copyOf(byShard.entrySet());
        List<ItemResult<Integer>> results = Parallel.each(shards, shard -> {
            for (List<NewPartition> some : Lists.partition(shard.getValue(), PARTITIONS_PER_COMMAND)) {
                execute(shard.getKey(), new ShardCommand.CreatePartitions(some), topics.get(0));
            }
            return shard.getKey();
        });
        Map<Integer, ItemResult<Integer>> done = new HashMap<>();
        for (int i = 0; i < shards.size(); i++) {
            done.put(shards.get(i).getKey(), results.get(i));
        }
        return done;
    }

    private void attachQueues(Topic topic) {
        for (QueueEntry queue : topic.queues().values()) {
            for (int shard : topic.shards()) {
                // Partitions that have the queue already are not changed. New ones may have records already.
                execute(shard, new OnQueue(topic.id(), OnQueue.ALL, queue.id(), new QueueChange.Attach(true)), topic);
            }
        }
    }

    /** Deletes the partitions of topics that are DELETING, and then the topics. */
    List<ItemResult<Topic>> finishDeletion(List<Topic> topics) {
        return ItemResult.together(Parallel.each(topics, this::dropPartitions), entries::gone).stream()
                .map(result -> result.then(topic -> {
                    LOG.info("Topic {} is gone, id {}", topic.qualifiedName(), topic.id());
                    return topic;
                }))
                .toList();
    }

    /** Deletes the topic's partitions in several commands. After a timeout the next attempt continues from there. */
    private Topic dropPartitions(Topic topic) {
        for (int shard : topic.shards()) {
            CommandResult result;
            do {
                result = execute(shard, new ShardCommand.DropPartitions(topic.id()), topic);
            } while (result instanceof CommandResult.PartitionsDropped dropped && dropped.more());
        }
        return topic;
    }

    /** Executes a command for a topic, and throws the shard's refusal. */
    CommandResult execute(int shard, ShardCommand command, Topic topic) {
        CommandResult result = commands.execute(shard, command, topic.resource(), deadlineNanos.getAsLong());
        if (result instanceof CommandResult.Refused refused) {
            throw refused.fault(topic.resource()).asException();
        }
        return result;
    }
}
