package io.millrace.tiered.backup;

import io.millrace.broker.clean.BackupErasures;
import io.millrace.broker.metadata.backup.BackupState;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.error.Fault;
import io.millrace.internal.v1.ManageBackupRequest.Action;
import io.millrace.objects.format.Repository;
import io.millrace.objects.store.DeletedObjects;
import io.millrace.objects.store.ObjectStoreException;
import io.millrace.tiered.repository.Repositories;
import io.millrace.v1.ErasedBackups;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/**
 * Takes the restore point that ends an erasure, and finds out how long the object store keeps the erased records. Thread
 * safe; blocks.
 */
public final class ErasedCopies implements BackupErasures.Store {
    /** Three cleanups select the packs, confirm that they were replaced, and delete them. */
    private static final Duration MAX_CLEANUPS = Duration.ofHours(3);

    private final Repositories repositories;
    private final BackupCommands commands;
    private final Supplier<Duration> retention;
    private final InstantSource clock;

    public ErasedCopies(BackupServices services) {
        this.repositories = services.repositories();
        this.commands = new BackupCommands(services);
        this.retention = services.retention();
        this.clock = services.clock();
    }

    /** Erasures wait for each other here, so that those which end during one backup share the next. */
    @Override
    public synchronized void backUpAfter(long number) {
        if (commands.status().getNewest().getNumber() <= number) {
            var _ = commands.run(Action.CREATE);
        }
    }

    @Override
    public ErasedBackups describe() {
        ClusterImage image = repositories.image().get();
        BackupState state = image.backups();
        List<String> keptBy = new ArrayList<>();
        Fault obstacle = repositories.obstacle(image);
        if (obstacle != null) {
            keptBy.add("stopped backups. " + obstacle.message());
        }
        DeletedObjects deleted = DeletedObjects.NOT_KEPT;
        try {
            for (int number = 1; number <= state.repositories().size(); number++) {
                Repository repository = repositories.get(number);
                if (number == state.current()) {
                    repository.lockIds().forEach(lock -> keptBy.add("the lock " + repository.lockKey(lock)));
                } else if (repository.exists()) {
                    keptBy.add("repository " + repository.id() + ", in which this cluster deletes nothing");
                }
            }
            deleted = repositories.store().deletedObjects();
        } catch (ObjectStoreException e) {
            keptBy.add("the object store, which cannot be read: " + e.getMessage());
        }
        long retentionMillis = retention.get().toMillis();
        long cleanups = Math.min(MAX_CLEANUPS.toMillis(), retentionMillis / 2 * 3);
        return ErasedBackups.newBuilder()
                .setUntilMillis(clock.millis()
                        + retentionMillis
                        + cleanups
                        + deleted.keptFor().toMillis())
                .addAllKeptBy(keptBy)
                .addAllKeptByBucket(deleted.keptBy())
                .build();
    }
}
