package io.millrace.broker.core;

import io.millrace.broker.cluster.LeaderTable;
import io.millrace.broker.metadata.routing.Partitions;
import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Delays answers while shards elect their leaders. A Kafka client that is told of no leader retries after a pause, and
 * doubles the pause each time. So it would learn of the new leader much later than the cluster. Thread safe.
 *
 * <p>A shard delays answers for a second at most, and again only after it had a leader, because other requests of the
 * same connection wait meanwhile.
 */
public final class Elections {
    static final Duration LIMIT = Duration.ofSeconds(1);

    private final Partitions partitions;
    private final LongSupplier nanos;

    /** When the delay ends, for each shard that was found without a leader. */
    private final Map<Integer, Long> ends = new ConcurrentHashMap<>();

    public Elections(Partitions partitions, LongSupplier nanos) {
        this.partitions = partitions;
        this.nanos = nanos;
    }

    /**
     * Returns a future that completes when each shard has a leader, or when the delay is over. It is complete already
     * if there is nothing to wait for. Otherwise the thread that completes it must not be blocked.
     */
    public CompletableFuture<Void> ended(Collection<Integer> shards) {
        long left = left(shards);
        if (left <= 0) {
            return CompletableFuture.completedFuture(null);
        }
        CompletableFuture<Void> ended = new CompletableFuture<>();
        Runnable check = () -> {
            if (left(shards) <= 0) {
                ended.complete(null);
            }
        };
        partitions.listen(check);
        check.run(); // a leader may have been elected before the listener was added
        return ended.completeOnTimeout(null, left, TimeUnit.NANOSECONDS)
                .whenComplete((nothing, failure) -> partitions.unlisten(check));
    }

    /** Returns the time to wait in nanoseconds; 0 or less: none. */
    private long left(Collection<Integer> shards) {
        long now = nanos.getAsLong();
        long left = 0;
        for (int shard : shards) {
            if (partitions.leader(shard).broker() != LeaderTable.UNKNOWN) {
                ends.remove(shard);
            } else {
                long end = ends.computeIfAbsent(shard, found -> now + LIMIT.toNanos());
                left = Math.max(left, end - now);
            }
        }
        return left;
    }
}
