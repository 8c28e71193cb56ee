package io.millrace.tiered.backup;

import io.millrace.broker.metadata.backup.BackupState;
import io.millrace.broker.metadata.replica.MetadataTerm;
import io.millrace.error.ErrorCode;
import io.millrace.error.FaultException;
import io.millrace.internal.v1.RestoreRow;
import io.millrace.objects.format.Manifest;
import io.millrace.objects.format.ManifestId;
import io.millrace.objects.format.Repository;
import io.millrace.objects.store.ObjectStoreException;
import io.millrace.protocol.Faults;
import io.millrace.replication.state.PartitionId;
import io.millrace.tiered.gc.DeadPacks;
import io.millrace.tiered.gc.PackSurvey;
import io.millrace.tiered.repository.Repositories;
import io.millrace.tiered.repository.StoreFaults;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Executes {@code backup prune}, also on a full store. Used by the thread of the {@link Cleanup}; calls block. */
record Pruning(BackupServices services, MetadataTerm term, BackupSequence backups, Cleanup cleanup) {
    private static final Logger LOG = LoggerFactory.getLogger(Pruning.class);

    /** Pruning fails after this many rounds without progress. */
    private static final int MAX_STALLS = 5;

    /**
     * Takes a restore point whose packs have no erased records, and deletes everything before it that no lock keeps.
     *
     * @param backup takes a restore point on the thread of the backups
     */
    void run(Supplier<Manifest> backup) {
        Repository repository = cleanup.ownership().writable();
        Manifest point;
        try {
            point = takeCleanPoint(repository, backup);
        } catch (FaultException e) {
            if (!StoreFaults.isFull(e)) {
                throw e;
            }
            point = takeAfterFreeing(repository, backup);
        }
        long lateWritesEnd = services.now() + services.lateWrites().toNanos();
        cleanup.collect(repository, point);
        term.pause(lateWritesEnd - services.now()); // a write that timed out may still arrive
        cleanup.collect(repository, point);
    }

    private Manifest takeAfterFreeing(Repository repository, Supplier<Manifest> backup) {
        boolean keptEarlier = freeWithoutWriting(repository);
        try {
            return takeCleanPoint(repository, backup);
        } catch (FaultException e) {
            throw !StoreFaults.isFull(e)
                    ? e
                    : Faults.unavailable(
                            Repositories.RESOURCE,
                            "The object store is still full, and nothing more can be pruned. "
                                    + (keptEarlier
                                            ? "Earlier restore points are kept, because the newest one is damaged; 'millrace backup verify' lists the damage. "
                                            : "")
                                    + "Delete or trim more topics and try again, or move to another store. "
                                    + e.getMessage());
        }
    }

    /**
     * Deletes what precedes the newest restore point, and the packs whose records were deleted after it. Returns true if the
     * earlier restore points were kept, because the newest one is damaged.
     */
    private boolean freeWithoutWriting(Repository repository) {
        BackupState before = term.image().backups();
        requireNoRestoreSince(before);
        List<ManifestId> points = repository.manifests(before.oldestKept()).toList();
        if (points.isEmpty() && before.oldestKept() > 0) {
            throw Faults.failed(
                    ErrorCode.CORRUPT,
                    Repositories.RESOURCE,
                    "The object store is full, and nothing was pruned because the manifests are missing. Put them back, or move to another store.");
        }
        Manifest newest = points.isEmpty() ? null : repository.manifest(points.get(points.size() - 1));
        boolean keepsEarlier = newest != null
                && points.size() > 1
                && cleanup.damage(repository, newest, cleanup.survey(repository, newest, 0))
                        .isPresent();
        if (newest != null && !keepsEarlier) {
            cleanup.collect(repository, newest);
        }
        warnClones(repository);
        Map<PartitionId, Long> logStarts = new BrokerCalls(services, term).logStarts();
        long bytes = new DeadPacks(
                        repository,
                        cleanup.number(repository),
                        partition -> term.image().topic(partition.topic()) == null
                                ? Long.MAX_VALUE
                                : logStarts.getOrDefault(partition, 0L),
                        services.requests(),
                        () -> {
                            cleanup.check(repository);
                            requireNoRestoreSince(before);
                        })
                .delete(newest, () -> cleanup.keepFrom(repository, before.oldestKept()));
        LOG.info("Deleted {} bytes of packs with deleted records, because the object store is full", bytes);
        return keepsEarlier;
    }

    /** A restore may need the packs of deleted records. */
    private void requireNoRestoreSince(BackupState before) {
        RestoreRow restore = term.image().backups().restore();
        if (restore.getState() == RestoreRow.State.RUNNING
                || !restore.getId().equals(before.restore().getId())) {
            throw Faults.unavailable(
                    Repositories.RESOURCE,
                    "The object store is full, and cannot be freed during a restore. Wait for that, or cancel it.");
        }
    }

    /** Gives a clone time to lock its objects. If the store refuses even a notice, it would also refuse that lock. */
    private void warnClones(Repository repository) {
        List<BackupState.Begun> begun = term.image().backups().begun();
        if (!cleanup.notice().isNeeded() || begun.isEmpty()) {
            return;
        }
        BackupState.Begun last = begun.get(begun.size() - 1);
        ManifestId backup = new ManifestId(last.number(), services.wallMillis(), last.token());
        try {
            repository.putNotice(backup);
        } catch (ObjectStoreException e) {
            if (StoreFaults.isFull(e)) {
                return;
            }
            throw e;
        }
        term.pause(CloneNotice.PERIOD.toNanos());
        repository.delete(repository.noticeKey(backup));
    }

    private Manifest takeCleanPoint(Repository repository, Supplier<Manifest> backup) {
        int fewest = Integer.MAX_VALUE;
        for (int stalls = 0; ; ) {
            backups.forgetSnapshots(); // a full snapshot may have the keys of erased messages
            Manifest point = backup.get();
            PackSurvey survey = cleanup.survey(repository, point, 0);
            if (survey.erased().isEmpty()) {
                backups.vacate(survey.vacated());
                cleanup.damage(repository, point, survey).ifPresent(fault -> {
                    throw fault.asException();
                });
                return point;
            }
            stalls = survey.erased().size() < fewest ? 0 : stalls + 1;
            fewest = Math.min(fewest, survey.erased().size());
            if (stalls == MAX_STALLS) {
                throw Faults.unavailable(
                        Repositories.RESOURCE,
                        "Nothing was pruned, because the other records of "
                                + repository.packKey(
                                        Repositories.objectId(survey.erased().get(0)))
                                + " cannot be moved. Wait for running reassignments, check the pack with"
                                + " `millrace verify --deep`, and try again.");
            }
            backups.vacate(survey.erased());
            var _ = backup.get();
            if (backups.lacksSpaceToVacate()) {
                throw StoreFaults.full("There is no room to replace the packs that have erased records.");
            }
        }
    }
}
