package io.millrace.broker.metadata.topic;

import io.millrace.broker.coordinator.Coordinator;
import io.millrace.broker.coordinator.CoordinatorRuntime;
import io.millrace.broker.coordinator.CoordinatorThread;
import io.millrace.broker.coordinator.LeaderTerm;
import io.millrace.broker.coordinator.LocalShards;
import io.millrace.broker.metadata.image.ShardEntry;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.image.TopicSet;
import io.millrace.broker.metadata.replica.MetadataShard;
import io.millrace.broker.metadata.routing.ItemResult;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.metadata.routing.ShardCommands;
import io.millrace.broker.metadata.routing.Waiting;
import io.millrace.error.Fault;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates and deletes partitions, and sets their write modes, until the data shards match the metadata. For each {@linkplain Topic#isPending pending}
 * topic it runs an idempotent step in each of the topic's shards, and then confirms the change in the metadata. A topic that grows takes two such
 * rounds: the first splits its partitions and adds the new ones to the metadata, and the second creates them.
 *
 * <p>The leader of the shard of partition 0 reconciles a topic, and the other brokers stand by. That leader may be slow
 * or cut off. So a broker takes over when its request has waited for half a
 * second, and the metadata's leader takes over topics that stay pending between two checks.
 *
 * <p>A broker that has started on a topic always continues to the confirmation, even if it loses leadership or another
 * broker finishes first. The confirmation fails for a topic that was deleted meanwhile, and the broker then deletes the
 * partitions that it may have created too late.
 *
 * <p>A request returns only after this broker has sent a confirmation, if need be a repeated one. The metadata's leader
 * responds to it when all brokers show the result, so the client can use any broker next.
 *
 * <p>Each shard has one batch of topics in progress, so topics share log entries, and an unavailable shard delays only
 * its own topics. The state is owned by the coordinator's thread; the {@code await} methods are for any other thread.
 */
public final class PartitionReconciler implements Coordinator {
    private static final Logger LOG = LoggerFactory.getLogger(PartitionReconciler.class);

    private static final int MAX_BATCH_TOPICS = 500;
    private static final long TAKEOVER_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
    private static final long CHECK_NANOS = TimeUnit.SECONDS.toNanos(5);
    private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final Partitions partitions;
    private final PartitionSteps steps;
    private final CoordinatorThread thread;
    private final Executor calls;
    private final CoordinatorThread.Timer check;

    private TopicSet seen = TopicSet.EMPTY;
    private final Set<Integer> ledShards = new HashSet<>();
    private final Map<UUID, Task> tasks = new LinkedHashMap<>();
    private final Map<Integer, ShardQueue> queues = new HashMap<>();

    /** The reconciliation of one topic. */
    private static final class Task {
        private Topic topic;

        /** The requests that wait for the topic. */
        private final List<CompletableFuture<Boolean>> requests = new ArrayList<>();

        /** The shards whose step is not done. Empty while this broker stands by. */
        private final Set<Integer> remaining = new HashSet<>();

        private boolean wasChecked;

        private Task(Topic topic) {
            this.topic = topic;
        }

        private boolean isStarted() {
            return !remaining.isEmpty();
        }
    }

    /**
     * @param onCreated notified of topics whose partitions now exist in one of their shards; must not block
     * @param calls runs blocking calls, at most one for each shard at a time
     */
    public PartitionReconciler(
            MetadataShard metadata,
            Partitions partitions,
            ShardCommands commands,
            Consumer<List<Topic>> onCreated,
            CoordinatorThread thread,
            Executor calls) {
        this.partitions = partitions;
        this.steps = new PartitionSteps(
                metadata.topics(),
                commands,
                () -> EpochBases.of(
                        metadata.image(), shard -> partitions.leader(shard).term()),
                onCreated,
                thread::machineNanos);
        this.thread = thread;
        this.calls = calls;
        this.check = thread.timer(this::takeOverAbandoned);
    }

    /** Starts to follow the metadata and the leadership of these shards. Called once. */
    public void start(LocalShards shards) {
        new CoordinatorRuntime("pending topics", thread, shards, this).start();
    }

    /** Blocks until the pending changes of the topics are confirmed. Returns them as given. */
    public List<ItemResult<Topic>> await(List<Topic> topics, long deadlineNanos) {
        Map<UUID, CompletableFuture<Boolean>> requests = new HashMap<>();
        topics.forEach(topic -> requests.put(topic.id(), new CompletableFuture<>()));
        thread.run(() -> {
            followMetadata();
            topics.forEach(topic -> addRequest(topic, Objects.requireNonNull(requests.get(topic.id()))));
            thread.after(TAKEOVER_NANOS, () -> {
                requests.keySet().forEach(id -> startTask(tasks.get(id)));
                refresh();
            });
            refresh();
        });
        return ItemResult.each(topics, topic -> {
            steps.commands()
                    .router()
                    .awaitLocal(Objects.requireNonNull(requests.get(topic.id())), topic.resource(), deadlineNanos);
            return topic;
        });
    }

    private void addRequest(Topic topic, CompletableFuture<Boolean> request) {
        boolean isConfirmed = !tasks.containsKey(topic.id());
        Task task = tasks.computeIfAbsent(topic.id(), any -> new Task(latest(topic)));
        task.requests.add(request);
        if (isConfirmed) {
            enqueue(task, ShardEntry.METADATA_SHARD);
        }
    }

    /** Returns the topic as the metadata shows it; as DELETING if it no longer exists. */
    private Topic latest(Topic topic) {
        Topic now = seen.get(topic.id());
        return now == null ? topic.withState(Topic.State.DELETING) : now;
    }

    @Override
    public CompletableFuture<?> load(LeaderTerm term) {
        ledShards.add(term.shard().id());
        followMetadata();
        tasks.values().forEach(this::startIfLeader);
        return CompletableFuture.completedFuture(true);
    }

    @Override
    public void unload(LeaderTerm term) {
        ledShards.remove(term.shard().id());
    }

    @Override
    public void refresh() {
        followMetadata();
        queues.values().forEach(ShardQueue::runBatch);
        if (!tasks.isEmpty()) {
            check.schedule(CHECK_NANOS);
        }
    }

    private void followMetadata() {
        TopicSet before = seen;
        seen = partitions.image().topics();
        for (UUID id : seen.differingFrom(before)) {
            Topic topic = seen.get(id);
            Task task = tasks.get(id);
            if (task != null && task.isStarted()) {
                update(task, latest(task.topic));
            } else if (topic != null && topic.isPending() && !topic.isRestoring()) {
                Task standby = tasks.computeIfAbsent(id, any -> new Task(topic));
                standby.topic = topic;
                startIfLeader(standby);
            } else if (task != null && !task.requests.isEmpty()) {
                task.topic = latest(task.topic);
                enqueue(task, ShardEntry.METADATA_SHARD);
            } else {
                tasks.remove(id);
            }
        }
    }

    /** Starts again if the topic needs other partitions or another mode, or some have moved. The results of the old task are then ignored. */
    private void update(Task task, Topic topic) {
        if (partitionsWanted(topic) == partitionsWanted(task.topic)
                && topic.partitions().equals(task.topic.partitions())
                && topic.mode().version() == task.topic.mode().version()) {
            task.topic = topic;
            return;
        }
        Task next = new Task(topic);
        next.requests.addAll(task.requests);
        tasks.put(topic.id(), next);
        queues.values().forEach(queue -> queue.waiting.remove(task));
        startTask(next);
    }

    private static int partitionsWanted(Topic topic) {
        return topic.state() == Topic.State.DELETING ? 0 : topic.plannedCount();
    }

    private void startIfLeader(Task task) {
        if (ledShards.contains(Partitions.shardOf(task.topic, 0))) {
            startTask(task);
        }
    }

    private void takeOverAbandoned() {
        followMetadata();
        boolean leadsMetadata = partitions.routes().elsewhere(ShardEntry.METADATA_SHARD, "") == null;
        for (Task task : tasks.values()) {
            if (leadsMetadata && task.wasChecked) {
                startTask(task);
            }
            task.wasChecked = true;
        }
        refresh();
    }

    private void startTask(@Nullable Task task) {
        if (task != null && !task.isStarted()) {
            task.topic.shards().forEach(shard -> enqueue(task, shard));
            if (task.topic.state() == Topic.State.DELETING) {
                task.topic.formerShards().forEach(shard -> enqueue(task, shard));
            }
        }
    }

    private void enqueue(Task task, int shard) {
        task.remaining.add(shard);
        queues.computeIfAbsent(shard, ShardQueue::new).waiting.add(task);
    }

    private void stepDone(Task task, int shard) {
        task.remaining.remove(shard);
        if (shard == ShardEntry.METADATA_SHARD) {
            tasks.remove(task.topic.id());
            task.requests.forEach(request -> request.complete(true));
        } else if (task.remaining.isEmpty()) {
            enqueue(task, ShardEntry.METADATA_SHARD);
        }
    }

    /** The tasks that wait for their step in one shard. */
    private final class ShardQueue {
        private final int shard;
        private final Set<Task> waiting = new LinkedHashSet<>();
        private boolean isBusy;
        private boolean isFailing;

        private ShardQueue(int shard) {
            this.shard = shard;
        }

        private void runBatch() {
            if (isBusy || waiting.isEmpty()) {
                return;
            }
            isBusy = true;
            List<Task> batch = waiting.stream().limit(MAX_BATCH_TOPICS).toList();
            batch.forEach(waiting::remove);
            List<Topic> topics = batch.stream().map(task -> task.topic).toList();
            thread.offload(
                    calls,
                    () -> steps.run(shard, topics),
                    (results, failure) -> completed(
                            batch,
                            failure == null
                                    ? results
                                    : Collections.nCopies(
                                            batch.size(),
                                            ItemResult.failed(Waiting.faultOf(failure, "shard/" + shard)))));
        }

        private void completed(List<Task> batch, List<ItemResult<Boolean>> results) {
            followMetadata();
            Fault failure = null;
            for (int i = 0; i < batch.size(); i++) {
                Task task = batch.get(i);
                Fault fault = results.get(i).fault();
                if (!task.equals(tasks.get(task.topic.id()))) {
                    continue;
                }
                if (fault == null && results.get(i).get()) {
                    stepDone(task, shard);
                    continue;
                }
                waiting.add(task);
                if (fault != null) {
                    failure = fault;
                    task.requests.forEach(request -> request.completeExceptionally(fault.asException()));
                    task.requests.clear();
                }
            }
            if (failure != null && !isFailing) {
                LOG.warn("Failed to create or delete topics in shard {}; will retry: {}", shard, failure.message());
            }
            isFailing = failure != null;
            isBusy = isFailing;
            if (isFailing) {
                thread.after(RETRY_NANOS, () -> {
                    isBusy = false;
                    refresh();
                });
            }
            refresh();
        }
    }
}
