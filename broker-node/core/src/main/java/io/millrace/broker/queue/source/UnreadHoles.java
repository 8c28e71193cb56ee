package io.millrace.broker.queue.source;

import io.millrace.broker.metadata.routing.Partitions.Place;
import io.millrace.error.FaultException;
import io.millrace.replication.PartitionStatus;
import io.millrace.replication.state.Partition;
import io.millrace.storage.index.ExtentRow;
import java.util.function.Supplier;

/** Counts the offsets without a record that a feed has not read yet. Used on the queues' thread. */
public final class UnreadHoles {
    private final Place place;
    private final FeedLog log;
    private final Runnable onCounted;
    private Count last = new Count(0, 0, 0, 0);
    private boolean isCounting;

    /**
     * @param from the beginning of the cursor's extent, from which on the holes are counted
     * @param absent the log end less the stored records, which rises with each new hole and each trim
     */
    private record Count(long cursor, long from, long unread, long absent) {}

    public UnreadHoles(Place place, FeedLog log, Runnable onCounted) {
        this.place = place;
        this.log = log;
        this.onCounted = onCounted;
    }

    /** Returns an upper bound for the holes from the cursor on. If it is outdated, they are counted on another thread. */
    public long atMost(long cursor, PartitionStatus status) {
        long absent = status.logEnd() - status.records();
        if (!isCounting && absent != last.absent()) {
            if (hasNoHoles()) {
                last = new Count(cursor, cursor, 0, absent);
            } else {
                count(() -> {
                    long from = extentStart(cursor);
                    return new Count(cursor, from, holes(from, status.logEnd()), absent);
                });
            }
        } else if (!isCounting && last.unread() > 0 && cursor > last.cursor()) {
            Count before = last;
            count(() -> {
                long from = Math.max(before.from(), extentStart(cursor));
                return new Count(cursor, from, Math.max(0, before.unread() - holes(before.from(), from)), absent);
            });
        }
        return absent < last.absent() ? status.logEnd() - cursor : last.unread() + absent - last.absent();
    }

    /** The stored records include expired ones, and those of the first extent that are below the log start. */
    private boolean hasNoHoles() {
        Partition stored = place.shard().table().get(place.id());
        try {
            return stored != null && stored.logEnd() - stored.records() == extentStart(stored.logStart());
        } catch (FaultException e) {
            return false; // The count fails too, and restarts the feed.
        }
    }

    private long extentStart(long offset) {
        ExtentRow extent = place.shard().queues().extent(place.id(), offset);
        return extent == null ? offset : Math.min(offset, extent.baseOffset());
    }

    private long holes(long from, long to) {
        return place.shard().queues().countHoles(place.id(), from, to);
    }

    private void count(Supplier<Count> counting) {
        isCounting = true;
        log.read(counting, count -> {
            isCounting = false;
            last = count;
            onCounted.run();
        });
    }
}
