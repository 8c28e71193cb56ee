package io.millrace.broker.start;

import io.millrace.broker.config.BackupConfig;
import io.millrace.broker.lifecycle.StartedParts;
import io.millrace.broker.metadata.image.ShardEntry;
import io.millrace.objects.s3.S3Settings;
import io.millrace.tiered.TieredStorage;
import io.millrace.tiered.backup.BackupCommands;
import io.millrace.tiered.backup.BackupCoordinator;
import io.millrace.tiered.backup.BackupMetrics;
import io.millrace.tiered.backup.BackupServices;
import io.millrace.tiered.backup.StoreRegistration;
import io.millrace.tiered.repository.Repositories;
import io.millrace.tiered.restore.RestoreCoordinator;
import io.millrace.tiered.restore.Restores;
import io.millrace.tiered.upload.Uploads;
import java.time.Duration;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The step that starts backups and tiered storage.
 *
 * @param whenRegistered starts the periodic work, once the broker is registered
 */
public record TieringParts(TieredStorage storage, Runnable whenRegistered) {
    private static final long REGISTER_SECONDS = 1;
    private static final long PROBE_SECONDS = 10;
    private static final long RESTORE_MILLIS = 200;

    /** @param store null: the broker has none */
    public static TieringParts start(Host host, ClusterRole role, CoreParts built, @Nullable StoreAccess store) {
        BackupConfig config = host.config().backup();
        if (store == null) {
            // The broker may have had a URL, and other brokers may have one.
            StoreRegistration registration =
                    new StoreRegistration(host.brokerId(), built.core().metadata(), null);
            return new TieringParts(TieredStorage.OFF, () -> keepRegistered(registration, built.timers()));
        }
        StartedParts parts = host.parts();
        Repositories repositories = store.repositories();
        StoreRegistration registration =
                new StoreRegistration(host.brokerId(), built.core().metadata(), repositories);
        OffloadParts.start(host, role, built, store);
        ScheduledExecutorService timers = parts.timers("object-store");
        BackupServices services = new BackupServices(
                repositories,
                role.leaders(),
                role::isReachable,
                config.interval(),
                config.retention(),
                // In a directory, deleting the temporary file of a write makes that write fail.
                repositories.url().startsWith("s3://") ? S3Settings.TIMEOUT : Duration.ZERO,
                host.environment().random(),
                host.nanos());
        BackupCoordinator coordinator = backups(host, role, services);
        Runnable continueRestores = restores(host, role, built, repositories);
        return new TieringParts(
                new TieredStorage(new TieredStorage.Parts(
                        repositories,
                        registration,
                        new BackupCommands(services),
                        new Restores(
                                built.core().metadata(),
                                repositories,
                                host.environment().random()))),
                () -> {
                    timers.execute(() -> {
                        registration.register();
                        keepRegistered(registration, timers);
                        coordinator.start();
                        continueRestores.run();
                    });
                });
    }

    private static BackupCoordinator backups(Host host, ClusterRole role, BackupServices services) {
        StartedParts parts = host.parts();
        Uploads uploads = new Uploads(
                role.own().shards()::shards,
                services.repositories(),
                host.topicConfigs(),
                parts.pool("uploads", Uploads.THREADS),
                host.metrics()
                        .times("millrace.backup.write.delay", "Time for which a snapshot delays the writes of a shard"),
                services.random(),
                host.nanos());
        uploads.register(role.leaders().handlers());
        BackupCoordinator coordinator = new BackupCoordinator(
                services, role.own()::metadata, parts.thread("backups"), parts.thread("backup-cleanup"));
        new BackupMetrics(coordinator).register(host.metrics());
        parts.add("uploads", uploads);
        return parts.add("backup coordinator", coordinator);
    }

    /** Returns the start of the restore coordinator. */
    private static Runnable restores(Host host, ClusterRole role, CoreParts built, Repositories repositories) {
        ScheduledExecutorService thread = host.parts().thread("restores");
        RestoreCoordinator coordinator = new RestoreCoordinator(
                built.core().metadata(),
                built.commands(),
                repositories,
                () -> !thread.isShutdown() && role.own().leads(ShardEntry.METADATA_SHARD),
                host.nanos(),
                host.environment().time()::millis);
        return () -> {
            var unused = thread.scheduleWithFixedDelay(coordinator::tick, 0, RESTORE_MILLIS, TimeUnit.MILLISECONDS);
        };
    }

    private static void keepRegistered(StoreRegistration registration, ScheduledExecutorService timers) {
        var unused = timers.scheduleWithFixedDelay(registration::register, 0, REGISTER_SECONDS, TimeUnit.SECONDS);
        var unusedProbes = timers.scheduleWithFixedDelay(registration::probe, 0, PROBE_SECONDS, TimeUnit.SECONDS);
    }
}
