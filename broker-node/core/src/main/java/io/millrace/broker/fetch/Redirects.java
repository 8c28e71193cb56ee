package io.millrace.broker.fetch;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.millrace.replication.state.PartitionId;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * The partitions for which a leader has recently sent one client to a follower. If the client returns, the leader serves
 * it for a while. So it makes progress, and gets the leader's error, whatever is wrong at the follower. Thread safe.
 */
final class Redirects {
    /** librdkafka delays a fetch whose replica changes more often than every five seconds. */
    private static final long PAUSE_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** When each partition was redirected, oldest first. */
    @GuardedBy("this")
    private final Map<PartitionId, Long> times = new LinkedHashMap<>();

    synchronized boolean allows(PartitionId partition, long nowNanos) {
        for (Iterator<Long> all = times.values().iterator(); all.hasNext() && nowNanos - all.next() >= PAUSE_NANOS; ) {
            all.remove();
        }
        return times.size() < FetchQuery.MAX_PARTS && !times.containsKey(partition);
    }

    synchronized void add(PartitionId partition, long nowNanos) {
        times.putIfAbsent(partition, nowNanos);
    }
}
