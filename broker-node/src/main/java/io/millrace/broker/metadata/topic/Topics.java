package io.millrace.broker.metadata.topic;

import io.millrace.broker.access.Caller;
import io.millrace.broker.access.Operation;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.ClusterImage.NewTopic;
import io.millrace.broker.metadata.image.Formats;
import io.millrace.broker.metadata.image.Placement;
import io.millrace.broker.metadata.image.QueueEntry;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.image.TopicChanges;
import io.millrace.broker.metadata.image.TopicConfig;
import io.millrace.broker.metadata.image.TopicQuantities;
import io.millrace.broker.metadata.replica.MetadataShard;
import io.millrace.broker.metadata.routing.Bounds;
import io.millrace.broker.metadata.routing.Numbers;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.metadata.routing.ShardCommands;
import io.millrace.broker.name.TopicName;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import io.millrace.replication.state.CommandResult;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.ShardCommand;
import io.millrace.replication.state.ShardCommand.OnQueue;
import io.millrace.replication.state.queue.QueueChange;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates, alters and deletes topics. Creation and deletion span shards and are sagas. First the intent is committed in
 * the metadata (CREATING, DELETING). Then idempotent commands are sent to the data shards. Then the end is committed in
 * the metadata (LIVE, gone). {@link #reconcile} resumes sagas that a crash or a fault interrupted.
 *
 * <p>Thread safe; calls block until their deadline at most.
 */
public record Topics(
        MetadataShard metadata,
        Partitions partitions,
        ShardCommands commands,
        Limits limits,
        TopicConfigs configs,
        RandomGenerator random,
        LongSupplier nanos) {
    private static final Logger LOG = LoggerFactory.getLogger(Topics.class);

    /** Maximum number of partitions that one command creates, so that the entry's header stays small. */
    private static final int PARTITIONS_PER_COMMAND = 500;

    /**
     * The limits for topics.
     *
     * @param maxPartitions of one topic
     * @param allPartitions of all topics together
     */
    public record Limits(int defaultPartitions, int maxPartitions, int allPartitions, int maxBatchBytes) {}

    /**
     * A client's request for a topic; 0 partitions or replication: the default.
     *
     * @param beside the topic whose shards are to store its partitions; empty: any. Its number of partitions is then
     * the default
     * @param foreignConfig settings of another protocol, which are stored and have no effect
     */
    public record Request(
            String name,
            int partitions,
            int replication,
            Placement placement,
            Map<String, String> config,
            String beside,
            Map<String, String> foreignConfig) {
        public Request {
            config = Map.copyOf(config);
            foreignConfig = Map.copyOf(foreignConfig);
        }

        public Request(
                String name,
                int partitions,
                int replication,
                Placement placement,
                Map<String, String> config,
                String beside) {
            this(name, partitions, replication, placement, config, beside, Map.of());
        }
    }

    public TopicConfig effectiveConfig(Topic topic) {
        return configs.of(topic);
    }

    /**
     * Creates a topic, and returns it once it is LIVE. With {@code validateOnly}, returns the topic that would be
     * created.
     */
    public Topic create(Caller caller, Request request, boolean validateOnly, long deadlineNanos) {
        caller.requireTopic(Operation.CREATE, request.name());
        NewTopic wanted = checked(caller, request);
        if (validateOnly) {
            return created(metadata.image().create(wanted), wanted);
        }
        Topic topic = require(metadata.create(wanted).topic(wanted.id()), wanted.name());
        finishCreation(topic, deadlineNanos);
        return require(metadata.image().topic(wanted.id()), wanted.name());
    }

    /** Checks a request, and returns the topic to be created. */
    public NewTopic checked(Caller caller, Request request) {
        String resource = Topic.resource(request.name());
        throwIf(TopicName.fault(request.name()));
        Topic beside = request.beside().isEmpty() ? null : partitions.topic(caller, request.beside());
        int usual = beside == null
                ? limits.defaultPartitions()
                : beside.partitions().size();
        int count = request.partitions() == 0 ? usual : request.partitions();
        throwIf(tooMany(resource, count, count));
        Map<String, String> config = TopicQuantities.plain(request.config());
        throwIf(TopicConfig.fault(resource, config, limits.maxBatchBytes()));
        return new NewTopic(
                newId(),
                caller.namespace(),
                request.name(),
                count,
                request.replication() == 0 ? metadata.image().replication() : request.replication(),
                request.placement(),
                config,
                request.foreignConfig(),
                List.of(),
                beside == null ? null : beside.id());
    }

    /**
     * Returns a fault if a topic may not have {@code count} partitions, or the cluster not {@code more} than today.
     */
    private @Nullable Fault tooMany(String resource, int count, int more) {
        if (count < 1 || count > limits.maxPartitions()) {
            return Fault.of(
                    ErrorCode.INVALID_REQUEST,
                    resource,
                    count + " partitions are asked for; a topic has 1 to " + limits.maxPartitions()
                            + " (limits.max-partitions-per-topic).",
                    new Fault.LimitHit("limits.max-partitions-per-topic", limits.maxPartitions(), count));
        }
        long all = metadata.image().topics().partitions() + more;
        return all <= limits.allPartitions()
                ? null
                : Fault.of(
                        ErrorCode.INVALID_REQUEST,
                        resource,
                        "No partition is created: with " + more + " more, the cluster would have " + all
                                + ", and limits.partitions allows " + limits.allPartitions()
                                + ". Delete topics that are no longer used, or raise the limit on all brokers.",
                        new Fault.LimitHit("limits.partitions", limits.allPartitions(), all));
    }

    private UUID newId() {
        UUID id;
        do {
            id = new UUID(random.nextLong(), random.nextLong());
        } while (!isAllowed(id));
        return id;
    }

    /**
     * Whether Kafka's clients accept a topic id: 0 and 1 have a meaning of their own, and tools take a text that begins
     * with a hyphen for an option. It begins so if the first six bits are 62.
     */
    static boolean isAllowed(UUID id) {
        boolean isReserved = id.getMostSignificantBits() == 0 && (id.getLeastSignificantBits() & ~1L) == 0;
        return !isReserved && id.getMostSignificantBits() >>> 58 != 62;
    }

    private static Topic created(ClusterImage.Outcome outcome, NewTopic wanted) {
        if (outcome instanceof ClusterImage.Outcome.Refused refused) {
            throw refused.fault().asException();
        }
        ClusterImage.Outcome.Changed changed = (ClusterImage.Outcome.Changed) outcome;
        return require(changed.image().topic(wanted.id()), wanted.name());
    }

    private void finishCreation(Topic topic, long deadlineNanos) {
        for (int shard : topic.shards()) {
            List<ShardCommand.NewPartition> all = partitionsIn(topic, shard);
            for (int from = 0; from < all.size(); from += PARTITIONS_PER_COMMAND) {
                int to = Math.min(all.size(), from + PARTITIONS_PER_COMMAND);
                execute(shard, new ShardCommand.CreatePartitions(all.subList(from, to)), topic, deadlineNanos);
            }
            for (QueueEntry queue : topic.queues().values()) {
                // Partitions that have the queue already are not changed. New ones may have records already.
                QueueChange attach = new QueueChange.Attach(true);
                execute(shard, new OnQueue(topic.id(), OnQueue.ALL, queue.id(), attach), topic, deadlineNanos);
            }
        }
        try {
            metadata.ready(topic.id());
        } catch (FaultException e) {
            if (e.fault().code() == ErrorCode.UNKNOWN_TOPIC) {
                // The topic was deleted meanwhile, possibly before the shards received that deletion: they must not
                // keep it.
                for (int shard : topic.shards()) {
                    drop(shard, topic, deadlineNanos);
                }
            }
            throw e;
        }
        LOG.info(
                "Topic {} is there: {} partitions, id {}",
                topic.qualifiedName(),
                topic.partitions().size(),
                topic.id());
    }

    private static List<ShardCommand.NewPartition> partitionsIn(Topic topic, int shard) {
        List<ShardCommand.NewPartition> found = new ArrayList<>();
        for (int number = 0; number < topic.partitions().size(); number++) {
            for (Topic.Link link : topic.partitions().get(number).chain()) {
                if (link.shard() == shard) {
                    found.add(new ShardCommand.NewPartition(
                            new PartitionId(topic.id(), number), link.epochBase(), link.firstOffset()));
                }
            }
        }
        return found;
    }

    /** Deletes a topic. Returns once no shard has data of the topic any more. */
    public void delete(Caller caller, String name, long deadlineNanos) {
        caller.requireTopic(Operation.DELETE, name);
        Topic topic = partitions.anyTopic(caller, name);
        metadata.delete(topic.id());
        finishDeletion(topic, deadlineNanos);
    }

    private void finishDeletion(Topic topic, long deadlineNanos) {
        for (int shard : topic.shards()) {
            drop(shard, topic, deadlineNanos);
        }
        metadata.gone(topic.id());
        LOG.info("Topic {} is gone, id {}", topic.qualifiedName(), topic.id());
    }

    /** Deletes the topic's partitions in several commands. After a timeout the next attempt continues from there. */
    private void drop(int shard, Topic topic, long deadlineNanos) {
        CommandResult result;
        do {
            result = execute(shard, new ShardCommand.DropPartitions(topic.id()), topic, deadlineNanos);
        } while (result instanceof CommandResult.PartitionsDropped dropped && dropped.more());
    }

    /**
     * Deletes the records of partitions below the given offsets, for ever. All offsets are checked before any partition
     * is trimmed. After a fault, a retry continues from there.
     *
     * @param starts by number of the partition
     * @return the new log starts
     */
    public SortedMap<Integer, Long> trim(Caller caller, String name, Map<Integer, Long> starts, long deadlineNanos) {
        caller.requireTopic(Operation.DELETE, name);
        Topic topic = partitions.topic(caller, name);
        starts.keySet().forEach(number -> Partitions.shardOf(topic, number));
        Map<Integer, Bounds> held = bounds(topic, Numbers.ALL, deadlineNanos);
        starts.forEach((number, start) -> throwIf(trimFault(topic, number, start, held.get(number))));
        SortedMap<Integer, Long> begun = new TreeMap<>();
        starts.forEach((number, start) -> begun.put(number, trim(topic, number, start, deadlineNanos)));
        return begun;
    }

    private static @Nullable Fault trimFault(Topic topic, int number, long start, @Nullable Bounds held) {
        String resource = Topic.resource(topic.name(), number);
        if (start < 0) {
            return Fault.of(ErrorCode.INVALID_REQUEST, resource, "An offset is 0 or more, not " + start + ".");
        }
        return held == null || start <= held.logEnd()
                ? null
                : Fault.of(
                        ErrorCode.OFFSET_OUT_OF_RANGE,
                        resource,
                        "The partition ends at " + held.logEnd() + ": it cannot begin at " + start + ".",
                        new Fault.OffsetRange(held.logStart(), held.logEnd(), held.logEnd(), held.logEnd()));
    }

    /** Trims a partition in several commands. */
    private long trim(Topic topic, int number, long start, long deadlineNanos) {
        ShardCommand trim = new ShardCommand.TrimPartition(new PartitionId(topic.id(), number), start);
        while (true) {
            CommandResult result = execute(Partitions.shardOf(topic, number), trim, topic, deadlineNanos);
            if (!(result instanceof CommandResult.PartitionTrimmed trimmed)) {
                throw new IllegalStateException("a trim is answered with " + result);
            }
            if (trimmed.logStart() >= start) {
                LOG.info(
                        "Partition {} of topic {} begins at {} now, on request",
                        number,
                        topic.qualifiedName(),
                        trimmed.logStart());
                return trimmed.logStart();
            }
        }
    }

    private CommandResult execute(int shard, ShardCommand command, Topic topic, long deadlineNanos) {
        CommandResult result = commands.execute(shard, command, topic.resource(), deadlineNanos);
        if (result instanceof CommandResult.Refused refused) {
            throw refused.fault(topic.resource()).asException();
        }
        return result;
    }

    /** Returns the offsets and sizes of some of the partitions, by number, from their leaders. */
    public Map<Integer, Bounds> bounds(Topic topic, Numbers wanted, long deadlineNanos) {
        return commands.bounds(topic, wanted, deadlineNanos);
    }

    /** Sets and removes settings. With {@code validateOnly}, returns the topic as it would be. */
    public Topic alter(
            Caller caller, String name, Map<String, String> wanted, List<String> reset, boolean validateOnly) {
        return alter(
                caller, name, new TopicChanges.Settings(wanted, Set.copyOf(reset), Map.of(), Set.of()), validateOnly);
    }

    /** As {@link #alter(Caller, String, Map, List, boolean)}, also for settings of another protocol. */
    public Topic alter(Caller caller, String name, TopicChanges.Settings wanted, boolean validateOnly) {
        caller.requireTopic(Operation.ALTER_CONFIGS, name);
        Topic topic = partitions.topic(Caller.BROKER.in(caller.namespace()), name);
        Map<String, String> set = TopicQuantities.plain(wanted.set());
        throwIf(TopicConfig.fault(topic.resource(), set, limits.maxBatchBytes()));
        throwIf(TopicConfig.unknownKey(topic.resource(), List.copyOf(wanted.reset())));
        if (wanted.hasForeign()) {
            Formats.require(Formats.SECOND, metadata.image(), "A change of Kafka's own settings");
        }
        TopicChanges.Settings change =
                new TopicChanges.Settings(set, wanted.reset(), wanted.foreign(), wanted.foreignReset());
        if (validateOnly) {
            return changed(TopicChanges.alter(metadata.image(), topic.id(), change), topic);
        }
        return require(metadata.alter(topic.id(), change).topic(topic.id()), name);
    }

    private static Topic changed(ClusterImage.Outcome outcome, Topic before) {
        if (outcome instanceof ClusterImage.Outcome.Refused refused) {
            throw refused.fault().asException();
        }
        return outcome instanceof ClusterImage.Outcome.Changed changed
                ? require(changed.image().topic(before.id()), before.name())
                : before;
    }

    /**
     * Adds partitions, so that the topic has {@code count}; returns the topic once they can be used. Records of a key
     * may then be written to another partition than earlier ones. With {@code validateOnly}, returns the topic as it
     * would be.
     */
    public Topic addPartitions(Caller caller, String name, int count, boolean validateOnly, long deadlineNanos) {
        caller.requireTopic(Operation.ALTER, name);
        Topic topic = partitions.topic(caller, name);
        Formats.require(Formats.SECOND, metadata.image(), "Adding partitions");
        throwIf(tooMany(topic.resource(), count, count - topic.partitions().size()));
        if (validateOnly) {
            return changed(TopicChanges.addPartitions(metadata.image(), topic.id(), count), topic);
        }
        Topic growing = require(metadata.addPartitions(topic.id(), count).topic(topic.id()), name);
        finishCreation(growing, deadlineNanos);
        return require(metadata.image().topic(topic.id()), name);
    }

    /**
     * Completes creations and deletions that were interrupted. A fault of one topic is logged, and the next call
     * retries it. Returns how many are still incomplete.
     */
    public int reconcile(long timeoutNanos) {
        int unfinished = 0;
        List<Topic> halfway = metadata.image().topics().all().stream()
                .filter(topic -> topic.state() != Topic.State.LIVE || topic.isGrowing())
                .filter(topic -> !topic.isLeftToLeader())
                .toList();
        for (Topic topic : halfway) {
            try {
                long deadline = nanos.getAsLong() + timeoutNanos;
                if (topic.state() == Topic.State.DELETING) {
                    finishDeletion(topic, deadline);
                } else {
                    finishCreation(topic, deadline);
                }
            } catch (FaultException e) {
                unfinished++;
                LOG.warn("Topic {} stays {}: {}", topic.qualifiedName(), topic.state(), e.getMessage());
            }
        }
        return unfinished;
    }

    private static Topic require(@Nullable Topic topic, String name) {
        if (topic == null) {
            throw Fault.of(ErrorCode.UNKNOWN_TOPIC, Topic.resource(name), "There is no such topic.")
                    .asException();
        }
        return topic;
    }

    private static void throwIf(@Nullable Fault fault) {
        if (fault != null) {
            throw fault.asException();
        }
    }
}
