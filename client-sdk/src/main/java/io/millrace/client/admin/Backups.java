package io.millrace.client.admin;

import static io.millrace.v1.BackupServiceGrpc.getCancelRestoreMethod;
import static io.millrace.v1.BackupServiceGrpc.getCreateBackupMethod;
import static io.millrace.v1.BackupServiceGrpc.getDescribeBackupMethod;
import static io.millrace.v1.BackupServiceGrpc.getInitRepositoryMethod;
import static io.millrace.v1.BackupServiceGrpc.getListRepositoriesMethod;
import static io.millrace.v1.BackupServiceGrpc.getListRestorePointsMethod;
import static io.millrace.v1.BackupServiceGrpc.getPruneBackupsMethod;
import static io.millrace.v1.BackupServiceGrpc.getRestoreBackupMethod;
import static io.millrace.v1.BackupServiceGrpc.getTestObjectStoreMethod;
import static io.millrace.v1.BackupServiceGrpc.getVerifyBackupMethod;

import io.millrace.client.MillraceException;
import io.millrace.client.cluster.UnaryCalls;
import io.millrace.client.transport.ServerStream;
import io.millrace.client.transport.Unary;
import io.millrace.error.FaultException;
import io.millrace.v1.BackupStatus;
import io.millrace.v1.CancelRestoreRequest;
import io.millrace.v1.CreateBackupRequest;
import io.millrace.v1.DescribeBackupRequest;
import io.millrace.v1.InitRepositoryRequest;
import io.millrace.v1.ListRepositoriesRequest;
import io.millrace.v1.ListRestorePointsRequest;
import io.millrace.v1.ListRestorePointsResponse;
import io.millrace.v1.PruneBackupsRequest;
import io.millrace.v1.TestObjectStoreRequest;
import io.millrace.v1.TestObjectStoreResponse;
import io.millrace.v1.VerifyBackupRequest;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Takes, lists and restores backups in the cluster's object store. Thread safe. All calls block, and throw a
 * {@link MillraceException} on failure. All but {@link #status} require an administrator.
 */
public final class Backups {
    /** For calls that wait for uploads. */
    private static final long LONG_TIMEOUT_NANOS = TimeUnit.HOURS.toNanos(24);

    private final UnaryCalls brokers;

    Backups(UnaryCalls brokers) {
        this.brokers = brokers;
    }

    /** Whether the cluster takes backups. */
    public enum State {
        /** {@code object-store.url} is not set. */
        OFF,
        /** Backups cannot begin; the status has the reason. */
        WAITING,
        ACTIVE,
        /** A copy of this cluster writes to the same repository, so this one has stopped. */
        FENCED;

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /** The state of the whole cluster at one instant. */
    public record RestorePoint(long number, Instant time) {}

    /**
     * The state of a cluster's backups.
     *
     * @param repository to which the cluster writes; empty: there is none yet
     * @param oldest null, as {@code newest} is, if there is no restore point
     * @param lagMillis the age of the oldest change that is in no restore point
     * @param backlogBytes what the last backup could not upload
     * @param error why backups, their verification or garbage collection fail; empty: they do not
     * @param pendingErasures the number of topics whose erased records are still in the object store
     * @param liveBytes of records that the newest restore point uses, as of the last garbage collection
     * @param deadBytes of other records
     * @param restore the cluster's latest restore
     * @param newestAgeMillis the age of the newest restore point. It grows while the cluster is idle. 0: unknown
     * @param verification null: no restore point was verified yet
     * @param dependencies the other repositories that the cluster still needs
     */
    public record Status(
            State state,
            String url,
            String repository,
            @Nullable RestorePoint oldest,
            @Nullable RestorePoint newest,
            long lagMillis,
            long backlogBytes,
            String error,
            @Nullable Instant errorSince,
            int pendingErasures,
            List<Lock> locks,
            long liveBytes,
            long deadBytes,
            long intervalMillis,
            long retentionMillis,
            Restore.@Nullable Progress restore,
            long newestAgeMillis,
            @Nullable Verification verification,
            List<Dependency> dependencies,
            Offload offload) {}

    /**
     * The records that only the object store has. Sizes count one replica.
     *
     * @param complete whether every shard was checked. If not, the sizes are lower bounds
     * @param recallBytes the part that is still to be recalled to the disks, because its topics have {@code offload=off}
     * @param recallObstacles why some of these records are not recalled now
     * @param offloadingTopicCount the number of topics with {@code offload=on}, also by default
     * @param offloadingTopics the first 10 of these topics, by name
     */
    public record Offload(
            boolean complete,
            long offloadedBytes,
            long recallBytes,
            List<String> recallObstacles,
            int offloadingTopicCount,
            List<String> offloadingTopics) {}

    /**
     * The last verification of the newest restore point, by {@link #verify} or by the cluster's periodic sample.
     *
     * @param checkedBytes of records; less than {@code totalBytes} for a sample
     */
    public record Verification(
            long restorePoint, long ageMillis, long checkedBytes, long totalBytes, boolean damaged) {}

    /** How many bytes of records a running verification has read. */
    public record VerifyProgress(long checkedBytes, long totalBytes) {}

    /**
     * The source of a restore, or a former repository of the cluster. It must not be deleted.
     *
     * @param remainingBytes of records that are not copied yet. 0: only earlier restore points need it. -1: unknown
     * @param locked whether the lock is confirmed. Without one, the cluster that writes there may delete these records
     * @param checked false: it is not known yet whether the repository is needed and locked
     */
    public record Dependency(String repository, long remainingBytes, boolean locked, boolean checked) {}

    /**
     * Keeps all objects up to a restore point from garbage collection.
     *
     * @param key the file or object, relative to the URL
     * @param cluster the id of the cluster that needs the objects
     * @param own whether this cluster holds it for a restore. It then deletes the lock itself
     */
    public record Lock(String key, long number, String cluster, Instant created, boolean own) {}

    /**
     * The objects that one cluster has written.
     *
     * @param current whether this cluster writes to it
     * @param error why it cannot be read; empty: it can
     */
    public record Repository(
            String id,
            String cluster,
            boolean current,
            long restorePoints,
            @Nullable RestorePoint oldest,
            @Nullable RestorePoint newest,
            String error) {}

    /**
     * Whether one broker can use the object store.
     *
     * @param error empty: it can
     * @param warnings settings of the bucket that endanger backups or erasures
     */
    public record StoreTest(String error, List<String> warnings) {}

    /** Requires the {@code monitor} permission on the cluster. */
    public Status status() {
        return BackupWire.status(
                brokers.call(Unary.of(getDescribeBackupMethod()), DescribeBackupRequest.getDefaultInstance()));
    }

    /** Returns the repositories in the object store, including those of other clusters. */
    public List<Repository> repositories() {
        return brokers
                .call(Unary.of(getListRepositoriesMethod()), ListRepositoriesRequest.getDefaultInstance())
                .getRepositoriesList()
                .stream()
                .map(BackupWire::repository)
                .toList();
    }

    /** Returns the restore points of a repository, oldest first. */
    public List<RestorePoint> restorePoints(String repository) {
        List<RestorePoint> points = new ArrayList<>();
        ListRestorePointsRequest.Builder request =
                ListRestorePointsRequest.newBuilder().setRepository(repository);
        do {
            ListRestorePointsResponse page = brokers.call(Unary.of(getListRestorePointsMethod()), request.build());
            page.getRestorePointsList().forEach(point -> points.add(BackupWire.point(point)));
            request.setFromNumber(page.getNextNumber());
        } while (request.getFromNumber() > 0);
        return List.copyOf(points);
    }

    /** Waits for a restore point that has every change before the call. */
    public Status create() {
        return awaited(Unary.of(getCreateBackupMethod()), CreateBackupRequest.getDefaultInstance());
    }

    /** Takes a restore point without erased records, and deletes all earlier ones. It takes minutes. */
    public Status prune() {
        return awaited(Unary.of(getPruneBackupsMethod()), PruneBackupsRequest.getDefaultInstance());
    }

    /** Continues in a new repository, after the cluster was fenced or its repository was lost. */
    public Status initRepository() {
        return awaited(Unary.of(getInitRepositoryMethod()), InitRepositoryRequest.getDefaultInstance());
    }

    /** The first call finds a broker. A failure is retried only within the client's usual timeout. */
    private <Q> Status awaited(Unary<Q, BackupStatus> call, Q request) {
        var _ = status();
        try {
            return BackupWire.status(
                    brokers.cluster().rpc().await(call, request, brokers.timeoutNanos(), LONG_TIMEOUT_NANOS));
        } catch (FaultException e) {
            throw brokers.failure(e);
        }
    }

    /** Verifies the newest restore point. */
    public Restore.Plan verify() {
        return verify("", null, progress -> {});
    }

    /**
     * Reads every object of a restore point, without a timeout. Returns its content, with the records that are missing or
     * damaged. A damaged manifest or snapshot fails with CORRUPT.
     *
     * @param repository empty: this cluster's, or else the only one that has restore points
     * @param at selects the newest restore point at or before this time; null: the newest of all
     */
    public Restore.Plan verify(String repository, @Nullable Instant at, Consumer<VerifyProgress> progress) {
        VerifyBackupRequest.Builder request = VerifyBackupRequest.newBuilder().setRepository(repository);
        if (at != null) {
            request.setAtMillis(at.toEpochMilli());
        }
        List<Restore.Plan> results = new ArrayList<>();
        brokers.stream(ServerStream.of(getVerifyBackupMethod()), request.build(), response -> {
            if (response.hasResult()) {
                results.add(BackupWire.plan(response.getResult()));
            } else if (response.hasProgress()) {
                progress.accept(new VerifyProgress(
                        response.getProgress().getCheckedBytes(),
                        response.getProgress().getTotalBytes()));
            }
        });
        return results.get(0);
    }

    /** Returns what a restore would do. It checks that the objects exist, but reads no records, and changes nothing. */
    public Restore.Plan plan(Restore restore) {
        List<Restore.Plan> plans = new ArrayList<>();
        brokers.stream(
                ServerStream.of(getRestoreBackupMethod()),
                BackupWire.request(restore).setDryRun(true).build(),
                response -> plans.add(BackupWire.plan(response.getPlan())));
        return plans.get(0);
    }

    /**
     * Restores a cluster or a topic, and waits without a timeout. If the call fails after {@code started}, the restore
     * continues, and {@link #status} has its progress.
     *
     * @return the final state, which is DONE or FAILED
     */
    public Restore.Progress restore(
            Restore restore, Consumer<Restore.Plan> started, Consumer<Restore.Progress> progress) {
        List<Restore.Progress> last = new ArrayList<>();
        brokers.stream(
                ServerStream.of(getRestoreBackupMethod()),
                BackupWire.request(restore).build(),
                response -> {
                    if (response.hasPlan()) {
                        started.accept(BackupWire.plan(response.getPlan()));
                    } else if (response.hasProgress()) {
                        last.clear();
                        last.add(BackupWire.progress(response.getProgress()));
                        progress.accept(last.get(0));
                    }
                });
        return last.get(0);
    }

    /** Ends the running restore, and deletes its topics. */
    public void cancelRestore() {
        brokers.call(Unary.of(getCancelRestoreMethod()), CancelRestoreRequest.getDefaultInstance());
    }

    /** Tests whether the broker that receives the call can list, read, write and delete objects. */
    public StoreTest testStore() {
        TestObjectStoreResponse response =
                brokers.call(Unary.of(getTestObjectStoreMethod()), TestObjectStoreRequest.getDefaultInstance());
        return new StoreTest(response.getError(), List.copyOf(response.getWarningsList()));
    }
}
