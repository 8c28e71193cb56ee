package io.millrace.broker.core;

import io.millrace.broker.cluster.LeaderTable;
import io.millrace.broker.metadata.routing.Partitions;
import java.util.Collection;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/**
 * Delays answers while shards elect their leaders. So a client is notified of a new leader at once, and does not need
 * to poll. Occupies no thread while it waits. Thread safe.
 *
 * @param longestMillis maximum wait, whatever the client requests, since the client may have disconnected
 */
public record LeaderWait(Partitions partitions, Executor executor, long longestMillis) {

    /**
     * Runs {@code answer} on this thread if each shard has a leader. Otherwise it runs on another thread, when one more
     * shard has a leader or the time is over.
     */
    public void then(Collection<Integer> shards, long maxWaitMillis, Runnable answer) {
        long missing = maxWaitMillis <= 0 ? 0 : missing(shards);
        if (missing == 0) {
            answer.run();
            return;
        }
        CompletableFuture<Void> news = new CompletableFuture<>();
        Runnable check = () -> {
            if (missing(shards) < missing) {
                news.complete(null);
            }
        };
        partitions.listen(check);
        check.run(); // a leader may have been elected before the listener was added
        var _ = news.completeOnTimeout(null, Math.min(maxWaitMillis, longestMillis), TimeUnit.MILLISECONDS)
                .thenRunAsync(
                        () -> {
                            partitions.unlisten(check);
                            answer.run();
                        },
                        executor);
    }

    private long missing(Collection<Integer> shards) {
        return shards.stream()
                .filter(shard -> partitions.leader(shard).broker() == LeaderTable.UNKNOWN)
                .count();
    }
}
