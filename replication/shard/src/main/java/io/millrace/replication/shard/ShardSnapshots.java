package io.millrace.replication.shard;

import io.millrace.common.Futures;
import io.millrace.error.Effect;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import io.millrace.replication.Executed;
import io.millrace.replication.Leadership;
import io.millrace.replication.apply.SnapshotViews;
import io.millrace.replication.state.CommandOutcome;
import io.millrace.replication.state.CommandResult;
import io.millrace.replication.state.tier.TieringCommand.SnapshotTaken;
import io.millrace.replication.state.tier.TieringCommand.TakeSnapshot;
import io.millrace.replication.write.WriteRequest;
import io.millrace.replication.write.WriteRequest.Command;
import io.millrace.replication.write.WriteRequest.Scheduled;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;

/**
 * Takes the snapshots of a shard for backups, on its leader. Thread safe. The futures complete on the writer's thread,
 * and have the faults of {@link Shard#execute}; also FENCED if a later backup has taken a snapshot, and OVERLOADED if
 * too many are open. The caller must close each snapshot, or cancel its future.
 */
public final class ShardSnapshots {
    /** Maximum time for which a snapshot delays writes. */
    public static final long MAX_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    private static final long NO_TERM = -1;

    private final Shard shard;
    private final SnapshotViews views;
    private final Consumer<WriteRequest> writes;
    private final LongSupplier nanoTime;

    ShardSnapshots(Shard shard, SnapshotViews views, Consumer<WriteRequest> writes, LongSupplier nanoTime) {
        this.shard = shard;
        this.views = views;
        this.writes = writes;
        this.nanoTime = nanoTime;
    }

    /** Takes a snapshot at once. It is not {@linkplain ShardSnapshot#isOnTime on time}. */
    public CompletableFuture<ShardSnapshot> take(long backup) {
        return take(backup, command -> execute(command).thenApply(result -> new Applied(result, NO_TERM)));
    }

    /**
     * Takes a snapshot at an instant within an interval of the shard's monotonic clock. It contains only requests that
     * arrived before the interval, and all other requests take effect after it. If the interval has begun or is too
     * long, the snapshot is taken at once.
     */
    public CompletableFuture<ShardSnapshot> take(long backup, long earliestNanos, long latestNanos) {
        Leadership leadership = shard.leadership();
        long length = latestNanos - earliestNanos;
        if (!leadership.leading() || length < 0 || length > MAX_INTERVAL_NANOS) {
            return take(backup);
        }
        return take(backup, command -> {
            Command request = request(command, latestNanos);
            writes.accept(new Scheduled(request, earliestNanos, latestNanos));
            return request.future()
                    .thenApply(result -> new Applied(result, leadership.term()))
                    .exceptionallyCompose(failure -> isMissed(failure)
                            ? execute(command).thenApply(result -> new Applied(result, NO_TERM))
                            : CompletableFuture.failedFuture(failure));
        });
    }

    private static boolean isMissed(Throwable failure) {
        return Futures.unwrapOrNull(failure) instanceof FaultException e
                && e.fault().code() == ErrorCode.DEADLINE_EXCEEDED
                && e.fault().effect() == Effect.NOT_WRITTEN;
    }

    /** Returns a Raft index after which no entry has changed what a snapshot contains. */
    public long changedIndex() {
        return views.changedIndex();
    }

    /** Returns the Raft index of the oldest open snapshot; {@link Long#MAX_VALUE}: none is open. */
    public long oldestOpen() {
        return views.oldestOpen();
    }

    /** @param scheduledTerm in which this replica led before the interval; the snapshot is on time only in that term */
    private record Applied(CommandResult result, long scheduledTerm) {}

    private CompletableFuture<ShardSnapshot> take(
            long backup, Function<TakeSnapshot, CompletableFuture<Applied>> proposer) {
        SnapshotViews.Expected expected = views.expect(backup);
        if (expected == null) {
            return CompletableFuture.failedFuture(Fault.of(
                            ErrorCode.OVERLOADED,
                            resource(),
                            "the shard is still uploading earlier snapshots; retry later")
                    .asException());
        }
        CompletableFuture<ShardSnapshot> taken = new CompletableFuture<>();
        var _ = proposer.apply(expected.command())
                .thenApply(applied -> {
                    var _ = new CommandOutcome<SnapshotTaken>(applied.result()).orThrow(resource());
                    return new ShardSnapshot(shard, expected, applied.scheduledTerm());
                })
                .whenComplete((snapshot, failure) -> {
                    if (failure != null) {
                        expected.close();
                        taken.completeExceptionally(failure);
                    } else if (!taken.complete(snapshot)) {
                        expected.close();
                    }
                });
        return taken;
    }

    private CompletableFuture<CommandResult> execute(TakeSnapshot command) {
        Command request = request(command, nanoTime.getAsLong());
        writes.accept(request);
        return request.future();
    }

    private Command request(TakeSnapshot command, long dueNanos) {
        return new Command(
                command,
                ByteBuffer.allocate(0),
                resource(),
                dueNanos + Executed.TIMEOUT.toNanos(),
                dueNanos,
                0,
                new CompletableFuture<>());
    }

    private String resource() {
        return "shard/" + shard.id();
    }
}
