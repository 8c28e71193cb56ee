package io.millrace.tiered.upload;

import com.google.common.primitives.Longs;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.millrace.broker.leader.CallScope;
import io.millrace.broker.leader.PeerHandlers;
import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.broker.metadata.topic.TopicConfigs;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import io.millrace.internal.v1.AwaitBackupRequest;
import io.millrace.internal.v1.AwaitBackupResponse;
import io.millrace.internal.v1.PeerServiceGrpc;
import io.millrace.internal.v1.QueryBackupRequest;
import io.millrace.internal.v1.QueryBackupResponse;
import io.millrace.internal.v1.StartBackupRequest;
import io.millrace.internal.v1.StartBackupResponse;
import io.millrace.objects.format.PackWriter;
import io.millrace.objects.store.ObjectStoreException;
import io.millrace.protocol.Faults;
import io.millrace.replication.shard.Shard;
import io.millrace.replication.shard.ShardSnapshot;
import io.millrace.tiered.repository.Repositories;
import io.millrace.tiered.repository.StoreFaults;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Answers the calls of the backup coordinator: it takes the snapshots of the shards that this broker leads, and uploads
 * them. One backup runs at a time; a later one cancels it. Thread safe.
 */
public final class Uploads implements AutoCloseable {
    /** A backup starts no upload after this time, because its view of a shard keeps the segment files. */
    public static final Duration MAX_DURATION = Duration.ofMinutes(5);

    private static final int MIN_THREADS = 2;

    /** A broker leads this many shards by default at most, and a shard uploads on one thread. */
    private static final int MAX_THREADS = 8;

    /** The packs in memory may have this fraction of the size of the requests and responses. */
    private static final int MEMORY_PART = 3;

    private static final Logger LOG = LoggerFactory.getLogger(Uploads.class);
    private static final long POLL_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final Supplier<List<Shard>> shards;
    private final Repositories repositories;
    private final TopicConfigs configs;
    private final Executor threads;
    private final LongConsumer writeDelays;
    private final RandomGenerator random;
    private final LongSupplier nanos;
    private final InstantSource clock;

    /** Of the shards that this broker leads. */
    @GuardedBy("this")
    private final Map<Integer, ShardUploader> uploaders = new HashMap<>();

    @GuardedBy("this")
    private @Nullable Started started;

    @GuardedBy("this")
    private boolean isClosed;

    private record Started(Run run, List<CompletableFuture<AwaitBackupResponse.Shard>> reports) {}

    /**
     * @param shards returns the open data shards
     * @param writeDelays receives the nanoseconds for which a snapshot delays writes
     */
    public Uploads(
            Supplier<List<Shard>> shards,
            Repositories repositories,
            TopicConfigs configs,
            Executor threads,
            LongConsumer writeDelays,
            RandomGenerator random,
            LongSupplier nanos,
            InstantSource clock) {
        this.shards = shards;
        this.repositories = repositories;
        this.configs = configs;
        this.threads = threads;
        this.writeDelays = writeDelays;
        this.random = random;
        this.nanos = nanos;
        this.clock = clock;
    }

    /** Returns the number of threads that suits {@code limits.bytes-in-flight}. Each has one pack in memory. */
    public static int threads(long bytesInFlight) {
        return (int)
                Longs.constrainToRange(bytesInFlight / MEMORY_PART / PackWriter.TARGET_BYTES, MIN_THREADS, MAX_THREADS);
    }

    public void register(PeerHandlers handlers) {
        handlers.register(PeerServiceGrpc.getQueryBackupMethod(), (request, deadline) -> query(request));
        handlers.register(PeerServiceGrpc.getStartBackupMethod(), (request, deadline) -> start(request));
        handlers.registerAsync(PeerServiceGrpc.getAwaitBackupMethod(), this::poll);
    }

    private QueryBackupResponse query(QueryBackupRequest request) {
        if (!request.getProbedRepository().isEmpty()) {
            try {
                var _ = repositories
                        .get(IdBytes.requested(request.getProbedRepository()))
                        .clusterId();
            } catch (ObjectStoreException e) {
                throw e.asFault();
            }
        }
        QueryBackupResponse.Builder response = QueryBackupResponse.newBuilder();
        if (request.getWithShards()) {
            for (ShardUploader uploader : followLeadership().values()) {
                Shard shard = uploader.shard();
                response.addShardsBuilder()
                        .setId(shard.id())
                        .setTerm(shard.leadership().term())
                        .setChangedIndex(shard.snapshots().changedIndex())
                        .setBacklogBytes(uploader.backlogBytes());
            }
        }
        if (request.getWithLogStarts()) {
            followLeadership().values().forEach(uploader -> addLogStarts(uploader.shard(), response));
        }
        return response.setClockNanos(nanos.getAsLong())
                .setWallMillis(clock.millis())
                .build();
    }

    private static void addLogStarts(Shard shard, QueryBackupResponse.Builder response) {
        shard.table()
                .all()
                .filter(partition -> partition.logStart() > 0)
                .forEach(partition -> response.addLogStartsBuilder()
                        .setTopicId(IdBytes.of(partition.id().topic()))
                        .setNumber(partition.id().number())
                        .setOffset(partition.logStart()));
    }

    /** Returns the uploaders of the shards that this broker leads now, and forgets the others. */
    private synchronized Map<Integer, ShardUploader> followLeadership() {
        List<Shard> led = shards.get().stream()
                .filter(shard -> shard.leadership().leading())
                .toList();
        uploaders.values().removeIf(uploader -> !led.contains(uploader.shard()));
        led.forEach(shard -> uploaders.computeIfAbsent(shard.id(), id -> new ShardUploader(shard)));
        return Map.copyOf(uploaders);
    }

    private synchronized StartBackupResponse start(StartBackupRequest request) {
        if (isClosed) {
            throw StoreFaults.stopping();
        }
        if (started != null && started.run().number() >= request.getNumber()) {
            throw Faults.failed(
                    ErrorCode.FENCED,
                    Repositories.RESOURCE,
                    "Backup " + started.run().number() + " has already begun.");
        }
        Run run = new Run(request, repositories, configs, random, nanos);
        cancel();
        List<CompletableFuture<AwaitBackupResponse.Shard>> reports = new ArrayList<>();
        for (int id : request.getShardsList()) {
            ShardUploader uploader = uploaders.get(id);
            CompletableFuture<AwaitBackupResponse.Shard> report = uploader == null
                    ? CompletableFuture.failedFuture(
                            Faults.failed(ErrorCode.NOT_LEADER, "shard/" + id, "Its leader has changed."))
                    : uploader.shard()
                            .snapshots()
                            .take(run.number(), request.getEarliestNanos(), request.getLatestNanos())
                            .thenCompose(snapshot -> upload(run, uploader, snapshot));
            reports.add(report.exceptionally(Uploads::failed)
                    .thenApply(done -> done.toBuilder().setId(id).build()));
        }
        started = new Started(run, reports);
        writeDelays.accept(request.getLatestNanos() - request.getEarliestNanos());
        return StartBackupResponse.getDefaultInstance();
    }

    /** After a change of the leader the snapshot counts as missed, so that the coordinator tries again at once. */
    private static AwaitBackupResponse.Shard failed(Throwable failure) {
        Fault fault = StoreFaults.of(failure);
        boolean isMissed = fault.code() == ErrorCode.NOT_LEADER || fault.code() == ErrorCode.UNKNOWN_OUTCOME;
        return AwaitBackupResponse.Shard.newBuilder()
                .setFailure(isMissed ? "" : fault.message())
                .setStoreFull(StoreFaults.isFull(failure))
                .build();
    }

    /** The rewrites are a task of their own, so that they queue behind the new records of the other shards. */
    private CompletableFuture<AwaitBackupResponse.Shard> upload(
            Run run, ShardUploader uploader, ShardSnapshot snapshot) {
        return CompletableFuture.completedFuture(snapshot)
                .thenApplyAsync(taken -> uploader.upload(run, taken), threads)
                .thenApplyAsync(uploaded -> rewrite(run, uploader.shard(), snapshot, uploaded), threads)
                .whenComplete((report, failure) -> snapshot.close());
    }

    /** A failure here does not affect the restore point. */
    private static AwaitBackupResponse.Shard rewrite(
            Run run, Shard shard, ShardSnapshot snapshot, ShardUploader.Uploaded uploaded) {
        AwaitBackupResponse.Shard.Builder report = uploaded.report().toBuilder();
        try {
            report.setVacated(new BlockRewrites(run, shard, snapshot).rewrite(uploaded.extended()));
        } catch (FaultException | ObjectStoreException e) {
            LOG.warn("Failed to merge or repack blocks of shard {}; will retry: {}", shard.id(), e.getMessage());
            report.setStoreFull(StoreFaults.isFull(e));
        }
        return report.build();
    }

    /** Responds when the uploads have ended, or else after a short time without their reports. */
    private CompletableFuture<AwaitBackupResponse> poll(AwaitBackupRequest request, CallScope scope) {
        Started awaited;
        synchronized (this) {
            awaited = started;
        }
        if (awaited == null || awaited.run().number() != request.getNumber()) {
            throw Faults.unavailable(
                    Repositories.RESOURCE, "The broker has restarted, or has begun a later backup meanwhile.");
        }
        CompletableFuture<Boolean> timer = scope.clock().after(POLL_NANOS);
        var _ = CompletableFuture.allOf(awaited.reports().toArray(CompletableFuture<?>[]::new))
                .whenComplete((done, failure) -> timer.complete(false));
        return scope.resume(timer)
                .thenApply(isExpired -> isExpired
                        ? AwaitBackupResponse.getDefaultInstance()
                        : AwaitBackupResponse.newBuilder()
                                .setDone(true)
                                .addAllShards(awaited.reports().stream()
                                        .map(CompletableFuture::join)
                                        .toList())
                                .build());
    }

    @GuardedBy("this")
    private void cancel() {
        if (started != null) {
            started.run().cancel();
        }
    }

    /** Ends the uploads after their present requests. */
    @Override
    public synchronized void close() {
        isClosed = true;
        cancel();
    }
}
