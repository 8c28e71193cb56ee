package io.millrace.tiered.read;

import io.millrace.storage.index.ExtentRow;
import io.millrace.tiered.read.StoredBlocks.Content;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The memory of a {@link RemoteReadBuffer}. A block is <em>reserved</em> for a limited time after its load, so that it is
 * read before another one displaces it, and so that a slow reader cannot keep it. Afterwards it stays until its memory is
 * needed. Not thread safe; times are those of a monotonic clock.
 */
final class LoadedBlocks {
    /** The reservation of a block that is not read, and the maximum for any block. */
    static final long UNREAD_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** The reservation after a read that has not reached the end of the block. */
    static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(3);

    /** A damaged block is loaded again after this time, since its pack may have been put back. */
    static final long DAMAGED_NANOS = TimeUnit.SECONDS.toNanos(3);

    /** The same for any other block, because a reader checks more than a load does. */
    private static final long MAX_AGE_NANOS = TimeUnit.MINUTES.toNanos(1);

    /** Minimum time between two searches for memory that cannot succeed. */
    private static final long SEARCH_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    private static final int MAX_BLOCKS = 4096;

    private final long capacity;
    private final Map<ExtentRow, Entry> entries = new LinkedHashMap<>(16, 0.75f, true);

    /** Includes the blocks that are being loaded. */
    private long used;

    /** The part of the used memory that background reads have. */
    private long lent;

    private @Nullable Long fullSince;

    private static final class Entry {
        final Content content;
        final long loadedAt;
        long reservedUntil;

        Entry(Content content, long now) {
            this.content = content;
            this.loadedAt = now;
            this.reservedUntil = now + UNREAD_NANOS;
        }

        boolean isReserved(long now) {
            return reservedUntil - now > 0;
        }
    }

    LoadedBlocks(long capacity) {
        this.capacity = capacity;
    }

    long usedBytes() {
        return used;
    }

    /** Returns a block without counting that as a read; null: it is not loaded. */
    @Nullable
    Content peek(ExtentRow block, long now) {
        Entry entry = find(block, now);
        return entry == null ? null : entry.content;
    }

    @Nullable
    Content read(ExtentRow block, long now) {
        Entry entry = find(block, now);
        if (entry == null) {
            return null;
        }
        entry.reservedUntil = now + Math.min(IDLE_NANOS, entry.loadedAt + UNREAD_NANOS - now);
        return entry.content;
    }

    private @Nullable Entry find(ExtentRow block, long now) {
        Entry entry = entries.get(block);
        if (entry != null && now - entry.loadedAt >= (entry.content.damage() == null ? MAX_AGE_NANOS : DAMAGED_NANOS)) {
            entries.remove(block);
            free(block);
            return null;
        }
        return entry;
    }

    void release(ExtentRow block, long now) {
        Entry entry = entries.get(block);
        if (entry != null) {
            entry.reservedUntil = now;
            fullSince = null;
        }
    }

    /** Returns the bytes that reading ahead may take now. It leaves half of the memory to reads that wait. */
    long spareBytes(long now) {
        long spare = capacity / 2 - (used - lent);
        for (Map.Entry<ExtentRow, Entry> each : entries.entrySet()) {
            spare += each.getValue().isReserved(now) ? 0 : cost(each.getKey());
        }
        return spare;
    }

    /** Takes the memory for a load, which ends with {@link #put} or {@link #free}. False: it is reserved by others. */
    boolean allocate(ExtentRow block, long now) {
        return allocate(cost(block), now);
    }

    /** Takes the memory for a background read, which ends with {@link #takeBack}. They get at most half of it. */
    boolean lend(long bytes, long now) {
        if (lent + bytes > capacity / 2 || !allocate(bytes, now)) {
            return false;
        }
        lent += bytes;
        return true;
    }

    void takeBack(long bytes) {
        lent -= bytes;
        used -= bytes;
        fullSince = null;
    }

    private boolean allocate(long bytes, long now) {
        if (!fits(bytes) && (fullSince == null || now - fullSince >= SEARCH_PAUSE_NANOS)) {
            Iterator<Map.Entry<ExtentRow, Entry>> oldest = entries.entrySet().iterator();
            while (!fits(bytes) && oldest.hasNext()) {
                Map.Entry<ExtentRow, Entry> each = oldest.next();
                if (!each.getValue().isReserved(now)) {
                    used -= cost(each.getKey());
                    oldest.remove();
                }
            }
            fullSince = fits(bytes) ? null : Long.valueOf(now);
        }
        if (!fits(bytes)) {
            return false;
        }
        used += bytes;
        return true;
    }

    /** A block that exceeds the capacity is loaded alone. */
    private boolean fits(long bytes) {
        return used == 0 || used + bytes <= capacity;
    }

    void put(ExtentRow block, Content content, long now) {
        entries.put(block, new Entry(content, now));
    }

    void free(ExtentRow block) {
        used -= cost(block);
        fullSince = null;
    }

    long cost(ExtentRow block) {
        return Math.max(block.length(), capacity / MAX_BLOCKS);
    }
}
