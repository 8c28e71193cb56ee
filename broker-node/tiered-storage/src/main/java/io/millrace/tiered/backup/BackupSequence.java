package io.millrace.tiered.backup;

import com.google.common.collect.Iterables;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.millrace.broker.cluster.SecurityLevel;
import io.millrace.broker.metadata.backup.BackupState;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.broker.metadata.replica.MetadataTerm;
import io.millrace.broker.metadata.snapshot.MetadataSnapshot;
import io.millrace.error.FaultException;
import io.millrace.internal.v1.AwaitBackupResponse;
import io.millrace.internal.v1.BackupCommand;
import io.millrace.internal.v1.BackupRow;
import io.millrace.internal.v1.StartBackupRequest;
import io.millrace.objects.format.Manifest;
import io.millrace.objects.format.ManifestId;
import io.millrace.objects.format.ObjectId;
import io.millrace.objects.format.Repository;
import io.millrace.objects.format.SnapshotPart;
import io.millrace.objects.format.SnapshotWriter;
import io.millrace.protocol.Faults;
import io.millrace.replication.state.Retention;
import io.millrace.storage.PackId;
import io.millrace.tiered.repository.Repositories;
import io.millrace.tiered.repository.StoreFaults;
import io.millrace.tiered.upload.PartMessages;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Takes the backups of one term of the metadata's leader. One thread takes them; the other methods are thread safe. */
final class BackupSequence {
    // How far ahead a snapshot is scheduled, at first and after it has missed its instant:
    private static final Duration FIRST_LEAD = Duration.ofMillis(100);
    private static final Duration LATER_LEAD = Duration.ofSeconds(1);

    // A backup that has only missed its instant is repeated at once. That of a command outlasts an election:
    private static final int SCHEDULED_ATTEMPTS = 2;
    private static final int REQUESTED_ATTEMPTS = 10;

    private static final int MAX_VACATED = 2_000;
    private static final int MAX_SHOWN_CAUSES = 3;

    private final BackupServices services;
    private final MetadataTerm term;
    private final RepositoryOwnership ownership;
    private final BrokerCalls calls;
    private final StatusBoard status;
    private final CloneNotice notice;
    private final AtomicBoolean wantsFull = new AtomicBoolean();

    /** The term's tokens derive from this random number, so that it recognizes all its own manifests. */
    private final long tokenBase;

    private final AtomicLong firstNumber = new AtomicLong(Long.MAX_VALUE);
    private volatile boolean lacksSpaceToVacate;

    @GuardedBy("vacating")
    private final Set<PackId> vacating = new LinkedHashSet<>();

    /** The packs that a verification has found damaged, until they are vacated. */
    private final Set<PackId> damaged = new HashSet<>();

    private BackupRow.Verification lastVerification = BackupRow.Verification.getDefaultInstance();

    /** The last restore point that this term wrote or tried to write. */
    private @Nullable Point last;

    /** @param metadata {@linkplain ClusterImage#restorable without} what each backup changes */
    private record Point(
            Manifest manifest,
            boolean isWritten,
            ClusterImage metadata,
            Map<Integer, AwaitBackupResponse.Shard> shards) {}

    BackupSequence(BackupServices services, MetadataTerm term, StatusBoard status, CloneNotice notice) {
        this.services = services;
        this.term = term;
        this.ownership = new RepositoryOwnership(services, term);
        this.calls = new BrokerCalls(services, term);
        this.status = status;
        this.notice = notice;
        this.tokenBase = services.random().nextLong();
    }

    /** Has the next backups upload the live blocks of these packs again, instead of those chosen earlier. */
    void vacate(Iterable<PackId> packs) {
        synchronized (vacating) {
            vacating.clear();
            packs.forEach(vacating::add);
        }
    }

    /** Returns the packs that the next backup is to vacate. */
    private List<PackId> nextVacated() {
        synchronized (vacating) {
            return Stream.concat(damaged.stream(), vacating.stream())
                    .distinct()
                    .limit(MAX_VACATED)
                    .toList();
        }
    }

    /** After a verification has found damage, the next backup uploads the snapshots and the affected blocks again. */
    private void planRepairs() {
        BackupState state = term.image().backups();
        if (!state.verification().equals(lastVerification)
                && !state.verification().getDamage().isEmpty()) {
            lastVerification = state.verification();
            damaged.addAll(state.damagedPacks());
            forgetSnapshots();
        }
    }

    /** Makes the next restore point independent of all earlier snapshots. */
    void forgetSnapshots() {
        wantsFull.set(true);
    }

    /** Takes a restore point, unless the last one is current; the store then gets no request. */
    void takeIfChanged() {
        var _ = ownership.writable();
        planRepairs();
        long asOfMillis = term.nowMillis();
        Map<Integer, BrokerCalls.Leader> leaders = leaders();
        if (isCurrent(leaders) && !wantsFull.get() && nextVacated().isEmpty()) {
            status.unchanged(asOfMillis);
        } else {
            var _ = take(SCHEDULED_ATTEMPTS);
        }
    }

    private Map<Integer, BrokerCalls.Leader> leaders() {
        Map<Integer, BrokerCalls.Leader> leaders = calls.leaders();
        status.backlog(leaders.values().stream()
                .mapToLong(leader -> leader.shard().getBacklogBytes())
                .sum());
        return leaders;
    }

    private boolean isCurrent(Map<Integer, BrokerCalls.Leader> leaders) {
        Point point = last;
        return point != null
                && point.isWritten()
                && point.metadata().equals(term.image().restorable())
                && point.shards().values().stream().allMatch(report -> {
                    BrokerCalls.Leader leader = leaders.get(report.getId());
                    return leader != null
                            && leader.shard().getTerm() == report.getTerm()
                            && leader.shard().getChangedIndex() <= report.getRaftIndex();
                });
    }

    /** Takes a restore point, or throws why that failed. */
    Manifest take() {
        planRepairs();
        return take(REQUESTED_ATTEMPTS);
    }

    private Manifest take(int attempts) {
        boolean isFull = wantsFull.getAndSet(false);
        try {
            return take(attempts, isFull);
        } catch (RuntimeException e) {
            wantsFull.compareAndSet(false, isFull);
            throw e;
        }
    }

    private Manifest take(int attempts, boolean isFull) {
        for (int attempt = 1; ; attempt++) {
            var _ = ownership.checkedManifests(ownership.writable(), Long.MAX_VALUE);
            Map<Integer, BrokerCalls.Leader> leaders = leaders();
            BackupState.Begun begun = begin();
            // A change of the repository that has timed out may have been applied just before the backup began.
            Repository repository = ownership.writable();
            List<PackId> vacated = nextVacated();
            ConsistentSnapshot snapshot = ConsistentSnapshot.take(
                    calls,
                    leaders,
                    request(begun.number(), repository, isFull, vacated),
                    attempt == 1 ? FIRST_LEAD : LATER_LEAD);
            if (snapshot.failures().isEmpty() && snapshot.misses().isEmpty()) {
                Manifest manifest = write(repository, begun, snapshot, isFull);
                status.backlog(0);
                lacksSpaceToVacate = snapshot.isStoreFull();
                if (snapshot.shards().values().stream().allMatch(AwaitBackupResponse.Shard::getVacated)) {
                    vacated.forEach(damaged::remove);
                    synchronized (vacating) {
                        vacated.forEach(vacating::remove);
                    }
                }
                return manifest;
            }
            if (!snapshot.failures().isEmpty() || attempt == attempts) {
                throw failure(snapshot);
            }
        }
    }

    private static FaultException failure(ConsistentSnapshot snapshot) {
        Iterable<String> causes = Iterables.concat(snapshot.failures(), snapshot.misses());
        String message = "The backup failed to create a restore point. "
                + String.join(" ", Iterables.limit(causes, MAX_SHOWN_CAUSES));
        return snapshot.isStoreFull() ? StoreFaults.full(message) : Faults.unavailable(Repositories.RESOURCE, message);
    }

    private BackupState.Begun begin() {
        long number = term.image().backups().lastNumber() + 1;
        BackupState.Begun begun = new BackupState.Begun(number, tokenBase + number);
        term.metadata()
                .changeBackups(BackupCommand.newBuilder()
                        .setBegin(BackupRow.Begun.newBuilder()
                                .setNumber(begun.number())
                                .setToken(begun.token())));
        firstNumber.accumulateAndGet(number, Math::min);
        return begun;
    }

    /** Whether a manifest has a number that this term has used or not reached, and was written by another cluster. */
    boolean isForeign(ManifestId manifest) {
        return manifest.number() >= firstNumber.get() && manifest.token() != tokenBase + manifest.number();
    }

    /** Whether the last restore point succeeded, but the store had no room for the blocks of vacated packs. */
    boolean lacksSpaceToVacate() {
        return lacksSpaceToVacate;
    }

    private StartBackupRequest request(long number, Repository repository, boolean isFull, List<PackId> vacated) {
        UUID id = UUID.fromString(repository.id());
        StartBackupRequest.Builder request = StartBackupRequest.newBuilder()
                .setNumber(number)
                .setRepository(term.image().backups().numberOf(id))
                .setRepositoryId(IdBytes.of(id))
                .setFull(isFull);
        vacated.forEach(pack -> request.addVacatedBuilder()
                .setRepository(pack.repository())
                .setNumber(pack.backup())
                .setRandom(pack.random()));
        return request.build();
    }

    private Manifest write(
            Repository repository, BackupState.Begun begun, ConsistentSnapshot snapshot, boolean isFull) {
        ClusterImage restorable = snapshot.metadata().restorable();
        Point before = last;
        List<SnapshotPart> metadata;
        if (!isFull && before != null && before.metadata().equals(restorable)) {
            metadata = before.manifest().metadata();
        } else {
            SnapshotWriter writer = new SnapshotWriter(
                    repository,
                    () -> new ObjectId(begun.number(), services.random().nextLong()));
            MetadataSnapshot.write(snapshot.metadata(), writer::add);
            metadata = writer.finish();
        }
        BackupState state = snapshot.metadata().backups();
        Map<Integer, String> used = new HashMap<>(Map.of(state.current(), repository.id()));
        List<Manifest.ShardSnapshot> shards = new ArrayList<>();
        for (AwaitBackupResponse.Shard report : snapshot.shards().values()) {
            report.getRepositoriesList()
                    .forEach(number -> used.put(
                            number, state.repositories().get(number - 1).toString()));
            shards.add(new Manifest.ShardSnapshot(
                    report.getId(),
                    PartMessages.decode(report.getFullList()),
                    PartMessages.decode(report.getDifferentialList())));
        }
        Retention defaults = services.configs().defaults().retention();
        boolean requiresLogins = services.router().image().brokers().values().stream()
                .anyMatch(broker -> broker.security() == SecurityLevel.ALL);
        Manifest manifest = new Manifest(
                new ManifestId(begun.number(), snapshot.dateMillis(), begun.token()),
                snapshot.shardMillis(),
                used,
                metadata,
                shards,
                new Manifest.Defaults(defaults.millis(), defaults.bytes(), requiresLogins));
        // The manifest may exist after a failure. Garbage collection then keeps only its parts, so only those are
        // reused.
        last = new Point(manifest, false, restorable, snapshot.shards());
        repository.putManifest(manifest);
        last = new Point(manifest, true, restorable, snapshot.shards());
        notice.written(manifest.id());
        status.written(manifest.id(), manifest.shardMillis());
        return manifest;
    }
}
