package io.millrace.broker.queue.source;

import io.millrace.broker.metadata.routing.Partitions.Place;
import io.millrace.replication.PartitionStatus;

/** Counts the offsets without a record that a feed has not read yet. Used on the queues' thread. */
public final class UnreadHoles {
    private final Place place;
    private final FeedLog log;
    private final Runnable onCounted;
    private Count last = new Count(0, 0, 0);
    private boolean isCounting;

    /** @param total of the whole partition at that time */
    private record Count(long cursor, long unread, long total) {}

    public UnreadHoles(Place place, FeedLog log, Runnable onCounted) {
        this.place = place;
        this.log = log;
        this.onCounted = onCounted;
    }

    /** Returns an upper bound for the holes from the cursor on. If it is outdated, they are counted on another thread. */
    public long atMost(long cursor, PartitionStatus status) {
        long total = status.logEnd() - status.logStart() - status.records();
        if (total <= 0) {
            return 0;
        }
        boolean isSameLog = total == last.total();
        if (!isCounting && (!isSameLog || (last.unread() > 0 && last.cursor() != cursor))) {
            isCounting = true;
            log.read(() -> place.shard().queues().countHoles(place.id(), cursor, status.logEnd()), unread -> {
                isCounting = false;
                last = new Count(cursor, unread, total);
                onCounted.run();
            });
        }
        return isSameLog ? last.unread() : status.logEnd() - cursor;
    }
}
