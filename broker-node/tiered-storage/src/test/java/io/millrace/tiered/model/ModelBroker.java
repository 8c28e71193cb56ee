package io.millrace.tiered.model;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.grpc.MethodDescriptor;
import io.millrace.broker.cluster.LeaderTable;
import io.millrace.broker.controller.ControllerRuntime;
import io.millrace.broker.leader.PeerHandlers;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.replica.SimulatedMetadata;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.metadata.routing.Router;
import io.millrace.broker.metadata.routing.Routes;
import io.millrace.broker.metadata.routing.ShardCommands;
import io.millrace.broker.metadata.routing.SimulatedNetwork;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import io.millrace.internal.v1.PeerServiceGrpc;
import io.millrace.objects.format.Manifest;
import io.millrace.objects.store.ObjectStoreException;
import io.millrace.replication.shard.Shard;
import io.millrace.testing.Simulation;
import io.millrace.tiered.backup.BackupServices;
import io.millrace.tiered.backup.LeaderTasks;
import io.millrace.tiered.repository.OverlappedReads;
import io.millrace.tiered.repository.Repositories;
import io.millrace.tiered.repository.StoreFaults;
import io.millrace.tiered.restore.RestoreCoordinator;
import io.millrace.tiered.upload.Uploads;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One process of a broker, with the real coordinators of backups and restores, and the real uploads. A method starts a
 * task on its thread, unless that is busy, and returns a future that completes when the task has ended in any way.
 */
final class ModelBroker {
    final SimulatedMetadata.Member member;
    final ModelStore store;
    final ModelThread cleanupThread;

    /** There is only one, because an upload holds a monitor during its requests. */
    final ModelThread uploadThread;

    boolean isFreeing;
    boolean backupFollowsOther;

    private final ModelCluster cluster;
    private final ModelThread backupThread;
    private final ModelThread restoreThread;
    private final ModelThread fencingThread;
    private final LeaderTasks backups;
    private final ControllerRuntime<RestoreCoordinator> restores;

    /** @param shard the one that this broker leads, or null */
    ModelBroker(ModelCluster cluster, int id, @Nullable ModelShard shard) {
        this.cluster = cluster;
        ModelWorld world = cluster.world;
        LeaderTable leaders = new LeaderTable();
        cluster.shards.forEach(each -> leaders.announced(each.id(), 1, each.id()));
        member = cluster.metadata.start(id, leaders);
        SimulatedNetwork.Node node = member.node();
        backupThread = new ModelThread(node.pool());
        cleanupThread = new ModelThread(node.pool());
        uploadThread = new ModelThread(node.pool());
        restoreThread = new ModelThread(node.pool());
        fencingThread = new ModelThread(node.pool());
        store = new ModelStore(cluster, this);

        Supplier<ClusterImage> images = member.view()::image;
        Repositories repositories = new Repositories(store, cluster.repositories.url(), images);
        InstantSource wallClock = world.simulation::instant;
        List<Shard> led = shard == null ? List.of() : List.of(shard.shard());
        register(new Uploads(
                () -> led,
                repositories,
                world.configs,
                uploadThread,
                nanos -> {},
                world.ids,
                shard == null ? node : shard.time::nanos,
                wallClock));
        backups = new LeaderTasks(
                new BackupServices(
                        repositories,
                        OverlappedReads.NONE,
                        node.router(),
                        world.interval,
                        () -> world.retention,
                        () -> world.retention,
                        world.configs,
                        Duration.ofDays(1),
                        Duration.ofSeconds(1),
                        world.ids,
                        node,
                        wallClock),
                member.leadership());

        Routes routes = Routes.inCluster(
                id, own -> own == id ? led.get(0).leadership() : null, leaders, images, () -> true, () -> false);
        ShardCommands commands = new ShardCommands(
                new Partitions(images, own -> own == id ? led.get(0) : null, routes), 1, node.router(), node);
        restores = new ControllerRuntime<>(
                member.leadership(),
                term -> new RestoreCoordinator(term, commands, repositories, world.configs, node, wallClock::millis));
    }

    /** Where there are other shards, this broker sometimes starts a backup just after their snapshots. */
    private void register(Uploads uploads) {
        PeerHandlers real = new PeerHandlers();
        uploads.register(real);
        Simulation simulation = cluster.world.simulation;
        forward(real, PeerServiceGrpc.getQueryBackupMethod(), () -> false);
        forward(real, PeerServiceGrpc.getAwaitBackupMethod(), () -> false);
        forward(real, PeerServiceGrpc.getStartBackupMethod(), () -> cluster.shards.size() > 1 && simulation.chance(5));
    }

    private <Q, A> void forward(PeerHandlers real, MethodDescriptor<Q, A> method, BooleanSupplier isLate) {
        member.node()
                .router()
                .handlers()
                .registerAsync(
                        method,
                        (request, scope) -> isLate.getAsBoolean()
                                ? scope.resume(scope.clock().after(120 * Simulation.MILLIS))
                                        .thenCompose(late -> real.call(method, request, scope))
                                : real.call(method, request, scope));
    }

    boolean isBackingUp() {
        return !backupThread.isIdle();
    }

    boolean isIdle() {
        return Stream.of(backupThread, cleanupThread, uploadThread, restoreThread)
                .allMatch(ModelThread::isIdle);
    }

    @CanIgnoreReturnValue
    CompletableFuture<?> backUpIfDue() {
        return start(backupThread, () -> {
            backupFollowsOther = cluster.rivalry.hasOtherWritten();
            backups.backUpIfDue();
        });
    }

    @CanIgnoreReturnValue
    CompletableFuture<?> backUp() {
        return start(backupThread, () -> take(backups::create));
    }

    private Manifest take(Supplier<Manifest> backup) {
        backupFollowsOther = cluster.rivalry.hasOtherWritten();
        return backup.get();
    }

    @CanIgnoreReturnValue
    CompletableFuture<?> init() {
        return start(backupThread, () -> backups.init(cluster.world.newId()));
    }

    @CanIgnoreReturnValue
    CompletableFuture<?> cleanUp() {
        return start(cleanupThread, backups::cleanUpIfDue);
    }

    @CanIgnoreReturnValue
    CompletableFuture<?> checkOwnership() {
        return start(fencingThread, backups::checkOwnership);
    }

    @CanIgnoreReturnValue
    CompletableFuture<?> restore() {
        return start(restoreThread, restores.task(RestoreCoordinator::tick));
    }

    @CanIgnoreReturnValue
    CompletableFuture<?> prune(boolean isStoreFull) {
        if (!cleanupThread.isIdle()) {
            return CompletableFuture.completedFuture(false);
        }
        isFreeing = isStoreFull;
        store.isFull = isStoreFull;
        return start(cleanupThread, () -> backups.prune(this::onBackupThread)).thenRun(() -> {
            isFreeing = false;
            store.isFull = false;
        });
    }

    private Manifest onBackupThread(Supplier<Manifest> backup) {
        return member.node()
                .router()
                .await(Long.MAX_VALUE, scope -> CompletableFuture.supplyAsync(() -> take(backup), backupThread));
    }

    private CompletableFuture<Boolean> start(ModelThread thread, Runnable work) {
        if (!thread.isIdle()) {
            return CompletableFuture.completedFuture(false);
        }
        Simulation simulation = cluster.world.simulation;
        CompletableFuture<Boolean> ended = new CompletableFuture<>();
        thread.execute(() -> {
            try {
                work.run();
            } catch (FaultException | ObjectStoreException e) {
                Fault fault = StoreFaults.of(e);
                simulation.log(this, fault);
                // Another collection may have deleted what a cleanup reads.
                boolean isOvertaken = thread == cleanupThread && fault.code() == ErrorCode.CORRUPT;
                simulation.check(
                        Router.isFailover(fault.code()) || fault.code() == ErrorCode.FENCED || isOvertaken,
                        Invariant.OUTAGE,
                        fault);
            }
            String error = backups.error();
            simulation.check(!error.contains("Unexpected"), Invariant.OUTAGE, error);
            ended.complete(true);
        });
        return ended;
    }

    @Override
    public String toString() {
        return cluster + " " + member.id();
    }
}
