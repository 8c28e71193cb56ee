package io.millrace.tiered.restore;

import com.google.common.collect.Iterables;
import com.google.common.collect.Sets;
import io.millrace.broker.metadata.backup.BackupState;
import io.millrace.broker.metadata.replica.MetadataShard;
import io.millrace.error.ErrorCode;
import io.millrace.error.FaultException;
import io.millrace.internal.v1.BackupCommand;
import io.millrace.internal.v1.BackupRow;
import io.millrace.internal.v1.RestoreRow;
import io.millrace.objects.format.ManifestId;
import io.millrace.objects.format.Repository;
import io.millrace.objects.store.ObjectStoreException;
import io.millrace.protocol.Faults;
import io.millrace.storage.PackId;
import io.millrace.tiered.gc.PackUsage;
import io.millrace.tiered.repository.JobRetries;
import io.millrace.tiered.repository.OverlappedReads;
import io.millrace.tiered.repository.Repositories;
import io.millrace.v1.RestoreSummary;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.function.Function;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Verifies restore points: it reads their snapshots, lists their packs, and reads all or some of these. The result for the
 * cluster's newest restore point is stored in the metadata, from where the next backups repair the damage. The caller checks
 * the permissions. Thread safe. Methods block, and throw {@link FaultException}.
 */
public final class Verifications {
    private static final Logger LOG = LoggerFactory.getLogger(Verifications.class);
    private static final long SAMPLE_BYTES = 128 << 20;
    private static final int SAMPLE_PACKS = 64;

    private final MetadataShard metadata;
    private final Repositories repositories;
    private final OverlappedReads reads;
    private final InstantSource clock;

    private final SingleReader running = new SingleReader();

    /** Receives the progress, and throws to end the verification. */
    public interface Listener {
        void checked(long bytes, long totalBytes);
    }

    public Verifications(
            MetadataShard metadata, Repositories repositories, OverlappedReads reads, InstantSource clock) {
        this.metadata = metadata;
        this.repositories = repositories;
        this.reads = reads;
        this.clock = clock;
    }

    /**
     * Reads a whole restore point, and returns its content with the damaged records.
     *
     * @param repository empty: the cluster's own, or else the only one that has restore points
     * @param at null: the newest restore point
     * @param written the number of the cluster's newest restore point according to its status; 0: it has none
     */
    public RestoreSummary verify(String repository, @Nullable Instant at, long written, Listener listener) {
        return running.run(() -> {
            RestoreRequest request = new RestoreRequest(repository, at, null, false, false);
            RestorePoints points = new RestorePoints(repositories);
            Job job = new Job(PackUsage::packs, listener, true);
            boolean hasOwn = metadata.image().backups().lastNumber() > 0;
            if (repository.isEmpty() ? !hasOwn : !points.meansOwn(request)) {
                RestorePoint point = points.choose(request);
                List<String> warnings =
                        at == null ? points.unfinishedAfter(point).stream().toList() : List.of();
                return read(point, warnings, job).plan();
            }
            return at == null
                    ? verifyNewest(written, job)
                    : read(RestorePoints.require(repositories.current(), at), List.of(), job)
                            .plan();
        });
    }

    /** Verifies the cluster's newest restore point, with a bounded sample of its packs and of those that were damaged. */
    public void sample(long written, RandomGenerator random, Listener listener) {
        Job job = new Job(usage -> sample(usage, metadata.image().backups().damagedPacks(), random), listener, false);
        var _ = running.run(() -> verifyNewest(written, job));
    }

    /** Includes the oldest pack, which a lifecycle rule would affect first, and the newest, which shows corrupted uploads. */
    static Set<PackId> sample(PackUsage usage, Set<PackId> damaged, RandomGenerator random) {
        List<PackId> all = new ArrayList<>(usage.packs());
        Collections.shuffle(all, new Random(random.nextLong()));
        Comparator<PackId> byAge = Comparator.comparingLong(PackId::backup);
        Set<PackId> candidates = new LinkedHashSet<>();
        all.stream().min(byAge).ifPresent(candidates::add);
        all.stream().max(byAge).ifPresent(candidates::add);
        candidates.addAll(all.subList(0, Math.min(SAMPLE_PACKS, all.size())));
        return Sets.union(
                withinBudget(usage, Iterables.filter(all, damaged::contains)), withinBudget(usage, candidates));
    }

    private static Set<PackId> withinBudget(PackUsage usage, Iterable<PackId> candidates) {
        Set<PackId> chosen = new HashSet<>();
        long bytes = 0;
        for (PackId pack : Iterables.limit(candidates, SAMPLE_PACKS)) {
            if (bytes < SAMPLE_BYTES) {
                chosen.add(pack);
                bytes += Objects.requireNonNull(usage.of(pack)).bytes();
            }
        }
        return chosen;
    }

    private record Result(RestoreSummary plan, PackUsage usage, Set<PackId> checked, Set<PackId> damaged) {}

    /** One verification, with its progress. */
    private static final class Job {
        private final Function<PackUsage, Set<PackId>> choice;
        private final Listener listener;
        private final JobRetries retries;
        private long checkedBytes;
        private long totalBytes;

        /** @param isLong whether to repeat failed steps. A sample is repeated as a whole, and the status shows its error */
        Job(Function<PackUsage, Set<PackId>> choice, Listener listener, boolean isLong) {
            this.choice = choice;
            this.listener = listener;
            this.retries = isLong
                    ? JobRetries.whileWanted(() -> {
                        report();
                        return true;
                    })
                    : JobRetries.none();
        }

        void report() {
            listener.checked(checkedBytes, totalBytes);
        }
    }

    private Result read(RestorePoint point, List<String> warnings, Job job) {
        JobRetries retries = job.retries;
        PackUsage usage = retries.run(() -> PackUsage.read(point.repository(), point.manifest(), job::report));
        PackListing packs = new PackListing(point);
        Set<PackId> chosen = job.choice.apply(usage);
        Set<PackId> damaged = new HashSet<>();
        job.totalBytes = usage.bytes(chosen::contains);
        for (PackId pack : chosen) {
            PackUsage.Live blocks = Objects.requireNonNull(usage.of(pack));
            if (!retries.run(() -> packs.read(pack, blocks, reads))) {
                damaged.add(pack);
            }
            job.checkedBytes += blocks.bytes();
            job.report();
        }
        return new Result(retries.run(() -> summary(point, packs, warnings)), usage, chosen, damaged);
    }

    private static RestoreSummary summary(RestorePoint point, PackListing packs, List<String> warnings) {
        RestoreSummary plan = Inventory.of(
                        point, new RestoreMapping(point.image(), RestoreRow.getDefaultInstance()), packs)
                .plan(
                        point.image().access().users().size(),
                        Stream.concat(warnings.stream(), descriptionDamage(point.repository()).stream())
                                .toList());
        requireKept(point.repository(), point.manifest().id());
        return plan;
    }

    /** The {@link PackListing} reports a missing description. */
    private static Optional<String> descriptionDamage(Repository repository) {
        try {
            var _ = repository.clusterId();
        } catch (ObjectStoreException e) {
            if (!e.isLoss()) {
                throw e;
            }
            if (e.kind() == ObjectStoreException.Kind.DAMAGED) {
                return Optional.of(e.getMessage() + ". A restore does not need it, but check the store for the cause.");
            }
        }
        return Optional.empty();
    }

    /** Garbage collection deletes a manifest first. The objects that it deletes afterwards are not damage. */
    private static void requireKept(Repository repository, ManifestId point) {
        if (!repository.hasManifest(point)) {
            throw Faults.unavailable(
                    Repositories.RESOURCE,
                    "Restore point " + point.number() + " has expired during its verification. Try again.");
        }
    }

    private RestoreSummary verifyNewest(long written, Job job) {
        BackupState before = metadata.image().backups();
        Repository repository = repositories.get(before.current());
        BackupCommand.Verified.Builder verified =
                BackupCommand.Verified.newBuilder().setRepository(before.current());
        if (written > 0 && repository.manifests(written).findAny().isEmpty()) {
            verified.getVerificationBuilder().setRestorePoint(written).setDamage("its manifest is missing");
            store(verified);
            throw Faults.failed(
                    ErrorCode.CORRUPT,
                    Repositories.RESOURCE,
                    "The manifest of restore point " + written
                            + " is missing. To replace it, run: millrace backup create");
        }
        ManifestId newest = RestorePoints.requireId(repository, null);
        BackupRow.Verification.Builder row = verified.getVerificationBuilder().setRestorePoint(newest.number());
        Result result;
        try {
            result = read(RestorePoint.read(repository, newest), List.of(), job);
        } catch (ObjectStoreException e) {
            if (e.isLoss()) {
                requireKept(repository, newest);
                row.setDamage(String.valueOf(e.getMessage()));
                store(verified);
            }
            throw e;
        }
        row.setCheckedBytes(result.usage().bytes(result.checked()::contains))
                .setTotalBytes(result.usage().bytes(any -> true));
        if (result.plan().getDamagedRanges() > 0) {
            row.setDamage(Inventory.describe(result.plan().getDamage(0)));
            result.damaged().stream()
                    .limit(BackupState.MAX_DAMAGED_PACKS)
                    .map(Verifications::message)
                    .forEach(row::addDamagedPacks);
        }
        before.damagedPacks().stream()
                .filter(pack ->
                        result.usage().of(pack) == null || result.checked().contains(pack))
                .map(Verifications::message)
                .forEach(verified::addCleared);
        store(verified);
        return result.plan();
    }

    private static BackupRow.Pack message(PackId pack) {
        return BackupRow.Pack.newBuilder()
                .setRepository(pack.repository())
                .setNumber(pack.backup())
                .setRandom(pack.random())
                .build();
    }

    /** The newest restore point of a fenced cluster may be that of its clone. */
    private void store(BackupCommand.Verified.Builder verified) {
        BackupRow.Verification result = verified.getVerification();
        if (!result.getDamage().isEmpty()) {
            LOG.warn("Restore point {} is damaged: {}", result.getRestorePoint(), result.getDamage());
        }
        if (repositories.isUsable()) {
            verified.getVerificationBuilder().setTimeMillis(clock.millis());
            var _ = metadata.changeBackups(BackupCommand.newBuilder().setVerified(verified));
        }
    }
}
