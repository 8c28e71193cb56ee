package io.millrace.broker.start;

import io.millrace.broker.config.BrokerConfig;
import io.millrace.broker.controller.Controller;
import io.millrace.broker.controller.ControllerRuntime;
import io.millrace.broker.core.Core;
import io.millrace.broker.host.OpenShards;
import io.millrace.broker.member.MissingListeners;
import io.millrace.broker.metadata.replica.MetadataView;
import io.millrace.broker.net.ConnectionBudget;
import io.millrace.broker.ops.HealthProblem;
import io.millrace.broker.ops.NewProblems;
import io.millrace.broker.periodic.PeriodicTasks;
import io.millrace.broker.periodic.TaskFailures;
import io.millrace.broker.queue.admin.DeadLetterTrigger;
import io.millrace.broker.queue.admin.DeadLetters;
import io.millrace.broker.queue.admin.FinishedMessages;
import io.millrace.broker.queue.admin.QueueAdmin;
import io.millrace.broker.queue.admin.ShareRetention;
import java.time.Duration;
import java.time.Instant;
import java.util.UUID;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The step that starts the periodic tasks of a registered broker. */
public final class BackgroundWork {
    private static final Logger LOG = LoggerFactory.getLogger(BackgroundWork.class);

    private static final Duration RECONCILE_EVERY = Duration.ofSeconds(10);
    private static final Duration DEAD_LETTERS_EVERY = Duration.ofSeconds(1);
    private static final Duration POSITIONS_EVERY = Duration.ofMillis(500);
    private static final Duration LISTENERS_EVERY = Duration.ofSeconds(30);

    private BackgroundWork() {}

    public static void start(Host host, ClusterRole role, CoreParts built) {
        Core core = built.core();
        PeriodicTasks tasks = built.tasks();
        SettingsComparison.start(host, role);
        freeFinishedMessages(host.config(), core, role.own().shards(), tasks);
        reconcile(host, role, core, tasks);
        copyDeadLetters(host, core.queues().deadLetters());
        ShareRetention retention =
                new ShareRetention(core.partitions(), core.queues().admin().nanos());
        host.newTasks("share retention").every("share-retention", RECONCILE_EVERY, retention::run);
        warnOfMissingListeners(host.view(), tasks);
        warnOfDeletionPause(host, tasks);
        checkOpenFiles(host.connectionBudget(), tasks);
    }

    /**
     * Completes changes of groups and queues that a crash interrupted. It runs at the start and then
     * periodically, for changes that a fault interrupted. Only the leaders of their shards do this.
     */
    private static void reconcile(Host host, ClusterRole role, Core core, PeriodicTasks tasks) {
        tasks.every("group-cleanup", Duration.ZERO, RECONCILE_EVERY, () -> {
            core.groups().admin().reconcile(CoreParts.METADATA_TIMEOUT.toNanos());
            core.groups().expiry().run();
        });
        host.newTasks("group positions")
                .every(
                        "group-positions",
                        Duration.ZERO,
                        POSITIONS_EVERY,
                        core.groups().completion()::run);
        ControllerRuntime<PendingQueues> queues = host.parts()
                .add(
                        "pending queues",
                        new ControllerRuntime<>(
                                role.metadataLeadership(),
                                term -> new PendingQueues(core.queues().admin().in(term))));
        tasks.every("pending-queues", Duration.ZERO, RECONCILE_EVERY, queues.task(PendingQueues::reconcile));
    }

    private record PendingQueues(QueueAdmin admin) implements Controller {
        void reconcile() {
            admin.reconcile(CoreParts.METADATA_TIMEOUT.toNanos());
        }
    }

    /** Has finished messages deleted while a disk or their namespace is short of space. */
    private static void freeFinishedMessages(BrokerConfig config, Core core, OpenShards shards, PeriodicTasks tasks) {
        FinishedMessages finished = new FinishedMessages(
                core.partitions(),
                core.appends().space(),
                core.appends().otherDisks(),
                core.quotas().quotas(),
                config.storage().diskReserveBytes());
        tasks.every("finished-messages", Duration.ZERO, Duration.ofSeconds(1), () -> finished.check(shards.shards()));
    }

    /** Copies dead messages when they die. A periodic pass copies those that a failure or a former leader has left. */
    private static void copyDeadLetters(Host host, DeadLetters letters) {
        long timeoutNanos = CoreParts.METADATA_TIMEOUT.toNanos();
        Executor thread = host.parts().pool("dead-letters", 1);
        TaskFailures failures = host.scheduler().failures(DeadLetters.TASK);
        Consumer<UUID> copy = topic -> failures.attempt(topic, () -> letters.copy(topic, timeoutNanos));
        host.changes().onDeath(new DeadLetterTrigger(letters::isCopied, copy, thread)::died);
        host.newTasks("dead letter tasks")
                .every(DeadLetters.TASK, DEAD_LETTERS_EVERY, () -> letters.copy(timeoutNanos));
    }

    private static void warnOfDeletionPause(Host host, PeriodicTasks tasks) {
        NewProblems problems = new NewProblems();
        tasks.every(
                "deletion-pause",
                RECONCILE_EVERY,
                () -> problems.of(host.deletionPause().end(host.view().image()).stream()
                                .map(Instant::toString)
                                .toList())
                        .forEach(end -> LOG.warn(
                                "Retention, compaction and x-expires delete nothing until {}, because the recovered metadata may"
                                        + " lack changes. Check these settings, and watch the free disk space. To end the pause"
                                        + " earlier, restart all brokers with storage.recovery-pause=0s",
                                end)));
    }

    private static void checkOpenFiles(ConnectionBudget budget, PeriodicTasks tasks) {
        budget.logLimit();
        tasks.every("open-files", ConnectionBudget.CHECK_INTERVAL, budget::check);
    }

    /** Logs which brokers Kafka's clients cannot reach. {@code millrace cluster status} shows them as well. */
    private static void warnOfMissingListeners(MetadataView view, PeriodicTasks tasks) {
        NewProblems problems = new NewProblems();
        tasks.every(
                "kafka-listeners",
                LISTENERS_EVERY,
                () -> problems.of(
                                MissingListeners.problems(view.image().brokers().values()).stream()
                                        .map(HealthProblem::message)
                                        .toList())
                        .forEach(LOG::warn));
    }
}
