package io.millrace.broker;

import io.millrace.broker.clean.Compactions;
import io.millrace.broker.cluster.WallClocks;
import io.millrace.broker.config.BrokerConfig;
import io.millrace.broker.copy.CopySources;
import io.millrace.broker.copy.ReplicaCopies;
import io.millrace.broker.core.Core;
import io.millrace.broker.host.DataDirectory;
import io.millrace.broker.host.OpenShards;
import io.millrace.broker.host.ShardTimes;
import io.millrace.broker.host.Upkeep;
import io.millrace.broker.member.Membership;
import io.millrace.broker.member.MissingListeners;
import io.millrace.broker.member.OwnReplicas;
import io.millrace.broker.metadata.image.ShardEntry;
import io.millrace.broker.metadata.replica.MetadataView;
import io.millrace.broker.metadata.replica.SharedChanges;
import io.millrace.broker.metadata.topic.LedTopics;
import io.millrace.broker.net.ConnectionBudget;
import io.millrace.broker.ops.Metrics;
import io.millrace.broker.ops.NewProblems;
import io.millrace.broker.queue.admin.DeadLetterTrigger;
import io.millrace.broker.queue.admin.DeadLetters;
import io.millrace.broker.queue.admin.FinishedMessages;
import io.millrace.broker.repair.OtherReplicas;
import io.millrace.broker.repair.Repairs;
import io.millrace.broker.repair.Scrub;
import java.time.Duration;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts the background work of a broker. Each part has its own thread or timer, and is stopped with the broker's other
 * parts.
 */
record BackgroundWork(BrokerConfig config, Environment environment, StartedParts parts, Metrics metrics) {
    private static final Logger LOG = LoggerFactory.getLogger(BackgroundWork.class);

    private static final Duration RECONCILE_EVERY = Duration.ofSeconds(10);
    private static final Duration DEAD_LETTERS_EVERY = Duration.ofSeconds(1);
    private static final Duration LISTENERS_EVERY = Duration.ofSeconds(30);

    /** Copies shards from other brokers. */
    ReplicaCopies copy(OpenShards shards, Membership joined) {
        ReplicaCopies copies = parts.add(
                "copies",
                ReplicaCopies.start(
                        shards,
                        new CopySources(config.cluster().brokerId(), joined.leaders(), joined.peers()),
                        config.copies().rate(),
                        config.storage().diskReserveBytes(),
                        environment.nanos(),
                        new NamedThreads("copies")));
        BrokerMetrics.copies(metrics, copies, shards);
        return copies;
    }

    /**
     * Starts checkpoints, and the rewriting of segment files whose bytes are mostly dead.
     *
     * @param isCurrent whether the metadata known here is up to date: nothing is deleted because of old metadata
     */
    void keepUp(OpenShards shards, BooleanSupplier isCurrent) {
        parts.add(
                "upkeep",
                Upkeep.start(
                        shards,
                        // Rewriting may use half of the free space that appends leave. It frees more than it takes, and
                        // a full disk must not stop it.
                        new Upkeep.Settings(
                                config.storage().diskReserveBytes() / 2,
                                config.storage().rewriteRate(),
                                config.limits().producerExpiry()),
                        isCurrent,
                        environment.time(),
                        environment.nanos(),
                        new NamedThreads("upkeep")));
    }

    /**
     * Starts the scrub, which searches for damage in the stored files, and repairs from other replicas, if there are
     * any.
     */
    void repair(OpenShards shards, OtherReplicas others) {
        parts.add("repairs", Repairs.start(shards::shards, others, environment.nanos(), new NamedThreads("repairs")));
        Scrub scrub = parts.add(
                "scrub",
                Scrub.start(
                        shards::shards,
                        new Scrub.Settings(
                                config.storage().scrubRate(), config.storage().scrubInterval()),
                        environment.time(),
                        environment.nanos(),
                        new NamedThreads("scrub")));
        BrokerMetrics.scrub(metrics, scrub);
    }

    /**
     * Starts compaction.
     *
     * @param isCurrent as in {@link #keepUp}
     */
    void compact(OpenShards shards, MetadataView view, BooleanSupplier isCurrent) {
        Compactions compactions = parts.add(
                "compactions",
                Compactions.start(
                        view::image,
                        isCurrent,
                        shards::shard,
                        config.storage().rewriteRate(),
                        environment.time(),
                        environment.nanos(),
                        new NamedThreads("compactions")));
        BrokerMetrics.compactions(metrics, compactions);
    }

    /** Starts to advance the shard time after a period in which no broker ran. */
    void followClocks(
            DataDirectory directory,
            OpenShards shards,
            MetadataView view,
            @Nullable Membership joined,
            ScheduledExecutorService timers) {
        ShardTimes times = new ShardTimes(
                config.cluster().brokerId(),
                shards,
                view::image,
                joined == null ? new WallClocks(environment.time()::nanos) : joined.clocks(),
                environment.time(),
                environment.uptime(),
                directory,
                joined == null ? (wall, steady) -> {} : joined::sayTime);
        times.look(); // before any queue delivers
        var unused = timers.scheduleWithFixedDelay(times::look, 1, 1, TimeUnit.SECONDS);
        BrokerMetrics.clocks(metrics, times);
    }

    /**
     * Completes changes of topics, groups and queues that a crash interrupted. It runs at the start and then
     * periodically, for changes that a fault interrupted. Only the leaders of their shards do this.
     */
    static void reconcile(Core core, OwnReplicas own, ScheduledExecutorService timers) {
        every(Duration.ZERO, RECONCILE_EVERY, timers, "Reconciling topics, groups and queues", () -> {
            if (own.leads(ShardEntry.METADATA_SHARD)) {
                core.topics().reconcile(CoreParts.METADATA_TIMEOUT.toNanos());
            }
            core.groups().admin().reconcile(CoreParts.METADATA_TIMEOUT.toNanos());
            core.groups().expiry().run();
            if (own.leads(ShardEntry.METADATA_SHARD)) {
                core.queues().admin().reconcile(CoreParts.METADATA_TIMEOUT.toNanos());
            }
        });
    }

    /**
     * Creates and deletes the partitions of queues that one command declared or deleted, in shards that are led here.
     */
    void completeQueues(Core core, Changes changes) {
        LedTopics topics = new LedTopics(
                core.partitions(),
                new SharedChanges(core.metadata(), parts.pool("topic-changes", 1)),
                core.queues().dispatch()::created,
                parts.stateThread("topics", environment.time()),
                environment.nanos());
        changes.onMetadata(topics::changed);
        changes.onLeadership((shard, leadership) -> topics.changed());
        topics.changed();
    }

    /** Has finished messages deleted while a disk is nearly full. */
    void freeFinishedMessages(Core core, OpenShards shards, ScheduledExecutorService timers) {
        FinishedMessages finished = new FinishedMessages(
                core.partitions(),
                core.appends().space(),
                core.appends().otherDisks(),
                config.storage().diskReserveBytes());
        every(
                Duration.ZERO,
                Duration.ofSeconds(1),
                timers,
                "Checking the free disk space",
                () -> finished.check(shards.shards()));
    }

    /** Copies dead messages when they die. A periodic pass copies those that a failure or a former leader has left. */
    static void copyDeadLetters(DeadLetters letters, Changes changes, ScheduledExecutorService timers) {
        String what = "Copying dead messages";
        long timeoutNanos = CoreParts.METADATA_TIMEOUT.toNanos();
        changes.onDeath(new DeadLetterTrigger(
                letters::isCopied, topic -> attempt(what, () -> letters.copy(topic, timeoutNanos)), timers)::died);
        every(DEAD_LETTERS_EVERY, DEAD_LETTERS_EVERY, timers, what, () -> letters.copy(timeoutNanos));
    }

    static void checkOpenFiles(ConnectionBudget budget, ScheduledExecutorService timers) {
        budget.logLimit();
        long millis = ConnectionBudget.CHECK_INTERVAL.toMillis();
        var unused = timers.scheduleWithFixedDelay(budget::check, millis, millis, TimeUnit.MILLISECONDS);
    }

    /** Logs which brokers Kafka's clients cannot reach. {@code millrace cluster status} shows them as well. */
    static void warnOfMissingListeners(MetadataView view, ScheduledExecutorService timers) {
        NewProblems problems = new NewProblems();
        every(
                LISTENERS_EVERY,
                LISTENERS_EVERY,
                timers,
                "Checking the listeners of Kafka's clients",
                () -> problems.of(
                                MissingListeners.problems(view.image().brokers().values()))
                        .forEach(LOG::warn));
    }

    private static void every(
            Duration first, Duration pause, ScheduledExecutorService timers, String what, Runnable task) {
        var unused = timers.scheduleWithFixedDelay(
                () -> attempt(what, task), first.toMillis(), pause.toMillis(), TimeUnit.MILLISECONDS);
    }

    private static void attempt(String what, Runnable task) {
        try {
            task.run();
        } catch (RuntimeException e) {
            LOG.error("{} failed; it is tried again", what, e);
        }
    }
}
