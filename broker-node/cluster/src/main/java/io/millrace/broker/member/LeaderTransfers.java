package io.millrace.broker.member;

import io.millrace.broker.queue.QueueDispatch;
import io.millrace.replication.RaftVoter;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Transfers the leadership of a shard. Its queues deliver what they have leased first, since the next leader would wait
 * for the end of a lease that no worker claims. Thread safe.
 */
record LeaderTransfers(OwnReplicas own, QueueDispatch queues) {
    private static final long DELIVERY_MILLIS = 500;

    /** Starts the transfer when the queues have delivered, or after a moment at most. Does not block. */
    CompletableFuture<Void> transfer(int shard, RaftVoter to, long timeoutMillis) {
        return queues.suspend(shard)
                .orTimeout(Math.min(DELIVERY_MILLIS, timeoutMillis / 4), TimeUnit.MILLISECONDS)
                .handle((done, failure) -> true)
                .thenCompose(delivered -> own.shards().raft().transfer(shard, to, timeoutMillis))
                .whenComplete((done, failure) -> queues.resume(shard));
    }
}
