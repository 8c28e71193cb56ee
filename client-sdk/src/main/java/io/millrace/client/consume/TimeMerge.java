package io.millrace.client.consume;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.PriorityQueue;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Merges the partitions of a replay by time. Of the first undelivered records of all partitions, the oldest is delivered next,
 * and the lowest partition wins a tie. This depends only on the positions, so a replay that resumes at them continues with the
 * same sequence, even if timestamps go backwards.
 *
 * <p>Nothing is delivered while a partition has a next record whose timestamp is unknown. A partition that is at the end of
 * its log does not delay the others. An added partition takes part from when its parent has passed their split.
 *
 * <p>Each partition has a {@link Lookahead} within its share of the prefetch limit. So the merge needs no room for a batch of
 * each partition, and any fetched chunk may be evicted for a partition that it waits for.
 *
 * <p>Used by the polling thread of a {@link FetchSession}. All methods except {@link #deliver} and {@link #fillBytes} need that session's lock.
 */
final class TimeMerge {
    /** A lookahead of this size stays in the caches of the CPU. A larger one only pays off if its batch is fetched again. */
    private static final long USUAL_BYTES = 64 << 10;

    private final long mostBytes;
    private final Collection<PartitionFetch> partitions;
    private final Prefetched prefetched;

    /** The lookaheads that the present poll merges; empty between polls. */
    private final PriorityQueue<Lookahead> queue = new PriorityQueue<>();

    private long shareBytes;
    private int delivered;
    private long deliveredBytes;

    /** @param partitions a view of the session's partitions */
    TimeMerge(long mostBytes, Collection<PartitionFetch> partitions, Prefetched prefetched) {
        this.mostBytes = mostBytes;
        this.partitions = partitions;
        this.prefetched = prefetched;
    }

    /** Divides the memory among the partitions that can have more records. */
    void divideMemory() {
        long unfinished = partitions.stream()
                .filter(each -> each.position() < each.span().stop())
                .count();
        shareBytes = mostBytes / Math.max(1, unfinished);
        prefetched.limitShares(Math.max(1, shareBytes / 4));
    }

    /** Returns how many records the partition may add to a new lookahead now. */
    int demand(PartitionFetch partition) {
        return partition.lookahead() != null || partition.isHeld()
                ? 0
                : (int) Math.max(1, fillBytes(partition) / Lookahead.RECORD_OVERHEAD_BYTES);
    }

    /** Returns the limit of the records of a new lookahead, and also that of their overhead. */
    long fillBytes(PartitionFetch partition) {
        return Math.max(1, (partition.wasEvicted() ? shareBytes : Math.min(shareBytes, USUAL_BYTES)) / 3);
    }

    /** Gives a partition its new lookahead. If that has a large record, other large records are freed as needed. */
    void keep(Lookahead fresh) {
        fresh.partition().setLookahead(fresh);
        fresh.advancePosition();
        if (fresh.bytes() <= shareBytes) {
            return;
        }
        List<Lookahead> all = lookaheads();
        long bytes = all.stream().mapToLong(Lookahead::bytes).sum();
        if (bytes <= mostBytes) {
            return;
        }
        all.sort(null);
        for (int i = all.size() - 1; i >= 0 && bytes > mostBytes; i--) {
            Lookahead latest = all.get(i);
            if (!latest.equals(fresh) && latest.bytes() > shareBytes && latest.hasRecord()) {
                bytes -= latest.bytes();
                latest.forget();
                prefetched.evict(latest.partition());
            }
        }
    }

    private List<Lookahead> lookaheads() {
        List<Lookahead> all = new ArrayList<>(partitions.size());
        for (PartitionFetch each : partitions) {
            if (each.lookahead() != null) {
                all.add(each.lookahead());
            }
        }
        return all;
    }

    /** Returns whether the next record is known and in memory. If so, {@link #deliver} begins with it. */
    boolean begin() {
        for (PartitionFetch each : partitions) {
            if (!add(each)) {
                queue.clear();
                return false;
            }
        }
        Lookahead first = queue.peek();
        if (first != null && !first.hasRecord()) {
            queue.clear();
            release(first);
        }
        return !queue.isEmpty();
    }

    /** Includes a partition in the present poll. Returns false if the merge must wait for its next record. */
    boolean add(PartitionFetch partition) {
        if (partition.isHeld()) {
            return true;
        }
        Lookahead lookahead = partition.lookahead();
        return lookahead != null
                ? queue.add(lookahead)
                : !partition.hasMoreRecords() && !prefetched.hasChunks(partition);
    }

    /**
     * Delivers records until the poll has enough, a parent has passed a split, or the oldest lookahead has no more.
     *
     * @return that lookahead, which the caller releases; null: the poll is complete
     */
    @Nullable
    Lookahead deliver(int maxRecords, Consumer<CopiedRecord> sink) {
        while (!queue.isEmpty() && delivered < maxRecords && deliveredBytes < mostBytes) {
            Lookahead first = queue.remove();
            Lookahead second = queue.peek();
            long split = first.partition().nextSplit();
            try {
                while (first.hasRecord()
                        && first.first().offset() < split
                        && delivered < maxRecords
                        && deliveredBytes < mostBytes
                        && (second == null || first.compareTo(second) < 0)) {
                    CopiedRecord record = first.first();
                    sink.accept(record);
                    first.removeFirst();
                    delivered++;
                    deliveredBytes += record.bytes();
                }
            } finally {
                if (first.hasRecord()) {
                    queue.add(first);
                }
            }
            if (!first.hasRecord()) {
                return first;
            }
            if (first.first().offset() >= split) {
                return null; // The next poll includes the partition's children.
            }
        }
        return null;
    }

    /** Takes a lookahead without records from its partition, which then needs a new one. */
    void release(Lookahead empty) {
        empty.advancePosition();
        if (empty.equals(empty.partition().lookahead())) {
            empty.partition().setLookahead(null);
        }
    }

    /** Ends a poll: moves the positions past the delivered records, and returns their number. */
    int end() {
        queue.forEach(Lookahead::advancePosition);
        queue.clear();
        int records = delivered;
        delivered = 0;
        deliveredBytes = 0;
        return records;
    }
}
