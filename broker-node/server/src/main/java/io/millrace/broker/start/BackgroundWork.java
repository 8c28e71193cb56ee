package io.millrace.broker.start;

import io.millrace.broker.config.BrokerConfig;
import io.millrace.broker.core.Core;
import io.millrace.broker.host.OpenShards;
import io.millrace.broker.lifecycle.Changes;
import io.millrace.broker.member.MissingListeners;
import io.millrace.broker.member.OwnReplicas;
import io.millrace.broker.metadata.image.ShardEntry;
import io.millrace.broker.metadata.replica.MetadataView;
import io.millrace.broker.net.ConnectionBudget;
import io.millrace.broker.ops.HealthProblem;
import io.millrace.broker.ops.NewProblems;
import io.millrace.broker.queue.admin.DeadLetterTrigger;
import io.millrace.broker.queue.admin.DeadLetters;
import io.millrace.broker.queue.admin.FinishedMessages;
import java.time.Duration;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The step that starts the periodic tasks of a registered broker. */
public final class BackgroundWork {
    private static final Logger LOG = LoggerFactory.getLogger(BackgroundWork.class);

    private static final Duration RECONCILE_EVERY = Duration.ofSeconds(10);
    private static final Duration DEAD_LETTERS_EVERY = Duration.ofSeconds(1);
    private static final Duration LISTENERS_EVERY = Duration.ofSeconds(30);

    private BackgroundWork() {}

    public static void start(Host host, OwnReplicas own, CoreParts built) {
        Core core = built.core();
        ScheduledExecutorService timers = built.timers();
        freeFinishedMessages(host.config(), core, own.shards(), timers);
        reconcile(core, own, timers);
        copyDeadLetters(
                core.queues().deadLetters(), host.changes(), host.parts().timers("dead-letters"));
        warnOfMissingListeners(host.view(), timers);
        checkOpenFiles(host.connectionBudget(), timers);
    }

    /**
     * Completes changes of groups and queues that a crash interrupted. It runs at the start and then
     * periodically, for changes that a fault interrupted. Only the leaders of their shards do this.
     */
    private static void reconcile(Core core, OwnReplicas own, ScheduledExecutorService timers) {
        every(Duration.ZERO, RECONCILE_EVERY, timers, "Reconciling groups and queues", () -> {
            core.groups().admin().reconcile(CoreParts.METADATA_TIMEOUT.toNanos());
            core.groups().expiry().run();
            if (own.leads(ShardEntry.METADATA_SHARD)) {
                core.queues().admin().reconcile(CoreParts.METADATA_TIMEOUT.toNanos());
            }
        });
    }

    /** Has finished messages deleted while a disk or their namespace is short of space. */
    private static void freeFinishedMessages(
            BrokerConfig config, Core core, OpenShards shards, ScheduledExecutorService timers) {
        FinishedMessages finished = new FinishedMessages(
                core.partitions(),
                core.appends().space(),
                core.appends().otherDisks(),
                core.quotas().quotas(),
                config.storage().diskReserveBytes());
        every(
                Duration.ZERO,
                Duration.ofSeconds(1),
                timers,
                "Checking the free disk space",
                () -> finished.check(shards.shards()));
    }

    /** Copies dead messages when they die. A periodic pass copies those that a failure or a former leader has left. */
    private static void copyDeadLetters(DeadLetters letters, Changes changes, ScheduledExecutorService timers) {
        String what = "Copying dead-lettered messages";
        long timeoutNanos = CoreParts.METADATA_TIMEOUT.toNanos();
        changes.onDeath(new DeadLetterTrigger(
                letters::isCopied, topic -> attempt(what, () -> letters.copy(topic, timeoutNanos)), timers)::died);
        every(DEAD_LETTERS_EVERY, DEAD_LETTERS_EVERY, timers, what, () -> letters.copy(timeoutNanos));
    }

    private static void checkOpenFiles(ConnectionBudget budget, ScheduledExecutorService timers) {
        budget.logLimit();
        long millis = ConnectionBudget.CHECK_INTERVAL.toMillis();
        var unused = timers.scheduleWithFixedDelay(budget::check, millis, millis, TimeUnit.MILLISECONDS);
    }

    /** Logs which brokers Kafka's clients cannot reach. {@code millrace cluster status} shows them as well. */
    private static void warnOfMissingListeners(MetadataView view, ScheduledExecutorService timers) {
        NewProblems problems = new NewProblems();
        every(
                LISTENERS_EVERY,
                LISTENERS_EVERY,
                timers,
                "Checking the Kafka listeners",
                () -> problems.of(
                                MissingListeners.problems(view.image().brokers().values()).stream()
                                        .map(HealthProblem::message)
                                        .toList())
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
            LOG.error("{} failed; will retry", what, e);
        }
    }
}
