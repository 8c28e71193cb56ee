package io.millrace.broker.verify;

import io.millrace.broker.access.Caller;
import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.broker.metadata.image.ShardEntry;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.metadata.routing.ShardCommands;
import io.millrace.error.ErrorCode;
import io.millrace.error.FaultException;
import io.millrace.internal.v1.CheckReplicaRequest;
import io.millrace.internal.v1.DamagedRun;
import io.millrace.protocol.Faults;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.ShardCommand;
import io.millrace.v1.Agreement;
import io.millrace.v1.ShardVerdict;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.function.IntUnaryOperator;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Compares the replicas of data shards, one shard after the other. It writes an entry to the shard's log, at which each
 * replica computes its checksums. Then it requests the checksums from all replicas. The result is exact at any write
 * rate. The leader also compares the shard's blocks with the object store. Thread safe; a run blocks until it is complete.
 */
public final class Verification {
    private static final Duration ENTRY_TIMEOUT = Duration.ofSeconds(10);

    /** Maximum wait for a replica to apply the entry. A replica that is further behind is not compared. */
    private static final Duration PATIENCE = Duration.ofSeconds(20);

    private static final int RUNS_AT_ONCE = 2;
    private static final int ATTEMPTS = 3;

    private final Supplier<ClusterImage> image;
    private final IntUnaryOperator leaderOf;
    private final ShardCommands commands;
    private final Replicas replicas;
    private final Executor executor;
    private final RandomGenerator random;
    private final LongSupplier nanos;
    private final Semaphore runs = new Semaphore(RUNS_AT_ONCE);

    /** Checks a replica, on this or another broker; blocks. Throws {@link FaultException}. */
    public interface Replicas {
        void check(int broker, CheckReplicaRequest request, CheckSink sink);
    }

    /** Receives the progress of a run: one call at a time, on any thread. */
    public interface Listener {
        /** @param shardDone fraction of the present shard that was read: 0 to 1 */
        void progress(int shardsDone, int shards, long bytesRead, double shardDone);

        /** @param isRepaired whether the broker has repaired the extent since its start */
        void damage(int shard, int broker, DamagedRun run, boolean isRepaired);

        void verdict(ShardVerdict verdict);

        /** Returns the name of a topic for messages. */
        String topic(UUID id);

        /** Whether the caller has cancelled the run. */
        boolean isCancelled();
    }

    /**
     * @param leaderOf returns the broker that leads a shard, as far as it is known
     * @param executor runs one task for each replica of a shard, which blocks
     */
    public Verification(
            Supplier<ClusterImage> image,
            IntUnaryOperator leaderOf,
            ShardCommands commands,
            Replicas replicas,
            Executor executor,
            RandomGenerator random,
            LongSupplier nanos) {
        this.image = image;
        this.leaderOf = leaderOf;
        this.commands = commands;
        this.replicas = replicas;
        this.executor = executor;
        this.random = random;
        this.nanos = nanos;
    }

    /**
     * Compares all data shards, or those of a topic. Faults: OVERLOADED. The verdict of a shard contains its errors.
     *
     * @param topic null: all
     * @param deep whether all stored records are read, on every replica
     * @param bytesPerSecond of each replica; 0: unlimited
     */
    public void run(Caller caller, @Nullable Topic topic, boolean deep, long bytesPerSecond, Listener listener) {
        if (topic == null) {
            caller.require(Operation.ALTER, Resource.CLUSTER);
        } else {
            caller.requireTopic(deep ? Operation.READ : Operation.DESCRIBE, topic.name());
        }
        if (!runs.tryAcquire()) {
            throw Faults.failed(
                    ErrorCode.OVERLOADED,
                    "",
                    "The broker is already running " + RUNS_AT_ONCE + " verifications. Retry later.");
        }
        try {
            ClusterImage seen = image.get();
            List<ShardEntry> shards = seen.shards().values().stream()
                    .filter(each -> each.kind() == ShardEntry.Kind.DATA && each.state() != ShardEntry.State.CREATING)
                    .filter(each -> topic == null || topic.shards().contains(each.id()))
                    .toList();
            ShardRun.Totals totals = new ShardRun.Totals(shards.size(), listener);
            for (ShardEntry shard : shards) {
                if (listener.isCancelled()) {
                    return;
                }
                CheckReplicaRequest.Builder request = CheckReplicaRequest.newBuilder()
                        .setShard(shard.id())
                        .setDeep(deep)
                        .setBytesPerSecond(bytesPerSecond)
                        .setPatienceMillis((int) PATIENCE.toMillis());
                if (topic != null) {
                    request.setTopicId(IdBytes.of(topic.id()));
                }
                Comparison comparison = new Comparison(listener::topic, id -> isLeaving(id, shard.id()));
                totals.end(verdict(shard, request, comparison, totals));
            }
        } finally {
            runs.release();
        }
    }

    private boolean isLeaving(PartitionId id, int shard) {
        ClusterImage now = image.get();
        Topic topic = now.topic(id.topic());
        return topic == null
                || topic.state() == Topic.State.DELETING
                || now.layout().isReassigning(id)
                || Partitions.findShard(now, id).orElse(shard) != shard;
    }

    private ShardVerdict verdict(
            ShardEntry shard, CheckReplicaRequest.Builder request, Comparison comparison, ShardRun.Totals totals) {
        ShardVerdict verdict;
        int attempt = 0;
        do {
            UUID id = new UUID(random.nextLong(), random.nextLong());
            request.setSums(IdBytes.of(id));
            List<ReplicaAnswer> answers = answers(shard, id, request.build(), totals);
            verdict = comparison.of(shard.id(), request.getDeep(), answers);
            attempt++;
            // If an entry was proposed twice, replicas may have computed their checksums at different places.
        } while (verdict.getAgreement() == Agreement.INCOMPLETE
                && verdict.getRaftIndex() >= 0
                && verdict.getReplicasList().stream()
                        .anyMatch(each -> each.getProblem().equals(Comparison.ELSEWHERE))
                && attempt < ATTEMPTS);
        return verdict;
    }

    private List<ReplicaAnswer> answers(
            ShardEntry shard, UUID sums, CheckReplicaRequest request, ShardRun.Totals totals) {
        try {
            commands.execute(
                    shard.id(),
                    new ShardCommand.TakeSums(sums),
                    "shard/" + shard.id(),
                    nanos.getAsLong() + ENTRY_TIMEOUT.toNanos());
        } catch (FaultException e) {
            return shard.replicas().stream()
                    .map(broker -> ReplicaAnswer.none(
                            broker, e.fault().code() + ": " + e.fault().message()))
                    .toList();
        }
        ShardRun run = new ShardRun(shard, totals);
        List<CompletableFuture<ReplicaAnswer>> asked = new ArrayList<>();
        int leader = leaderOf.applyAsInt(shard.id());
        int checker = shard.replicas().contains(leader)
                ? leader
                : shard.replicas().iterator().next();
        boolean hasBlocks = !image.get().backups().repositories().isEmpty();
        for (int broker : shard.replicas()) {
            CheckReplicaRequest own = request.toBuilder()
                    .setBlocks(hasBlocks && broker == checker)
                    .build();
            asked.add(CompletableFuture.supplyAsync(() -> ask(broker, own, run.replica(broker)), executor));
        }
        return asked.stream().map(CompletableFuture::join).toList();
    }

    private ReplicaAnswer ask(int broker, CheckReplicaRequest request, ShardRun.Replica replica) {
        try {
            replicas.check(broker, request, replica);
            return replica.answer("");
        } catch (FaultException e) {
            return replica.answer(e.fault().code() + ": " + e.fault().message());
        }
    }
}
