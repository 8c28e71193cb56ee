package io.millrace.tiered.restore;

import io.millrace.broker.controller.Controller;
import io.millrace.broker.metadata.backup.BackupState;
import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.broker.metadata.replica.MetadataTerm;
import io.millrace.broker.metadata.replica.RestoreEntries;
import io.millrace.broker.metadata.restore.RestoreChanges;
import io.millrace.broker.metadata.routing.ShardCommands;
import io.millrace.broker.metadata.topic.TopicConfigs;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import io.millrace.internal.v1.RestoreRow;
import io.millrace.objects.format.ManifestId;
import io.millrace.objects.format.Repository;
import io.millrace.objects.store.ObjectStoreException;
import io.millrace.protocol.Faults;
import io.millrace.tiered.gc.OwnLocks;
import io.millrace.tiered.repository.Repositories;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Performs the restore that the metadata records, in one term of the metadata's leader, and deletes its locks if it
 * fails. A new leader needs no state of the former one. Used by one thread, which it blocks.
 */
public final class RestoreCoordinator implements Controller {
    private static final Logger LOG = LoggerFactory.getLogger(RestoreCoordinator.class);
    private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(2);
    private static final long LOCK_RETRY_NANOS = TimeUnit.MINUTES.toNanos(1);
    private static final Set<ErrorCode> ALSO_RETRIED =
            Set.of(ErrorCode.DEADLINE_EXCEEDED, ErrorCode.CANCELLED, ErrorCode.STORAGE_FULL, ErrorCode.INTERNAL);

    private final RestoreRun.Cluster cluster;
    private final Repositories repositories;
    private final TopicConfigs configs;
    private final LongSupplier wallMillis;
    private long attemptNanos;
    private long lockCheckNanos;

    /** The last failed restore whose locks were deleted. */
    private RestoreRow released = RestoreRow.getDefaultInstance();

    public RestoreCoordinator(
            MetadataTerm term,
            ShardCommands commands,
            Repositories repositories,
            TopicConfigs configs,
            LongSupplier nanos,
            LongSupplier wallMillis) {
        this.cluster = new RestoreRun.Cluster(term, commands, nanos);
        this.repositories = repositories;
        this.configs = configs;
        this.wallMillis = wallMillis;
        this.attemptNanos = nanos.getAsLong();
        this.lockCheckNanos = attemptNanos;
    }

    /** Does the work that is due. Called periodically; without such work it makes no request. */
    public void tick() {
        BackupState state = cluster.metadata().image().backups();
        RestoreRow.State latest = state.restore().getState();
        long now = cluster.nanos().getAsLong();
        if (latest == RestoreRow.State.RUNNING && now - attemptNanos >= 0) {
            attempt(state.restore());
        } else if (latest == RestoreRow.State.FAILED && now - lockCheckNanos >= 0) {
            releaseFailed(state);
        }
    }

    private void attempt(RestoreRow restore) {
        try {
            run(restore);
        } catch (ObjectStoreException e) {
            failed(restore, e.asFault().fault());
        } catch (FaultException e) {
            failed(restore, e.fault());
        } catch (RuntimeException e) {
            LOG.debug("Unexpected error in a restore", e);
            failed(restore, Fault.of(ErrorCode.INTERNAL, "backup", "Unexpected error: " + e));
        }
    }

    private void run(RestoreRow restore) {
        Repository source = repositories.get(IdBytes.id(restore.getRepository()));
        ManifestId manifest = new ManifestId(restore.getBackup(), restore.getTimeMillis(), restore.getToken());
        if (!source.hasManifest(manifest)) {
            throw expired(restore);
        }
        RestorePoint point = RestorePoint.read(source, manifest);
        RestoreMapping mapping = RestoreMapping.of(point, restore, configs);
        Inventory inventory = Inventory.of(point, mapping);
        lock(restore, point, inventory.newestPacks());
        inventory.requireUsable();
        new RestoreRun(cluster, point, mapping, inventory).run();
        LOG.info("Restored {} topic(s) from {}", mapping.topics().size(), point);
    }

    /** @param newestPacks by the number of their repository in the restore point */
    private void lock(RestoreRow restore, RestorePoint point, Map<Integer, Long> newestPacks) {
        Map<Repository, Long> numbers = new LinkedHashMap<>(Map.of(point.repository(), restore.getBackup()));
        newestPacks.forEach((repository, pack) -> numbers.merge(point.repository(repository), pack, Math::max));
        numbers.forEach((repository, number) -> {
            if (!locks().lockRestored(repository, number, restore, wallMillis.getAsLong())) {
                LOG.warn(
                        "Restoring without a lock, because repository {} is read-only or full. Make sure that no cluster deletes its objects",
                        repository.id());
            }
        });
        // Garbage collection deletes a manifest before it lists the locks.
        if (!point.repository().hasManifest(point.manifest().id())) {
            throw expired(restore);
        }
    }

    private static FaultException expired(RestoreRow restore) {
        return Faults.failed(
                ErrorCode.CORRUPT,
                Repositories.RESOURCE,
                "Restore point " + restore.getBackup() + " has expired meanwhile. Choose a later one.");
    }

    private void failed(RestoreRow restore, Fault fault) {
        if (!cluster.term().isCurrent()
                || !RestoreChanges.isRunning(cluster.metadata().image(), restore.getId())) {
            return;
        }
        attemptNanos = cluster.nanos().getAsLong() + RETRY_NANOS;
        RestoreEntries entries = new RestoreEntries(cluster.metadata(), restore.getId());
        try {
            if (isPermanent(fault)) {
                LOG.error("The restore has failed, and its topics are deleted: {}", fault.message());
                entries.end(0, fault.message());
            } else if (!fault.message().equals(restore.getError())) {
                LOG.warn("The restore was interrupted; will retry: {}", fault.message());
                entries.report(0, fault.message());
            }
        } catch (FaultException e) {
            LOG.debug("Failed to store the error of the restore; will retry: {}", e.getMessage());
        }
    }

    private static boolean isPermanent(Fault fault) {
        return !fault.code().isRetryable() && !ALSO_RETRIED.contains(fault.code());
    }

    /** Garbage collection deletes the locks of a restore that has succeeded. */
    private void releaseFailed(BackupState state) {
        if (state.restore().equals(released) || !repositories.isUsable()) {
            return;
        }
        try {
            locks().releaseFailed(state);
            released = state.restore();
        } catch (RuntimeException e) {
            LOG.warn("Failed to delete the locks of a restore; will retry: {}", e.getMessage());
            lockCheckNanos = cluster.nanos().getAsLong() + LOCK_RETRY_NANOS;
        }
    }

    private OwnLocks locks() {
        return new OwnLocks(
                repositories,
                Objects.requireNonNull(cluster.metadata().image().clusterId()).toString());
    }
}
