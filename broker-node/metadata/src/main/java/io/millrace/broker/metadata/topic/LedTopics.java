package io.millrace.broker.metadata.topic;

import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.QueueEntry;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.image.TopicSet;
import io.millrace.broker.metadata.replica.SharedChanges;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.metadata.topic.TopicConfirmations.Created;
import io.millrace.replication.shard.Shard;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.ShardCommand;
import io.millrace.replication.state.ShardCommand.OnQueue;
import io.millrace.replication.state.queue.QueueChange;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates and deletes the partitions of queues that one command declared or deleted, in the shards that this broker
 * leads. Their commands share entries, so thousands of queues take a few entries. All commands are idempotent: a new
 * leader begins with every topic that is not complete. A queue is usable once its partition exists. {@link TopicConfirmations}
 * then stores that in the metadata. {@link #changed} is for any thread; the rest runs on one thread.
 */
public final class LedTopics {
    private static final Logger LOG = LoggerFactory.getLogger(LedTopics.class);

    /** Maximum number of topics of a shard that are handled together. */
    private static final int MAX_AT_ONCE = 500;

    /** Topics that follow at least this number of others wait for more, since an entry costs much more than a command. */
    private static final int MANY = 16;

    private static final long GATHER_MILLIS = 400;

    private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(15);
    private static final long PAUSE_MILLIS = 1_000;

    private final Partitions partitions;
    private final SharedChanges changes;
    private final Consumer<List<Topic>> onCreated;
    private final ScheduledExecutorService thread;
    private final LongSupplier nanos;
    private final AtomicBoolean isWoken = new AtomicBoolean();

    // Used on the thread:
    private TopicSet seen = TopicSet.EMPTY;

    /** Topics that are not complete, by the shard of their partition. */
    private final Map<Integer, Set<UUID>> open = new HashMap<>();

    /** The shards with commands in progress. */
    private final Set<Integer> busy = new LinkedHashSet<>();

    private final TopicConfirmations confirmations;

    /**
     * @param onCreated notified of topics whose partitions exist now; must not block
     * @param thread one thread, which is never blocked
     */
    public LedTopics(
            Partitions partitions,
            SharedChanges changes,
            Consumer<List<Topic>> onCreated,
            ScheduledExecutorService thread,
            LongSupplier nanos) {
        this.partitions = partitions;
        this.changes = changes;
        this.onCreated = onCreated;
        this.thread = thread;
        this.nanos = nanos;
        this.confirmations =
                new TopicConfirmations(changes, id -> run(PAUSE_MILLIS, () -> reopen(id)), this::run, nanos);
    }

    /** Applies a change of leaders or metadata. Does not block. */
    public void changed() {
        if (isWoken.compareAndSet(false, true)) {
            run(0, () -> {
                isWoken.set(false);
                follow();
            });
        }
    }

    private void run(long delayMillis, Runnable task) {
        try {
            var unused = thread.schedule(
                    () -> {
                        try {
                            task.run();
                        } catch (RuntimeException e) {
                            LOG.error("Partitions of new or deleted queues are left as they are", e);
                        }
                    },
                    delayMillis,
                    TimeUnit.MILLISECONDS);
        } catch (RejectedExecutionException e) {
            LOG.debug("The broker stops. The next leader completes new and deleted queues", e);
        }
    }

    private void follow() {
        ClusterImage image = partitions.image();
        for (UUID id : image.topics().differingFrom(seen)) {
            Topic before = seen.get(id);
            if (before != null && before.isLeftToLeader()) {
                removeOpen(before);
            }
            addOpen(image.topic(id));
        }
        seen = image.topics();
        open.values().removeIf(Set::isEmpty);
        List.copyOf(open.keySet()).forEach(this::complete);
    }

    private void addOpen(@Nullable Topic topic) {
        if (topic != null && topic.isLeftToLeader()) {
            open.computeIfAbsent(shard(topic), any -> new LinkedHashSet<>()).add(topic.id());
        }
    }

    private void removeOpen(Topic topic) {
        Set<UUID> ofShard = open.get(shard(topic));
        if (ofShard != null) {
            ofShard.remove(topic.id());
        }
    }

    private static int shard(Topic topic) {
        return Partitions.shardOf(topic, 0);
    }

    private void complete(int id) {
        Shard shard = partitions.replica(id);
        if (shard == null || !shard.leadership().leading() || !busy.add(id)) {
            return;
        }
        List<Topic> some = open.getOrDefault(id, Set.of()).stream()
                .limit(MAX_AT_ONCE)
                .flatMap(topic -> Stream.ofNullable(seen.get(topic)))
                .toList();
        List<Topic> declared =
                some.stream().filter(topic -> topic.state() == Topic.State.LIVE).toList();
        List<CompletableFuture<?>> steps = new ArrayList<>();
        steps.add(create(shard, declared).thenRun(() -> run(0, () -> created(shard, declared))));
        some.stream()
                .filter(topic -> topic.state() == Topic.State.DELETING)
                .forEach(topic -> steps.add(delete(shard, topic.id())));
        long gatherMillis = some.size() < MANY || some.size() == MAX_AT_ONCE ? 0 : GATHER_MILLIS;
        var unused = CompletableFuture.allOf(steps.toArray(CompletableFuture[]::new))
                .whenComplete((done, failure) -> {
                    if (failure != null) {
                        LOG.debug("Shard {}: some new or deleted queues are left for the next attempt", id, failure);
                    }
                    run(failure == null ? gatherMillis : PAUSE_MILLIS, () -> {
                        busy.remove(id);
                        follow();
                    });
                });
    }

    /** Creates partitions, and attaches their queues. The shard executes the commands in this order. */
    private CompletableFuture<?> create(Shard shard, List<Topic> topics) {
        if (topics.isEmpty()) {
            return CompletableFuture.completedFuture(true);
        }
        List<ShardCommand<?>> commands = new ArrayList<>();
        commands.add(new ShardCommand.CreatePartitions(topics.stream()
                .map(topic -> {
                    Topic.Link link = topic.partitions().get(0).chain().get(0);
                    return new ShardCommand.NewPartition(
                            new PartitionId(topic.id(), 0), link.epochBase(), link.firstOffset());
                })
                .toList()));
        for (Topic topic : topics) {
            for (QueueEntry queue : topic.queues().values()) {
                commands.add(new OnQueue(topic.id(), 0, queue.id(), new QueueChange.Attach(queue.atStart())));
            }
        }
        return CompletableFuture.allOf(shard.executeTogether(commands, nanos.getAsLong() + TIMEOUT_NANOS)
                .toArray(CompletableFuture[]::new));
    }

    private void created(Shard shard, List<Topic> topics) {
        onCreated.accept(topics);
        for (Topic topic : topics) {
            Topic now = seen.get(topic.id());
            if (now != null && now.state() == Topic.State.LIVE) { // a dropped one is open for its deletion
                removeOpen(topic);
            }
        }
        List<Created> some =
                topics.stream().map(topic -> new Created(shard, topic)).toList();
        if (topics.size() < MANY) {
            confirmations.confirm(some);
        } else {
            confirmations.postpone(some);
        }
    }

    private void reopen(UUID id) {
        addOpen(seen.get(id));
        changed();
    }

    private CompletableFuture<Boolean> delete(Shard shard, UUID topic) {
        return shard.execute(new ShardCommand.DropPartitions(topic), nanos.getAsLong() + TIMEOUT_NANOS)
                .thenCompose(outcome -> outcome.orThrow("shard/" + shard.id()).more()
                        ? CompletableFuture.completedFuture(true) // the next round continues
                        : changes.gone(topic).thenApply(done -> true));
    }
}
