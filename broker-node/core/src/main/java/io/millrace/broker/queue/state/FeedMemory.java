package io.millrace.broker.queue.state;

import com.google.common.primitives.Ints;
import io.millrace.broker.admission.HeapPressure;
import io.millrace.broker.config.MemoryBudget;

/**
 * The heap that the feeds of a broker share. It is counted in entries: a record, a key, a row and a lease take one each.
 *
 * <p>Feeds read ahead within the first part of the memory. The rest is kept for records that workers have credit for. A
 * queue gets only a part of what is free, and the less the more it has. Beyond the limit each feed still has a small
 * reserve, so no queue waits for another one. Pure; used by one thread.
 */
public final class FeedMemory {
    /** The estimated size of an entry. */
    public static final int ENTRY_BYTES = 160;

    /** The estimated size of a feed with its reserve. */
    private static final int FEED_BYTES = 6 << 10;

    private final Limits limits;
    private final HeapPressure pressure;
    private long entries;
    private int feeds;
    private long partitions;

    /**
     * @param aheadEntries the part of {@code entries} that is available without credit
     * @param reserve each feed may have this many records, and each queue this many feeds, whatever the others have
     */
    public record Limits(long aheadEntries, long entries, int feeds, int reserve) {
        public static Limits ofHeap(long bytes) {
            MemoryBudget budget = MemoryBudget.ofHeap(bytes);
            long entries = budget.feedEntryBytes() / ENTRY_BYTES;
            return new Limits(entries / 2, entries, Ints.saturatedCast(budget.feedBytes() / FEED_BYTES), 16);
        }
    }

    public FeedMemory(Limits limits, HeapPressure pressure) {
        this.limits = limits;
        this.pressure = pressure;
    }

    private long feedLimit() {
        return pressure.limit(limits.feeds(), feeds);
    }

    /** Opens the account of a queue. */
    public Account newAccount() {
        return new Account();
    }

    /** What the feeds of one queue use. */
    public final class Account {
        private long ownEntries;
        private int ownFeeds;
        private int ownPartitions;

        public int reserve() {
            return limits.reserve();
        }

        /** Notes that the entries of a feed have changed from one number to another. */
        public void resize(long before, long after) {
            long more = Math.max(after, reserve()) - Math.max(before, reserve());
            ownEntries += more;
            entries += more;
        }

        /** Returns how many records a feed may add without credit. The number is negative if memory is overdrawn. */
        public long roomAhead() {
            return room(limits.aheadEntries()) / Math.max(1, ownFeeds);
        }

        /**
         * As {@link #roomAhead}, for a feed whose workers have credit. The search behind blocked records takes growing
         * steps, and leaves the last quarter of the memory to records that can be delivered.
         *
         * @param blocked the records that wait for their key or their time
         */
        public long roomForCredit(int credit, int ready, int blocked) {
            int missing = Math.max(reserve(), credit / Math.max(1, ownFeeds)) - ready;
            long searched = Math.min(room(limits.entries() / 4 * 3), missing > 0 ? (long) missing + blocked : missing);
            return Math.max(searched, Math.min(roomForLeases(), missing - blocked));
        }

        /** Returns how many leases the queue may add. */
        public long roomForLeases() {
            return room(limits.entries());
        }

        /** A record with a key and a row takes three entries. */
        private long room(long limit) {
            return (pressure.limit(limit, entries) - entries - ownEntries / 4) / 3;
        }

        /** Sets the number of the queue's feeds. */
        public void feeds(int count) {
            feeds += count - ownFeeds;
            ownFeeds = count;
        }

        /** Sets the number of partitions on which the queue needs a feed. */
        public void partitions(int count) {
            partitions += count - ownPartitions;
            ownPartitions = count;
        }

        /** Returns how many of these partitions may have a feed at a time. */
        public int maxFeeds() {
            long share = ownPartitions * feedLimit() / Math.max(1, partitions);
            return (int) Math.min(ownPartitions, Math.max(reserve(), share));
        }

        public boolean admitsFeed() {
            return ownFeeds < maxFeeds() && (ownFeeds < reserve() || feeds < feedLimit());
        }
    }
}
