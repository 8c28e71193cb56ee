package io.millrace.broker.transaction;

import io.millrace.broker.coordinator.CoordinatorThread;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.metadata.routing.Route;
import io.millrace.broker.name.QualifiedName;
import io.millrace.error.ErrorCode;
import io.millrace.protocol.Faults;
import io.millrace.replication.read.TransactionReads;
import io.millrace.replication.shard.Shard;
import io.millrace.replication.state.transaction.MarkerPlan;
import io.millrace.replication.state.transaction.Transaction;
import io.millrace.replication.state.transaction.TransactionCommand.CompleteTransaction;
import io.millrace.replication.state.transaction.TransactionCommand.MarkersWritten;
import io.millrace.replication.state.transaction.TransactionCommand.TransactionChecked;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies the outcomes of prepared transactions to their participants, and completes them. All its commands are
 * idempotent, so a former leader may run it beside the new one. Thread safe.
 */
final class TransactionCompletion {
    private static final Logger LOG = LoggerFactory.getLogger(TransactionCompletion.class);
    private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final Partitions partitions;
    private final ShardCalls calls;
    private final CoordinatorThread thread;
    private final TransactionStats stats;

    /** The attempts in progress. Owned by the coordinator's thread. */
    private final Map<Transaction, CompletableFuture<Boolean>> running = new HashMap<>();

    TransactionCompletion(Partitions partitions, ShardCalls calls, CoordinatorThread thread, TransactionStats stats) {
        this.partitions = partitions;
        this.calls = calls;
        this.thread = thread;
        this.stats = stats;
    }

    /**
     * Makes one attempt if the transaction is prepared, unless one is in progress.
     *
     * @return within a second, whether all participants have the outcome. The completion then precedes the producer's
     *     next command in the shard's queue, so the caller need not wait for it
     */
    CompletableFuture<Boolean> complete(Shard home, Transaction transaction) {
        return transaction.state().isPrepared()
                ? thread.call(() -> running.computeIfAbsent(transaction, prepared -> attempt(home, prepared)))
                : CompletableFuture.completedFuture(true);
    }

    private CompletableFuture<Boolean> attempt(Shard home, Transaction prepared) {
        CompletableFuture<Boolean> applied = new CompletableFuture<>();
        CoordinatorThread.Timer patience = thread.timer(() -> applied.complete(false));
        patience.schedule(PATIENCE_NANOS);
        CompletableFuture<TransactionChecked> completed = CompletableFuture.completedFuture(home)
                .thenCompose(shard -> writeMarkers(shard, prepared))
                .thenCompose(done -> {
                    var queued = calls.here(
                            home,
                            new CompleteTransaction(
                                    prepared.id(),
                                    prepared.last().producerId(),
                                    prepared.last().number()));
                    applied.complete(true);
                    return queued;
                });
        thread.whenComplete(completed, (result, failure) -> {
            running.remove(prepared);
            patience.cancel();
            applied.complete(false);
            if (failure != null) {
                LOG.debug("Failed to complete transaction {}; will retry", QualifiedName.ofKey(prepared.id()), failure);
            } else if (result.wasActive()) {
                (prepared.state() == Transaction.State.PREPARE_COMMIT ? stats.committed : stats.aborted).increment();
            }
        });
        return applied;
    }

    private CompletableFuture<Void> writeMarkers(Shard home, Transaction prepared) {
        TransactionReads.Described now = home.transactions().describe(prepared.id());
        if (now == null || !now.transaction().equals(prepared)) {
            return CompletableFuture.completedFuture(null); // another attempt has completed it
        }
        ClusterImage image = partitions.image();
        MarkerPlan plan =
                MarkerPlan.of(prepared, now.participants(), image.version(), id -> Partitions.findShard(image, id));
        List<CompletableFuture<MarkersWritten>> writes = new ArrayList<>();
        plan.commands()
                .forEach((shard, commands) ->
                        commands.forEach(one -> writes.add(calls.execute(new Route(shard, image), one))));
        return CompletableFuture.allOf(writes.toArray(CompletableFuture<?>[]::new))
                .thenRun(() -> {
                    if (!plan.isComplete()
                            || !writes.stream().allMatch(one -> one.join().isComplete())) {
                        throw Faults.failed(
                                ErrorCode.TOPIC_NOT_READY, "", "A partition is being created, deleted or moved.");
                    }
                });
    }
}
