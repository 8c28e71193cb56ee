package io.millrace.tiered.backup;

import io.millrace.broker.metadata.backup.BackupState;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.broker.metadata.replica.MetadataTerm;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.internal.v1.BackupCommand;
import io.millrace.objects.format.Manifest;
import io.millrace.objects.format.ManifestId;
import io.millrace.objects.format.Repository;
import io.millrace.objects.store.ObjectStoreException;
import io.millrace.protocol.Faults;
import io.millrace.storage.PackId;
import io.millrace.tiered.gc.CollectionRules;
import io.millrace.tiered.gc.GarbageCollector;
import io.millrace.tiered.gc.PackSurvey;
import io.millrace.tiered.gc.PackUsage;
import io.millrace.tiered.repository.Repositories;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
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

    RepositoryOwnership ownership() {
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
        long retainedFrom = now - services.expiry().get().toMillis();
        ManifestId oldest = CollectionRules.oldestKept(points, keptLast, retainedFrom, repository::shardMillis);
        ManifestId old =
                CollectionRules.oldestKept(points, keptLast, now - REPACK_AGE.toMillis(), repository::shardMillis);
        long oldUpTo = Math.max(oldest == null ? 0 : oldest.number(), old == null ? 0 : old.number());
        PackSurvey survey;
        Optional<Fault> damage;
        try {
            Manifest newest = repository.manifest(points.get(points.size() - 1));
            survey = survey(repository, newest, oldUpTo);
            damage = damage(repository, newest, survey);
            backups.vacate(survey.vacated());
        } catch (ObjectStoreException e) {
            if (e.isLoss()) {
                backups.forgetSnapshots();
            }
            throw e;
        }
        if (!survey.lost().isEmpty()) {
            throw damage.orElseThrow().asException(); // the status already shows what a verification has found
        }
        if (oldest != null && damage.isEmpty()) {
            Manifest manifest = repository.manifest(oldest);
            if (CollectionRules.mayBeOldest(manifest, keptLast, retainedFrom)) {
                collect(repository, manifest);
            }
        }
    }

    /** Returns the known damage of a restore point. Earlier ones are then kept, because they may still have its records. */
    Optional<Fault> damage(Repository repository, Manifest point, PackSurvey survey) {
        if (!survey.lost().isEmpty()) {
            PackId first = survey.lost().get(0);
            return Optional.of(Fault.of(
                    ErrorCode.CORRUPT,
                    Repositories.RESOURCE,
                    "Packs of the newest restore point are missing or truncated: "
                            + survey.lost().size() + ", such as "
                            + services.repositories().get(first.repository()).packKey(Repositories.objectId(first))
                            + ". Records that are still local are uploaded again. To list the affected records, run:"
                            + " millrace backup restore --dry-run"));
        }
        Set<PackId> damaged = term.image().backups().damagedPacks();
        return damaged.isEmpty()
                        || PackUsage.read(repository, point, term::check).bytes(damaged::contains) == 0
                ? Optional.empty()
                : Optional.of(
                        Fault.of(
                                ErrorCode.CORRUPT,
                                Repositories.RESOURCE,
                                "Earlier restore points are kept, because the newest one has damaged packs. To list the affected records, run: millrace backup verify"));
    }

    PackSurvey survey(Repository repository, Manifest newest, long oldUpTo) {
        ClusterImage image = term.image();
        PackSurvey survey = new PackSurvey.Surveyor(
                        repository,
                        number(repository),
                        oldUpTo,
                        image.backups().erasures(),
                        image.topics()::get,
                        services.requests(),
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
    void check(Repository repository) {
        term.check();
        if (!ownership().writable().equals(repository)) {
            throw Faults.unavailable(Repositories.RESOURCE, "The cluster has changed its repository. Try again.");
        }
    }

    /** Makes a restore point the oldest one. That also proves that neither a clone nor a later leader has taken over. */
    BackupState keepFrom(Repository repository, long restorePoint) {
        check(repository);
        var _ = ownership().checkedManifests(repository, Long.MAX_VALUE);
        term.metadata().changeBackups(BackupCommand.newBuilder().setKeepFrom(restorePoint));
        return term.image().backups();
    }

    void collect(Repository repository, Manifest oldest) {
        term.pause(notice.remainingNanos(oldest.id().number()));
        Runnable check = () -> check(repository);
        Supplier<BackupState> commit = () -> {
            BackupState committed = keepFrom(repository, oldest.id().number());
            status.kept(oldest.id());
            return committed;
        };
        long deleted = new GarbageCollector(repository, number(repository), services.requests(), check)
                .collect(oldest, commit);
        if (deleted > 0) {
            LOG.info(
                    "Deleted {} objects that precede restore point {}",
                    deleted,
                    oldest.id().number());
        }
        ownership().locks().releaseUnused(term.image().backups(), oldest, commit);
        status.locks(repository, ownership().locks());
    }

    int number(Repository repository) {
        return term.image().backups().numberOf(UUID.fromString(repository.id()));
    }
}
