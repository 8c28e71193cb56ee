package io.millrace.broker.queue.admin;

import io.millrace.broker.access.Caller;
import io.millrace.broker.cluster.LeaderTable;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.QueueEntry;
import io.millrace.broker.metadata.image.SelectedTopics;
import io.millrace.broker.metadata.image.ShardEntry;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.name.Namespace;
import io.millrace.broker.periodic.TaskFailures;
import io.millrace.broker.produce.PlainRecords;
import io.millrace.broker.produce.PlainRecords.Plain;
import io.millrace.broker.queue.admin.QueueAdmin.Named;
import io.millrace.broker.queue.source.Loaded;
import io.millrace.broker.queue.source.RecordLoader;
import io.millrace.broker.queue.source.RecordSource;
import io.millrace.broker.queue.worker.Delivery;
import io.millrace.broker.quota.Tenant;
import io.millrace.broker.quota.Throttle;
import io.millrace.error.FaultException;
import io.millrace.record.LogRecord;
import io.millrace.replication.shard.Shard;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.ShardCommand.OnQueue;
import io.millrace.replication.state.queue.QueueChange;
import io.millrace.replication.state.queue.QueueRecord;
import io.millrace.v1.PublishResult;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies dead messages to the dead-letter topics of their queues, and then removes them from the queues. The dead
 * messages of one partition are copied to one partition, in order. The broker that leads the target partition copies
 * them, and reads the queue's state from its own replica. If it has none, the queue's leader copies them.
 * After a crash between the two steps a message is copied
 * again, under the same message id.
 *
 * <p>Thread safe. Copies block, and run one at a time: otherwise two of them would copy the same message.
 */
public final class DeadLetters {
    /** The name of the periodic task that copies them. */
    public static final String TASK = "dead-letters";

    private static final Logger LOG = LoggerFactory.getLogger(DeadLetters.class);

    /** Maximum number of dead messages that are copied together. Their read limits their size. */
    private static final int AT_ONCE = 50;

    private final QueueAdmin admin;
    private final Partitions partitions;
    private final RecordLoader loader;
    private final DeadLetterCalls calls;
    private final TaskFailures failures;
    private final LongSupplier nanos;

    private final SelectedTopics copied = new SelectedTopics(DeadLetters::hasTarget);

    /** Offsets that were copied and removed, which this broker's replica may not have applied yet. */
    private final Map<Source, Set<Long>> done = new HashMap<>();

    /** A namespace keeps its place in the line for its quota from one pass to the next. */
    private final Map<Namespace, Throttle> throttles = new HashMap<>();

    private record Source(UUID queue, int partition) {}

    public DeadLetters(
            QueueAdmin admin,
            Partitions partitions,
            RecordLoader loader,
            PlainRecords publisher,
            TaskFailures failures,
            LongSupplier nanos) {
        this.admin = admin;
        this.partitions = partitions;
        this.loader = loader;
        this.calls = new DeadLetterCalls(partitions, publisher, admin.commands().router());
        this.failures = failures;
        this.nanos = nanos;
    }

    DeadLetterCalls calls() {
        return calls;
    }

    /** Copies the current dead messages. A fault is logged, and the rest of the queue is left for the next call. */
    public synchronized void copy(long timeoutNanos) {
        Collection<Topic> topics = copied.in(partitions.image().topics());
        topics.forEach(topic -> copy(topic, timeoutNanos));
        Set<UUID> queues = topics.stream()
                .flatMap(topic -> topic.queues().values().stream())
                .map(QueueEntry::id)
                .collect(Collectors.toSet());
        done.keySet().removeIf(source -> !queues.contains(source.queue()));
        throttles
                .keySet()
                .removeIf(namespace -> !partitions.image().namespaces().contains(namespace));
    }

    /** Does the same for the queues of one topic. */
    public synchronized void copy(UUID id, long timeoutNanos) {
        Topic topic = partitions.image().topic(id);
        if (topic != null) {
            copy(topic, timeoutNanos);
        }
    }

    private void copy(Topic topic, long timeoutNanos) {
        topic.queues().values().stream()
                .filter(DeadLetters::hasTarget)
                .forEach(queue -> copy(new Named(topic, queue), timeoutNanos));
    }

    /** Whether a queue of a topic has a dead-letter topic. Any thread; does not block. */
    public boolean isCopied(UUID id) {
        Topic topic = partitions.image().topic(id);
        return topic != null && hasTarget(topic);
    }

    private static boolean hasTarget(Topic topic) {
        return topic.queues().values().stream().anyMatch(DeadLetters::hasTarget);
    }

    private static boolean hasTarget(QueueEntry queue) {
        return (queue.isActive() || queue.isDraining())
                && !queue.settings().deadLetterTopic().isEmpty();
    }

    private void copy(Named known, long timeoutNanos) {
        QueueEntry queue = known.queue();
        try {
            Topic to = partitions.topic(
                    Caller.BROKER.in(known.topic().namespace()),
                    queue.settings().deadLetterTopic());
            for (int number : QueueAdmin.numbers(known, -1)) {
                // The letters of a key stay in one partition, and so in order, when either topic grows.
                int target = known.topic().splits().root(number)
                        % to.splits().firstCount(to.partitions().size());
                if (isCopiedHere(known.topic(), number, to, target)) {
                    copy(known, number, to, target, nanos.getAsLong() + timeoutNanos);
                }
            }
            failures.succeeded(queue.id());
        } catch (FaultException e) {
            String problem = String.valueOf(e.getMessage());
            if (failures.failed(queue.id(), problem)) {
                LOG.warn(
                        "Failed to copy the dead messages of queue {} to its dead-letter topic; will retry: {}",
                        known.qualifiedName(),
                        problem);
            }
        }
    }

    private boolean isCopiedHere(Topic from, int number, Topic to, int target) {
        ClusterImage image = partitions.image();
        ShardEntry source = image.shards().get(Partitions.shardOf(from, number));
        int leader = partitions.leader(Partitions.shardOf(to, target)).broker();
        boolean lacksReplica = source != null
                && leader != LeaderTable.UNKNOWN
                && !source.replicas().contains(leader);
        return lacksReplica ? isLedHere(from, number) : isLedHere(to, target);
    }

    private boolean isLedHere(Topic topic, int partition) {
        try {
            var _ = partitions.place(topic, partition);
            return true;
        } catch (FaultException e) {
            return false;
        }
    }

    private void copy(Named known, int number, Topic to, int target, long deadlineNanos) {
        UUID queue = known.queue().id();
        Shard shard = admin.replica(known, number);
        PartitionId id = new PartitionId(known.topic().id(), number);
        RecordSource source = new RecordSource(new Partitions.Place(known.topic(), id, shard), queue);
        Set<Long> copiedBefore = done.computeIfAbsent(new Source(queue, number), any -> new HashSet<>());
        Set<Long> seen = new HashSet<>();
        List<QueueRecord> dead = shard.queues().dead(id, queue, 0, AT_ONCE);
        Tenant tenant = loader.admission().tenant(Caller.BROKER.in(to.namespace()));
        Throttle throttle = throttles.computeIfAbsent(to.namespace(), any -> tenant.newCopyThrottle());
        while (!dead.isEmpty()) {
            if (!known.queue().isDraining()) {
                tenant.requireStorage();
            }
            if (deadlineNanos - nanos.getAsLong() <= 0 || !throttle.acquire(1, () -> {})) {
                return;
            }
            dead.forEach(one -> seen.add(one.offset()));
            List<QueueRecord> open = dead.stream()
                    .filter(one -> !copiedBefore.contains(one.offset()))
                    .toList();
            TreeSet<Long> offsets =
                    open.stream().map(QueueRecord::offset).collect(Collectors.toCollection(TreeSet::new));
            // The grant is not held during the publish, which may wait for a full disk. Only one copy runs at a time.
            RecordSource.Selected found;
            try (Loaded<RecordSource.Selected> loaded = loader.await(
                    source.place().resource(), memory -> source.getDead(offsets, memory), deadlineNanos, nanos)) {
                found = loaded.value();
            }
            List<Long> copied = publish(known, number, open, found.records(), to, target, deadlineNanos);
            throttle.charge(found.records().values().stream()
                    .filter(record -> copied.contains(record.offset()))
                    .mapToLong(Delivery::sizeOf)
                    .sum());
            if (!copied.isEmpty()) {
                var _ = admin.execute(
                        new OnQueue(id, queue, new QueueChange.Forget(copied)),
                        known.queue().resource(),
                        deadlineNanos);
                copiedBefore.addAll(copied);
            }
            dead = shard.queues()
                    .dead(
                            id,
                            queue,
                            Math.min(found.end(), dead.get(dead.size() - 1).offset() + 1),
                            AT_ONCE);
        }
        copiedBefore.retainAll(seen); // the rows of the others are deleted
    }

    /** Publishes dead messages and returns the offsets of those that are stored. */
    private List<Long> publish(
            Named known,
            int number,
            List<QueueRecord> dead,
            Map<Long, LogRecord> records,
            Topic to,
            int target,
            long deadlineNanos) {
        List<Long> offsets = new ArrayList<>();
        List<Plain> letters = new ArrayList<>();
        for (QueueRecord one : dead) {
            LogRecord record = records.get(one.offset());
            Plain letter = record == null ? null : DeadLetter.of(known, number, one, record, target);
            if (letter != null) {
                offsets.add(one.offset());
                letters.add(letter);
            }
        }
        if (letters.isEmpty()) {
            return List.of();
        }
        List<PublishResult> placed =
                calls.publish(to, target, letters, deadlineNanos).getResultsList();
        List<Long> copied = new ArrayList<>();
        for (int i = 0; i < placed.size(); i++) {
            if (!placed.get(i).hasError()) {
                copied.add(offsets.get(i));
            } else {
                LOG.debug(
                        "Failed to dead-letter the message at offset {} of queue {}: {}",
                        offsets.get(i),
                        known.qualifiedName(),
                        placed.get(i).getError().getMessage());
            }
        }
        return copied;
    }
}
