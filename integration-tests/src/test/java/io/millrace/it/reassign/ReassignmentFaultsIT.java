package io.millrace.it.reassign;

import static io.millrace.it.reassign.MovingCluster.LOAD;
import static io.millrace.it.reassign.MovingCluster.PATIENCE;
import static io.millrace.it.reassign.MovingCluster.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.fixture.Failures;
import io.millrace.client.NewTopic;
import io.millrace.client.admin.BalanceDescription;
import io.millrace.client.admin.ClusterDescription;
import io.millrace.it.cluster.Breakpoint;
import io.millrace.it.cluster.ForkedCluster;
import io.millrace.it.load.Workload;
import io.millrace.testing.FreePorts;
import io.millrace.testing.Nightly;
import io.millrace.testing.TestSize;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Broker processes are killed, and their disks fill up, while a partition moves under load. */
@Nightly
@Timeout(3_600)
class ReassignmentFaultsIT {
    private static final String METADATA = "io.millrace.broker.metadata.scale.";
    private static final String SHARD = "io.millrace.replication.";
    private static final long RESERVE_BYTES = 256 << 20;

    /** The steps of a reassignment, each with a method that it enters. */
    private enum Step {
        BEGIN("io.millrace.broker.reassign.ReassignmentTask", "run"),
        PREPARE(SHARD + "state.command.ImportApplier", "prepare"),
        COPY_RECORDS(SHARD + "state.command.ImportApplier", "store"),
        COPY_STATE(SHARD + "state.row.StateRange", "write"),
        FENCE(SHARD + "state.command.ReassignmentCommands", "fence"),
        LAST_PASS(SHARD + "reassignment.ExtentExport", "finalRow"),
        COMMIT(METADATA + "ReassignmentChanges", "commit"),
        END(SHARD + "state.command.ReassignmentCommands", "end"),
        CONFIRM(METADATA + "ReassignmentChanges", "confirm");

        private final String type;
        private final String method;

        Step(String type, String method) {
            this.type = type;
            this.method = method;
        }
    }

    private enum Victim {
        SOURCE,
        TARGET,
        METADATA
    }

    private final List<Integer> debugPorts = FreePorts.take(3);
    private final ExecutorService moves = Executors.newCachedThreadPool();
    private ForkedCluster cluster;
    private Workload load;
    private Workload bulk;

    @BeforeEach
    void start(@TempDir Path directory) {
        cluster = ForkedCluster.in(directory)
                .debugPorts(debugPorts)
                .onFaultyMachines()
                .settings("storage.shards=1", "kafka.port=-1", "amqp.port=-1", "storage.disk-reserve=" + RESERVE_BYTES)
                .start();
        load = new Workload(cluster.bootstrap(), LOAD, new Workload.Size(1, 1, 2, 8, 30, 500));
        bulk = MovingCluster.bulkLoad(cluster.bootstrap());
        cluster.awaitLeadersInPlace();
        cluster.createTopic(MovingCluster.BULK);
        cluster.createTopic(NewTopic.of(LOAD, 2));
        stopBalancing();
        load.start();
        load.awaitProgress(PATIENCE);
    }

    @AfterEach
    void stop() {
        moves.shutdownNow();
        try {
            load.close();
            bulk.close();
        } finally {
            cluster.close();
        }
    }

    @Test
    void everyReassignmentEndsAndNothingIsLost() {
        List<Step> steps = TestSize.isLarge() ? List.of(Step.values()) : List.of(Step.LAST_PASS);
        List<Victim> victims = TestSize.isLarge() ? List.of(Victim.values()) : List.of(Victim.SOURCE);
        fillAllDisksToTheirReserve();
        if (TestSize.isLarge()) {
            fillTheDiskOfTheTargetsLeader();
        }
        bulk.start();
        steps.forEach(step -> victims.forEach(victim -> kill(victim, step)));

        cluster.awaitWhole();
        MovingCluster.verifyAfterFaults(cluster.admin(), bulk, load);
    }

    private void kill(Victim victim, Step step) {
        Map<Integer, Integer> leaders = leaders();
        int source = shard();
        int target = target(leaders, source);
        int broker = Objects.requireNonNull(leaders.get(
                switch (victim) {
                    case SOURCE -> source;
                    case TARGET -> target;
                    case METADATA -> 0;
                }));
        awaitEnd(moveWithFault(target, step, () -> cluster.kill(broker)));
        load.awaitProgress(PATIENCE); // without the killed broker
        System.out.println(victim + " killed at " + step + ": " + (shard() == target ? "moved" : "not moved") + " from "
                + source + " to " + target + ", leaders " + leaders);
        cluster.restart(broker);
    }

    /** The copy waits and says why, and can still be cancelled. */
    private void fillAllDisksToTheirReserve() {
        int source = shard();
        int target = target(leaders(), source);
        cluster.ids().forEach(id -> cluster.machine(id).fillDisk(RESERVE_BYTES / 2));
        eventually("full disks")
                .ignoreExceptionsInstanceOf(UncheckedIOException.class)
                .until(() -> cluster.ids().stream()
                        .allMatch(id -> cluster.metrics(id).sum("millrace_disk_full") > 0));
        Future<?> move = move(target);
        eventually("the reason for the wait")
                .until(
                        this::reassignments,
                        all -> all.stream().anyMatch(one -> one.waitsFor().contains("disk")));
        stopBalancing();
        awaitEnd(move);
        assertThat(shard()).isEqualTo(source);
        cluster.repair();
        load.awaitProgress(PATIENCE);
    }

    /** The broker halts, and the other replicas of the target go on. */
    private void fillTheDiskOfTheTargetsLeader() {
        Map<Integer, Integer> leaders = leaders();
        int target = target(leaders, shard());
        int broker = Objects.requireNonNull(leaders.get(target));
        Future<?> move = moveWithFault(
                target, Step.COPY_RECORDS, () -> cluster.machine(broker).fillDisk(0));
        cluster.awaitEnd(broker, PATIENCE);
        awaitEnd(move);
        load.awaitProgress(PATIENCE);
        cluster.repair();
    }

    private Future<?> moveWithFault(int target, Step step, Runnable fault) {
        try (Breakpoint breakpoint = new Breakpoint(debugPorts, step.type, step.method)) {
            // An election can cancel a move before it reaches the step.
            AtomicReference<Future<?>> move = new AtomicReference<>(move(target));
            eventually("step " + step).pollInSameThread().until(() -> {
                if (Objects.requireNonNull(move.get()).isDone()) {
                    move.set(move(target));
                }
                return breakpoint.isReached();
            });
            fault.run();
            return Objects.requireNonNull(move.get());
        }
    }

    private Future<?> move(int target) {
        return moves.submit(() -> cluster.admin().balancing().moveTopic(LOAD, List.of(0), target));
    }

    /** The call may fail. The metadata deletes a reassignment only when both shards have ended their fences. */
    private void awaitEnd(Future<?> move) {
        eventually("the call").until(move::isDone);
        eventually("the end of the reassignment").until(this::reassignments, List::isEmpty);
    }

    /** Prefers a shard whose leader has no other role in the reassignment. */
    private static int target(Map<Integer, Integer> leaders, int source) {
        return leaders.keySet().stream()
                .filter(shard -> shard != 0 && shard != source)
                .min(Comparator.comparingInt(shard -> Collections.frequency(
                        Arrays.asList(leaders.get(0), leaders.get(source), leaders.get(source)), leaders.get(shard))))
                .orElseThrow();
    }

    /** Returns the present leader of each shard. The preferred ones would return only a minute after a kill. */
    private Map<Integer, Integer> leaders() {
        return eventually("all leaders")
                .until(
                        () -> cluster.awaitDescription().shards().stream()
                                .collect(Collectors.toMap(
                                        ClusterDescription.Shard::id, ClusterDescription.Shard::leader)),
                        all -> Collections.min(all.values()) > 0);
    }

    private int shard() {
        return retried(() -> cluster.admin().describeTopic(LOAD))
                .partitions()
                .get(0)
                .shard();
    }

    private List<BalanceDescription.Reassignment> reassignments() {
        return retried(cluster.admin().balancing()::describe).reassignments();
    }

    /** Also cancels open reassignments. */
    private void stopBalancing() {
        retried(Executors.callable(() -> cluster.admin().balancing().setEnabled(false), true));
    }

    private static <T> T retried(Callable<T> call) {
        return eventually("a response")
                .ignoreExceptionsMatching(Failures::isRetriable)
                .until(call, any -> true);
    }
}
