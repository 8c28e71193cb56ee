package io.millrace.tiered.backup;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.millrace.broker.periodic.FailureCauses;
import io.millrace.internal.v1.BackupStatus;
import io.millrace.objects.format.Lock;
import io.millrace.objects.format.ManifestId;
import io.millrace.objects.format.Repository;
import io.millrace.tiered.gc.OwnLocks;
import io.millrace.tiered.gc.PackSurvey;
import java.time.InstantSource;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** What the leader of the metadata has learned about the backups in its term. It logs each new cause of a failure. Thread safe. */
final class StatusBoard {
    private static final Logger LOG = LoggerFactory.getLogger(StatusBoard.class);
    private static final int MAX_SHOWN_LOCKS = 100;

    /** Work that fails and recovers on its own. */
    enum Work {
        BACKUP("Backup"),
        CLEANUP("Garbage collection of backups"),
        VERIFICATION("Verification of backups"),
        DEPENDENCIES("The check of other repositories");

        private final String text;

        Work(String text) {
            this.text = text;
        }
    }

    private record Failure(String message, long sinceMillis, FailureCauses causes) {}

    @GuardedBy("this")
    private final BackupStatus.Builder known = BackupStatus.newBuilder();

    @GuardedBy("this")
    private final Map<Work, Failure> failures = new EnumMap<>(Work.class);

    /** Every change before this time is in a restore point. */
    @GuardedBy("this")
    private long currentAtMillis;

    @GuardedBy("this")
    private long newestShardMillis;

    private final InstantSource clock;
    private final CompletableFuture<Boolean> firstResult = new CompletableFuture<>();

    /** Ages are measured in shard time, and dates by the clock. */
    StatusBoard(long nowMillis, InstantSource clock) {
        this.clock = clock;
        this.currentAtMillis = nowMillis;
    }

    /** Returns a future that completes when the restore points were listed, or the first backup has ended. */
    CompletableFuture<?> known() {
        return firstResult;
    }

    private static BackupStatus.RestorePoint message(ManifestId point) {
        return BackupStatus.RestorePoint.newBuilder()
                .setNumber(point.number())
                .setTimeMillis(point.timeMillis())
                .build();
    }

    /** Starts again from the restore points of a repository. */
    synchronized void listed(List<ManifestId> points, long newestShardMillis) {
        firstResult.complete(true);
        known.clear();
        if (!points.isEmpty()) {
            kept(points.get(0));
            written(points.get(points.size() - 1), newestShardMillis);
        }
    }

    synchronized void written(ManifestId point, long shardMillis) {
        if (!known.hasOldest()) {
            known.setOldest(message(point));
        }
        known.setNewest(message(point));
        currentAtMillis = shardMillis;
        newestShardMillis = shardMillis;
    }

    /** Returns the number of the newest restore point; 0: there is none. */
    synchronized long newestNumber() {
        return known.getNewest().getNumber();
    }

    synchronized void unchanged(long asOfMillis) {
        currentAtMillis = asOfMillis;
    }

    synchronized void kept(ManifestId oldest) {
        known.setOldest(message(oldest));
    }

    synchronized void backlog(long bytes) {
        known.setBacklogBytes(bytes);
    }

    synchronized void surveyed(PackSurvey survey) {
        known.setLiveBytes(survey.liveBytes()).setDeadBytes(survey.deadBytes());
    }

    /** Reads the locks of a repository. Blocks. */
    void locks(Repository repository, OwnLocks own) {
        List<Lock> locks = repository.locks();
        synchronized (this) {
            known.clearLocks();
            locks.stream().limit(MAX_SHOWN_LOCKS).forEach(lock -> addLock(repository, lock, own.isOfRestore(lock)));
        }
    }

    private synchronized void addLock(Repository repository, Lock lock, boolean isOwn) {
        known.addLocksBuilder()
                .setOwn(isOwn)
                .setKey(repository.lockKey(lock.id()))
                .setNumber(lock.id().number())
                .setCluster(lock.clusterId())
                .setCreatedMillis(lock.timeMillis());
    }

    /** @param message null: the work has succeeded */
    synchronized void ended(Work work, @Nullable String message) {
        if (work == Work.BACKUP) {
            firstResult.complete(true);
        }
        Failure before = failures.get(work);
        if (message == null) {
            if (failures.remove(work) != null) {
                LOG.info("{} has recovered", work.text);
            }
            return;
        }
        Failure failure = before == null
                ? new Failure(message, clock.millis(), new FailureCauses())
                : new Failure(message, before.sinceMillis(), before.causes());
        failures.put(work, failure);
        if (failure.causes().failed(message)) {
            LOG.warn("{} failed; will retry: {}", work.text, message);
        }
    }

    synchronized BackupStatus.Builder status(long nowMillis) {
        BackupStatus.Builder status = known.clone()
                .setNowMillis(clock.millis())
                .setNewestAgeMillis(known.hasNewest() ? Math.max(1, nowMillis - newestShardMillis) : 0)
                .setLagMillis(Math.max(0, nowMillis - currentAtMillis));
        failures.entrySet().stream()
                .findFirst()
                .ifPresent(first -> status.setError(
                                (first.getKey() == Work.BACKUP ? "" : first.getKey().text + " failed: ")
                                        + first.getValue().message())
                        .setErrorSinceMillis(first.getValue().sinceMillis()));
        return status;
    }
}
