package io.millrace.broker.start;

import io.millrace.broker.config.BackupConfig;
import io.millrace.broker.config.Security;
import io.millrace.broker.controller.ControllerRuntime;
import io.millrace.broker.lifecycle.StartedParts;
import io.millrace.broker.periodic.PeriodicTasks;
import io.millrace.objects.s3.S3Settings;
import io.millrace.tiered.TieredStorage;
import io.millrace.tiered.backup.BackupCommands;
import io.millrace.tiered.backup.BackupCoordinator;
import io.millrace.tiered.backup.BackupMetrics;
import io.millrace.tiered.backup.BackupServices;
import io.millrace.tiered.backup.ErasedCopies;
import io.millrace.tiered.backup.StoreRegistration;
import io.millrace.tiered.read.ClusterOffloads;
import io.millrace.tiered.repository.Repositories;
import io.millrace.tiered.restore.RestoreCoordinator;
import io.millrace.tiered.restore.Restores;
import io.millrace.tiered.restore.Verifications;
import io.millrace.tiered.upload.Uploads;
import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The step that starts backups and tiered storage.
 *
 * @param whenRegistered starts the periodic work, once the broker is registered
 */
public record TieringParts(TieredStorage storage, StoreRegistration registration, Runnable whenRegistered) {
    private static final Duration REGISTER_EVERY = Duration.ofSeconds(1);
    private static final Duration PROBE_EVERY = Duration.ofSeconds(10);
    private static final Duration RESTORE_EVERY = Duration.ofMillis(200);

    /** @param store null: the broker has none */
    public static TieringParts start(Host host, ClusterRole role, CoreParts built, @Nullable StoreAccess store) {
        BackupConfig config = host.config().backup();
        ClusterOffloads offloads = new ClusterOffloads(role.router(), host.topicConfigs());
        if (store == null) {
            OffloadParts.startWithoutStore(host, role, built);
            // The broker may have had a URL, and other brokers may have one.
            StoreRegistration registration =
                    new StoreRegistration(host.brokerId(), built.core().metadata(), null);
            return new TieringParts(
                    new TieredStorage(offloads, null),
                    registration,
                    () -> keepRegistered(registration, offloads, built.tasks()));
        }
        StartedParts parts = host.parts();
        Repositories repositories = store.repositories();
        StoreRegistration registration =
                new StoreRegistration(host.brokerId(), built.core().metadata(), repositories);
        OffloadParts.start(host, role, built, store);
        ExecutorService backupThread = parts.pool("backups", 1);
        ExecutorService cleanupThread = parts.pool("backup-cleanup", 1);
        PeriodicTasks tasks = host.newTasks("object store tasks");
        BackupServices services = new BackupServices(
                repositories,
                store.buffer().background(),
                role.router(),
                config.interval(),
                () -> host.clusterSettings().retention().backups(),
                () -> host.clusterSettings().forDeletion().backups(),
                host.topicConfigs(),
                config.verifyInterval(),
                // In a directory, deleting the temporary file of a write makes that write fail.
                repositories.url().startsWith("s3://") ? S3Settings.TIMEOUT : Duration.ZERO,
                host.environment().random(),
                host.nanos(),
                host.environment().time());
        built.core().erasures().backups().use(new ErasedCopies(services));
        BackupCoordinator coordinator = backups(host, role, services, backupThread, cleanupThread);
        Runnable continueRestores = restores(host, role, built, repositories);
        return new TieringParts(
                new TieredStorage(
                        offloads,
                        new TieredStorage.Parts(
                                repositories,
                                registration,
                                new BackupCommands(services),
                                new Restores(
                                        built.core().metadata(),
                                        repositories,
                                        host.topicConfigs(),
                                        () -> !host.tls().isRequired()
                                                && host.config().tls().security() == Security.AUTO,
                                        host.environment().random()),
                                new Verifications(
                                        built.core().metadata(),
                                        repositories,
                                        store.buffer().background(),
                                        services.clock()))),
                registration,
                () -> backupThread.execute(() -> {
                    registration.register();
                    keepRegistered(registration, offloads, tasks);
                    coordinator.start(tasks);
                    continueRestores.run();
                }));
    }

    private static BackupCoordinator backups(
            Host host, ClusterRole role, BackupServices services, Executor backupThread, Executor cleanupThread) {
        StartedParts parts = host.parts();
        Uploads uploads = new Uploads(
                role.own().shards()::shards,
                services.repositories(),
                host.topicConfigs(),
                parts.pool("uploads", Uploads.threads(host.config().limits().bytesInFlight())),
                host.metrics()
                        .times("millrace.backup.write.delay", "Time for which a snapshot delays the writes of a shard"),
                services.random(),
                host.nanos(),
                services.clock());
        uploads.register(role.router().handlers());
        BackupCoordinator coordinator =
                new BackupCoordinator(services, role.metadataLeadership(), backupThread, cleanupThread);
        new BackupMetrics(coordinator).register(host.metrics());
        parts.add("uploads", uploads);
        return parts.add("backup coordinator", coordinator);
    }

    /** Returns the start of the restore coordinator. */
    private static Runnable restores(Host host, ClusterRole role, CoreParts built, Repositories repositories) {
        PeriodicTasks tasks = host.newTasks("restore tasks");
        LongSupplier wallMillis = host.environment().time()::millis;
        ControllerRuntime<RestoreCoordinator> restores = host.parts()
                .add(
                        "restore coordinator",
                        new ControllerRuntime<>(
                                role.metadataLeadership(),
                                term -> new RestoreCoordinator(
                                        term,
                                        built.commands(),
                                        repositories,
                                        host.topicConfigs(),
                                        host.nanos(),
                                        wallMillis)));
        return () -> tasks.every("restores", Duration.ZERO, RESTORE_EVERY, restores.task(RestoreCoordinator::tick));
    }

    private static void keepRegistered(StoreRegistration registration, ClusterOffloads offloads, PeriodicTasks tasks) {
        tasks.every("store-registration", Duration.ZERO, REGISTER_EVERY, registration::register);
        tasks.every("store-probe", Duration.ZERO, PROBE_EVERY, () -> registration.probe(offloads));
    }
}
