package io.millrace.broker.fetch;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.millrace.replication.state.PartitionId;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * The partitions for which a leader has sent one client to a follower. If the client returns, the leader serves
 * it for a while. So it makes progress, and gets the leader's error, whatever is wrong at the follower. Thread safe.
 */
final class Redirects {
    /** librdkafka delays a fetch whose replica changes more often than every five seconds. */
    private static final long PAUSE_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** Kafka's clients return after five minutes at the latest, if they still read the partition. */
    private static final long ABSENCE_NANOS = TimeUnit.MINUTES.toNanos(15);

    /** When the client was sent away for each partition, oldest first. */
    @GuardedBy("this")
    private final Map<PartitionId, Long> departures = new LinkedHashMap<>();

    /** When the client returned for each partition, oldest first. */
    @GuardedBy("this")
    private final Map<PartitionId, Long> returns = new LinkedHashMap<>();

    /** Records that the client reads a partition at the leader, and returns whether it may be redirected. */
    synchronized boolean onRead(PartitionId partition, long nowNanos) {
        expire(departures, nowNanos - ABSENCE_NANOS);
        expire(returns, nowNanos - PAUSE_NANOS);
        if (departures.remove(partition) != null) {
            returns.putIfAbsent(partition, nowNanos);
        }
        return departures.size() + returns.size() < FetchQuery.MAX_PARTS && !returns.containsKey(partition);
    }

    synchronized void add(PartitionId partition, long nowNanos) {
        departures.putIfAbsent(partition, nowNanos);
    }

    private static void expire(Map<PartitionId, Long> times, long untilNanos) {
        for (Iterator<Long> all = times.values().iterator(); all.hasNext() && untilNanos - all.next() >= 0; ) {
            all.remove();
        }
    }
}
