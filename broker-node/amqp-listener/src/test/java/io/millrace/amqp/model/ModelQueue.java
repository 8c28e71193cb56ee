package io.millrace.amqp.model;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.millrace.amqp.queue.AmqpQueue;
import io.millrace.amqp.queue.Declaration;
import io.millrace.broker.admission.Admission;
import io.millrace.broker.metadata.image.KeyRange;
import io.millrace.broker.metadata.image.Placement;
import io.millrace.broker.metadata.image.QueueEntry;
import io.millrace.broker.metadata.image.QueueLimits;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.routing.SimulatedReplica;
import io.millrace.broker.metadata.routing.SimulatedShard;
import io.millrace.broker.name.Namespace;
import io.millrace.record.BatchBuilder;
import io.millrace.record.Compression;
import io.millrace.record.RecordHeader;
import io.millrace.record.ReservedHeaders;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.ShardCommand;
import io.millrace.replication.state.queue.QueueChange;
import io.millrace.replication.state.queue.QueueRecord;
import io.millrace.testing.Simulation;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** A queue with random settings on a shard of its own, together with its log and its reference. */
record ModelQueue(
        int shard,
        Usage usage,
        List<Integer> priorities,
        ModelRules rules,
        SimulatedShard log,
        ReferenceQueue reference,
        DeliveryChecker checker) {

    /** A message of this size needs a grant, and a reservation at a broker that relays it. */
    static final int LARGE_BYTES = Admission.SMALL_BYTES + 1_000;

    enum Usage {
        /** An AMQP queue with any number of consumers. */
        COMPETING,
        /** An AMQP queue with one consumer at a time, which must get all messages in order even after a crash. */
        LONE,
        SINGLE_ACTIVE,
        /** A native queue whose messages have keys. */
        KEYED
    }

    static ModelQueue random(Simulation simulation, int shard, Usage usage, boolean isExact) {
        Map<String, @Nullable Object> arguments = new TreeMap<>();
        List<Integer> priorities = List.of(0);
        if (usage != Usage.KEYED && simulation.chance(35)) {
            priorities = List.of(0, 1, isExact ? 255 : 9);
            arguments.put("x-max-priority", priorities.get(2));
        } else if (simulation.chance(35)) {
            arguments.put("x-queue-type", "quorum");
        }
        if (simulation.chance(15)) {
            arguments.put("x-max-length", 2 + simulation.below(6));
        } else if (simulation.chance(10)) {
            arguments.put("x-max-length-bytes", 50 + simulation.below(100));
        }
        if (usage == Usage.SINGLE_ACTIVE) {
            arguments.put("x-single-active-consumer", true);
        }
        Declaration declared = Declaration.of(true, false, false, arguments);
        Declaration declaration = isExact ? declared.forNewQueue() : declared;
        QueueEntry.Settings settings = usage == Usage.KEYED
                ? new QueueEntry.Settings(
                        15_000, 0, true, QueueEntry.Backoff.FIXED, 0, 0, false, 1_000, QueueLimits.NONE, "")
                : declaration.settings();
        String name = "queue" + shard;
        simulation.log(name, "is", usage, usage == Usage.KEYED ? "" : arguments, isExact ? "exact" : "old");
        QueueEntry entry = new QueueEntry(new UUID(2, shard), name, QueueEntry.State.LIVE, true, settings);
        Topic topic = topic(shard, entry, usage == Usage.KEYED ? Map.of() : declaration.stored());
        ModelRules rules = new ModelRules(simulation, new AmqpQueue(topic, entry));
        ReferenceQueue reference = new ReferenceQueue(simulation, name, rules);
        return new ModelQueue(
                shard,
                usage,
                priorities,
                rules,
                new SimulatedShard(simulation, shard, new QueueWrites(reference)),
                reference,
                new DeliveryChecker(simulation, usage, reference));
    }

    private static Topic topic(int shard, QueueEntry entry, Map<String, String> stored) {
        Topic.Partition partition =
                new Topic.Partition(KeyRange.divide(1).get(0), List.of(), List.of(new Topic.Link(shard, 0, 0)));
        return new Topic(
                new UUID(1, shard),
                Namespace.DEFAULT,
                entry.name(),
                Topic.State.LIVE,
                Placement.CLIENT,
                1,
                List.of(partition),
                Map.of(),
                stored,
                List.of(),
                Map.of(entry.name(), entry));
    }

    AmqpQueue declared() {
        return rules.queue();
    }

    String name() {
        return declared().name();
    }

    PartitionId partition() {
        return new PartitionId(declared().topic().id(), 0);
    }

    /** Commits the entry that creates the partition and the queue. */
    void create() {
        List<ShardCommand<?>> commands = List.of(
                new ShardCommand.CreatePartitions(List.of(new ShardCommand.NewPartition(partition(), 0, 0))),
                new ShardCommand.OnQueue(partition(), declared().entry().id(), new QueueChange.Attach(true)));
        log.initialize(commands);
    }

    /** Appends messages at the leader, if there is one. The first byte of a body tells the reference its priority. */
    void publish(Simulation simulation, int count, boolean isLarge) {
        BatchBuilder batch = new BatchBuilder(256);
        for (int i = 0; i < count; i++) {
            int priority = simulation.oneOf(priorities);
            byte[] body = new byte[isLarge ? LARGE_BYTES : 1 + simulation.below(40)];
            body[0] = (byte) priority;
            batch.append(
                    simulation.instant().toEpochMilli(),
                    usage == Usage.KEYED ? new byte[] {(byte) ('a' + simulation.below(4))} : null,
                    body,
                    headers(priority));
        }
        SimulatedReplica leader = log.leader();
        if (leader != null) {
            var _ = leader.shard().append(partition(), batch.build(Compression.NONE), Long.MAX_VALUE);
        }
    }

    private List<RecordHeader> headers(int priority) {
        List<RecordHeader> headers = new ArrayList<>();
        if (priority > 0) {
            headers.add(new RecordHeader(
                    ReservedHeaders.PRIORITY, Integer.toString(priority).getBytes(UTF_8)));
        }
        long ttlMillis = rules.current().messageTtlMillis(null);
        if (ttlMillis >= 0) {
            headers.add(new RecordHeader(
                    ReservedHeaders.TTL_MILLIS, Long.toString(ttlMillis).getBytes(UTF_8)));
        }
        return headers;
    }

    /** Returns the offsets of the dead rows at the leader, which must exist. */
    List<Long> deadRows() {
        return Objects.requireNonNull(log.leader())
                .shard()
                .queues()
                .dead(partition(), declared().entry().id(), 0, Integer.MAX_VALUE)
                .stream()
                .map(QueueRecord::offset)
                .toList();
    }

    /** Copies the dead messages that the leader shows, and then removes them from the queue. */
    void passOnDeadLetters() {
        List<Long> dead = log.leader() == null ? List.of() : deadRows();
        if (!dead.isEmpty()) {
            order(new QueueChange.Forget(dead));
        }
    }

    /** Submits a change at the leader, if there is one. */
    void order(QueueChange change) {
        SimulatedReplica leader = log.leader();
        if (leader != null) {
            var _ = leader.shard()
                    .execute(
                            new ShardCommand.OnQueue(
                                    partition(), declared().entry().id(), change),
                            Long.MAX_VALUE);
        }
    }

    @Override
    public String toString() {
        return name();
    }
}
