package io.millrace.tiered.backup;

import io.millrace.broker.metadata.backup.BackupState;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.broker.metadata.replica.MetadataTerm;
import io.millrace.common.Faults;
import io.millrace.error.ErrorCode;
import io.millrace.error.FaultException;
import io.millrace.internal.v1.BackupCommand;
import io.millrace.internal.v1.RestoreRow;
import io.millrace.objects.format.Manifest;
import io.millrace.objects.format.ManifestId;
import io.millrace.objects.format.Repository;
import io.millrace.objects.store.ObjectStoreException;
import io.millrace.replication.state.PartitionId;
import io.millrace.storage.PackId;
import io.millrace.tiered.gc.CollectionRules;
import io.millrace.tiered.gc.DeadPacks;
import io.millrace.tiered.gc.GarbageCollector;
import io.millrace.tiered.gc.PackSurvey;
import io.millrace.tiered.gc.PackUsage;
import io.millrace.tiered.repository.Repositories;
import io.millrace.tiered.repository.StoreFaults;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Frees space in the repository, in one term of the metadata's leader: it collects garbage, and chooses the packs that
 * the next backups vacate. Used by one thread, which is not that of the backups; calls block.
 */
record Cleanup(
        BackupServices services, MetadataTerm term, BackupSequence backups, StatusBoard status, CloneNotice notice) {
    private static final Logger LOG = LoggerFactory.getLogger(Cleanup.class);

    /** Younger packs are left to expire. */
    private static final Duration REPACK_AGE = Duration.ofDays(1);

    /** Pruning fails after this many rounds without progress. */
    private static final int MAX_STALLS = 5;

    private RepositoryOwnership ownership() {
        return new RepositoryOwnership(services, term);
    }

    /** Runs the periodic garbage collection. */
    void run() {
        Repository repository = ownership().writable();
        long keptLast = term.image().backups().oldestKept();
        long written = status.newestNumber();
        List<ManifestId> points = ownership().checkedManifests(repository, keptLast);
        status.locks(repository, ownership().locks());
        if (points.stream().allMatch(point -> point.number() < written)) {
            // An idle cluster would take no other one.
            LOG.warn(
                    "Restore point {} is missing in repository {}; the next backup replaces it",
                    written,
                    repository.id());
            backups.forgetSnapshots();
        }
        if (points.isEmpty()) {
            return;
        }
        long now = term.nowMillis();
        ManifestId oldest = CollectionRules.oldestKept(
                points, keptLast, now - services.retention().toMillis(), repository::shardMillis);
        ManifestId old =
                CollectionRules.oldestKept(points, keptLast, now - REPACK_AGE.toMillis(), repository::shardMillis);
        long oldUpTo = Math.max(oldest == null ? 0 : oldest.number(), old == null ? 0 : old.number());
        PackSurvey survey;
        try {
            survey = survey(repository, repository.manifest(points.get(points.size() - 1)), oldUpTo);
            backups.vacate(survey.vacated());
        } catch (ObjectStoreException e) {
            if (e.isLoss()) {
                backups.forgetSnapshots();
            }
            throw e;
        }
        if (oldest != null) {
            collect(repository, repository.manifest(oldest));
        }
        requireNoLoss(survey);
    }

    private void requireNoLoss(PackSurvey survey) {
        if (!survey.lost().isEmpty()) {
            PackId first = survey.lost().get(0);
            throw Faults.failed(
                    ErrorCode.CORRUPT,
                    Repositories.RESOURCE,
                    "Packs of the newest restore point are missing or truncated: "
                            + survey.lost().size() + ", such as "
                            + services.repositories().get(first.repository()).packKey(Repositories.objectId(first))
                            + ". Records that are still local are uploaded again. To list the affected records, run:"
                            + " millrace backup restore --dry-run");
        }
    }

    private PackSurvey survey(Repository repository, Manifest newest, long oldUpTo) {
        ClusterImage image = term.image();
        PackSurvey survey = new PackSurvey.Surveyor(
                        repository,
                        number(repository),
                        oldUpTo,
                        image.backups().erasures(),
                        image.topics()::get,
                        term::check)
                .survey(newest);
        status.surveyed(survey);
        if (!survey.clean().isEmpty()) {
            term.metadata()
                    .changeBackups(BackupCommand.newBuilder()
                            .setCleaned(BackupCommand.Cleaned.newBuilder()
                                    .setRestorePoint(newest.id().number())
                                    .addAllTopicIds(survey.clean().stream()
                                            .map(IdBytes::of)
                                            .toList())));
        }
        return survey;
    }

    /** Throws unless this broker may still delete in a repository. */
    private void check(Repository repository) {
        term.check();
        if (!ownership().writable().equals(repository)) {
            throw Faults.unavailable(Repositories.RESOURCE, "The cluster has changed its repository. Try again.");
        }
    }

    /** Makes a restore point the oldest one. That also proves that neither a clone nor a later leader has taken over. */
    private BackupState keepFrom(Repository repository, long restorePoint) {
        check(repository);
        var unused = ownership().checkedManifests(repository, Long.MAX_VALUE);
        term.metadata().changeBackups(BackupCommand.newBuilder().setKeepFrom(restorePoint));
        return term.image().backups();
    }

    private void collect(Repository repository, Manifest oldest) {
        term.pause(notice.remainingNanos(oldest.id().number()));
        Runnable check = () -> check(repository);
        Supplier<BackupState> commit = () -> {
            BackupState committed = keepFrom(repository, oldest.id().number());
            status.kept(oldest.id());
            return committed;
        };
        long deleted = new GarbageCollector(repository, number(repository), check).collect(oldest, commit);
        if (deleted > 0) {
            LOG.info(
                    "Deleted {} objects that precede restore point {}",
                    deleted,
                    oldest.id().number());
        }
        ownership().locks().releaseUnused(term.image().backups(), oldest, commit);
        status.locks(repository, ownership().locks());
    }

    private int number(Repository repository) {
        return term.image().backups().numberOf(UUID.fromString(repository.id()));
    }

    /**
     * Takes a restore point whose packs have no erased records, and deletes everything before it that no lock keeps.
     *
     * @param backup takes a restore point on the thread of the backups
     */
    void prune(Supplier<Manifest> backup) {
        Repository repository = ownership().writable();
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
        collect(repository, point);
        term.pause(lateWritesEnd - services.now()); // a write that timed out may still arrive
        collect(repository, point);
    }

    private Manifest takeAfterFreeing(Repository repository, Supplier<Manifest> backup) {
        freeWithoutWriting(repository);
        try {
            return takeCleanPoint(repository, backup);
        } catch (FaultException e) {
            throw !StoreFaults.isFull(e)
                    ? e
                    : Faults.unavailable(
                            Repositories.RESOURCE,
                            "The object store is still full after deleting the earlier restore points, and the unlocked packs that had only deleted"
                                    + " records. Delete or trim more topics and try again, or move to another store. "
                                    + e.getMessage());
        }
    }

    /** Deletes what precedes the newest restore point, and the packs whose records were deleted after it. */
    private void freeWithoutWriting(Repository repository) {
        BackupState before = term.image().backups();
        if (before.restore().getState() == RestoreRow.State.RUNNING) {
            throw Faults.unavailable(
                    Repositories.RESOURCE,
                    "The object store is full, and nothing was pruned because a restore is running. Wait for it, or cancel it.");
        }
        List<ManifestId> points = repository.manifests(before.oldestKept()).toList();
        if (points.isEmpty() && before.oldestKept() > 0) {
            throw Faults.failed(
                    ErrorCode.CORRUPT,
                    Repositories.RESOURCE,
                    "The object store is full, and nothing was pruned because the manifests are missing. Put them back, or move to another store.");
        }
        Manifest newest = points.isEmpty() ? null : repository.manifest(points.get(points.size() - 1));
        if (newest != null) {
            if (points.size() > 1) {
                requireSound(repository, newest, survey(repository, newest, 0));
            }
            collect(repository, newest);
        }
        Map<PartitionId, Long> logStarts = new BrokerCalls(services, term).logStarts();
        long bytes = new DeadPacks(
                        repository,
                        number(repository),
                        partition -> term.image().topic(partition.topic()) == null
                                ? Long.MAX_VALUE
                                : logStarts.getOrDefault(partition, 0L),
                        () -> check(repository))
                .delete(newest, () -> keepFrom(repository, before.oldestKept()));
        LOG.info("Deleted {} bytes of packs with deleted records, because the object store is full", bytes);
    }

    /** Throws if a restore point is known to lack records, because an earlier one may still have them. */
    private void requireSound(Repository repository, Manifest point, PackSurvey survey) {
        requireNoLoss(survey);
        Set<PackId> damaged = term.image().backups().damagedPacks();
        if (!damaged.isEmpty() && PackUsage.read(repository, point, term::check).bytes(damaged::contains) > 0) {
            throw Faults.failed(
                    ErrorCode.CORRUPT,
                    Repositories.RESOURCE,
                    "Nothing was pruned, because the newest restore point has damaged packs. To list the affected records, run: millrace backup verify");
        }
    }

    private Manifest takeCleanPoint(Repository repository, Supplier<Manifest> backup) {
        int fewest = Integer.MAX_VALUE;
        for (int stalls = 0; ; ) {
            backups.forgetSnapshots(); // a full snapshot may have the keys of erased messages
            Manifest point = backup.get();
            PackSurvey survey = survey(repository, point, 0);
            if (survey.erased().isEmpty()) {
                backups.vacate(survey.vacated());
                requireSound(repository, point, survey);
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
            var unused = backup.get();
        }
    }
}
