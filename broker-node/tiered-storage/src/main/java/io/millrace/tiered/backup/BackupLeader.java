package io.millrace.tiered.backup;

import com.google.common.collect.Comparators;
import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.millrace.broker.controller.Controller;
import io.millrace.broker.metadata.backup.BackupState;
import io.millrace.broker.metadata.backup.codec.BackupCodec;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.replica.MetadataTerm;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import io.millrace.internal.v1.BackupStatus;
import io.millrace.objects.format.Manifest;
import io.millrace.objects.format.ManifestId;
import io.millrace.objects.format.Repository;
import io.millrace.objects.store.ObjectStoreException;
import io.millrace.tiered.backup.StatusBoard.Work;
import io.millrace.tiered.repository.StoreFaults;
import io.millrace.v1.RepositoryDependency;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides when backups, verifications and garbage collections run, in one term of the metadata's leader. Each method names
 * the thread that calls it.
 */
final class BackupLeader implements Controller {
    private static final Logger LOG = LoggerFactory.getLogger(BackupLeader.class);
    private static final Duration CLEANUP_INTERVAL = Duration.ofHours(1);

    /** Maximum pause after a failure, so that an election does not cost a whole interval. */
    private static final Duration BACKUP_RETRY = Duration.ofSeconds(10);

    private static final Duration CLEANUP_RETRY = Duration.ofMinutes(2);

    private final BackupServices services;
    private final MetadataTerm term;
    private final RepositoryOwnership ownership;
    private final StatusBoard status;
    private final BackupSequence backups;
    private final Cleanup cleanup;
    private final CloneNotice notice;
    private final Sampling sampling;
    private final DependencyCheck dependencies;

    /** The recent commands of administrators, oldest first. The {@link BackupCoordinator}'s lock guards them. */
    private final Map<UUID, CompletableFuture<?>> actions = new LinkedHashMap<>();

    /** The id of the first repository. All attempts use it, so that they leave one at most. */
    private final UUID firstRepository;

    /** The number of the repository whose restore points were listed. */
    private volatile int listed;

    /** What the last cleanup has started from. A change gets a cleanup at once, which starts or resumes a copy. */
    private Situation cleaned = new Situation(0, List.of(), false, Duration.ZERO);

    /** @param copied the other repositories whose records are being copied */
    private record Situation(int repository, List<String> copied, boolean isDamaged, Duration expiry) {}

    private long nextBackupNanos;
    private long nextCleanupNanos;

    BackupLeader(BackupServices services, MetadataTerm term) {
        this.services = services;
        this.term = term;
        this.ownership = new RepositoryOwnership(services, term);
        this.status = new StatusBoard(term.nowMillis(), services.clock());
        this.notice = new CloneNotice(services.nanos());
        this.backups = new BackupSequence(services, term, status, notice);
        this.cleanup = new Cleanup(services, term, backups, status, notice);
        this.sampling = new Sampling(services, term);
        this.dependencies = new DependencyCheck(services, term);
        this.firstRepository =
                new UUID(services.random().nextLong(), services.random().nextLong());
        this.nextBackupNanos = services.now();
        this.nextCleanupNanos = services.now();
    }

    MetadataTerm term() {
        return term;
    }

    Map<UUID, CompletableFuture<?>> actions() {
        return actions;
    }

    /** On the thread of the backups. */
    void backUpIfDue() {
        long began = services.now();
        if (began - nextBackupNanos < 0) {
            return;
        }
        Fault disagreement = services.repositories().disagreement(term.image());
        if (disagreement != null) {
            status.ended(Work.BACKUP, disagreement.message());
            return; // the check is cheap, so the next tick repeats it
        }
        nextBackupNanos = began + services.interval().toNanos();
        boolean succeeded = succeeds(Work.BACKUP, () -> {
            if (!prepare()) {
                backUp();
            }
        });
        if (!succeeded) {
            nextBackupNanos =
                    began + Comparators.min(services.interval(), BACKUP_RETRY).toNanos();
        }
    }

    /** A cluster that never had a topic takes no restore point, so a new one does not hide that of the cluster it replaces. */
    private void backUp() {
        ownership.lockIfFenced();
        if (term.image().topics().all().isEmpty() && term.image().backups().lastNumber() == 0) {
            status.unchanged(term.nowMillis());
        } else {
            backups.takeIfChanged();
        }
    }

    /** Creates the first repository, and lists its restore points. Returns true if that has put off the next backup. */
    private boolean prepare() {
        if (term.image().backups().current() == 0 && ownership.moveTo(firstRepository)) {
            notice.created();
        }
        BackupState state = term.image().backups();
        if (listed == state.current()) {
            return false;
        }
        List<ManifestId> points =
                ownership.current(state).manifests(state.oldestKept()).toList();
        long newestMillis = points.isEmpty()
                ? term.nowMillis()
                : ownership.current(state).shardMillis(points.get(points.size() - 1));
        status.listed(points, newestMillis);
        listed = state.current();
        if (state.isFenced() || (points.isEmpty() && state.lastNumber() > 0)) {
            return false;
        }
        long ageMillis = Math.max(0, term.nowMillis() - newestMillis);
        long leftMillis = services.interval().toMillis() - ageMillis;
        if (leftMillis > 0) {
            nextBackupNanos = services.now() + TimeUnit.MILLISECONDS.toNanos(leftMillis);
        }
        return leftMillis > 0;
    }

    /** Takes a restore point now. On the thread of the backups. */
    Manifest create() {
        return reporting(Work.BACKUP, () -> {
            var _ = prepare();
            return backups.take();
        });
    }

    /** Continues in a new repository. On the thread of the backups. */
    void init(UUID repository) {
        if (ownership.moveTo(repository)) {
            notice.created();
        }
        backups.vacate(List.of());
        var _ = prepare();
        Stream.of(Work.values()).forEach(work -> status.ended(work, null));
        nextBackupNanos = services.now();
        findDependencies();
    }

    /** On the thread of the cleanup. A repository without a restore point has nothing to collect. */
    void cleanUpIfDue() {
        long began = services.now();
        int repository = listed;
        BackupStatus now = status();
        Situation situation = new Situation(
                repository,
                now.getDependenciesList().stream()
                        .filter(one -> one.getRemainingBytes() > 0)
                        .map(RepositoryDependency::getRepository)
                        .toList(),
                now.getVerification().getDamaged(),
                services.expiry().get());
        boolean isDue = began - nextCleanupNanos >= 0 || !cleaned.equals(situation);
        if (!isDue || now.getState() != BackupStatus.State.ACTIVE || !now.hasNewest()) {
            return;
        }
        cleaned = situation;
        Duration interval = Comparators.min(CLEANUP_INTERVAL, situation.expiry().dividedBy(2));
        Duration pause = succeeds(Work.CLEANUP, cleanup::run) ? interval : Comparators.min(interval, CLEANUP_RETRY);
        nextCleanupNanos = services.now() + pause.toNanos();
        findDependencies();
    }

    /** On the thread of the cleanup, so that the restore point does not expire meanwhile. */
    void verifyIfDue() {
        if (status.newestNumber() > 0 && services.repositories().isUsable() && sampling.isDue()) {
            succeeds(Work.VERIFICATION, () -> sampling.run(status.newestNumber()));
        }
    }

    /** On any thread. */
    void findDependenciesIfDue() {
        if (dependencies.isDue(status.newestNumber())) {
            findDependencies();
        }
    }

    private void findDependencies() {
        succeeds(Work.DEPENDENCIES, () -> dependencies.run(status.newestNumber()));
    }

    /** Lets an idle cluster, or one whose backup hangs, notice a clone. On a thread of its own. */
    void checkOwnership() {
        try {
            ownership.lockIfFenced();
            BackupState state = term.image().backups();
            if (state.lastNumber() > 0 && !state.isFenced()) {
                ownership.checkWriters(status.newestNumber() + 1, backups::isForeign);
            }
        } catch (FaultException | ObjectStoreException e) {
            // The status shows a fence, and the next backup or verification reports a store that fails.
            LOG.debug("Failed to check the repository for other writers: {}", e.getMessage());
        }
    }

    /** See {@link Pruning#run}. On the thread of the cleanup. */
    void prune(Supplier<Manifest> backup) {
        if (term.image().backups().current() == 0) {
            var _ = backup.get();
        }
        new Pruning(services, term, backups, cleanup).run(backup);
        status.ended(Work.CLEANUP, null);
        findDependencies();
    }

    @CanIgnoreReturnValue
    private boolean succeeds(Work work, Runnable step) {
        try {
            return reporting(work, () -> {
                step.run();
                return true;
            });
        } catch (FaultException e) {
            return false;
        }
    }

    private <T> T reporting(Work work, Supplier<T> step) {
        try {
            T result = step.get();
            status.ended(work, null);
            return result;
        } catch (RuntimeException e) {
            Fault fault = StoreFaults.of(e);
            if (term.isCurrent()) {
                status.ended(work, fault.message());
            }
            throw new FaultException(fault, e);
        }
    }

    /** Returns a future that completes when the status has the restore points, or the reason why it lacks them. */
    CompletableFuture<?> known() {
        return status.known();
    }

    /** On any thread; sends no request. */
    BackupStatus status() {
        ClusterImage image = term.image();
        BackupState state = image.backups();
        BackupStatus.Builder now = status.status(term.nowMillis())
                .setUrl(services.repositories().url())
                .setIntervalMillis(services.interval().toMillis())
                .setRetentionMillis(services.retention().get().toMillis())
                .addAllErasures(BackupCodec.row(state).getErasuresList())
                .addAllDependencies(dependencies.found());
        if (state.current() != 0) {
            Repository repository = ownership.current(state);
            now.setRepository(repository.id());
        }
        Fault obstacle = services.repositories().obstacle(image);
        if (obstacle != null && now.getError().isEmpty()) {
            now.setError(obstacle.message()).setErrorSinceMillis(services.wallMillis());
        }
        sampling.describe(now);
        if (obstacle == null) {
            return now.setState(BackupStatus.State.ACTIVE).build();
        }
        return now.setState(state.isFenced() ? BackupStatus.State.FENCED : BackupStatus.State.WAITING)
                .build();
    }
}
