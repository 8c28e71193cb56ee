package io.millrace.replication.clean;

import io.millrace.record.BatchFilter;
import io.millrace.replay.RemovalAccount;
import io.millrace.replication.shard.StoredBatches.Remainder;
import io.millrace.replication.shard.StoredBatches.Stored;
import io.millrace.replication.state.queue.OffsetRuns;
import io.millrace.storage.index.ExtentRow;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The remaining batches of adjacent extents, which are to become one extent. Offsets between remaining batches are
 * filled by a batch without records. So the extent is a contiguous chain, as readers verify it. Used by one thread.
 */
final class Run {
    /** A replacement of at least this size accepts no more extents; its last extent may exceed the size. */
    static final int ENOUGH_BYTES = 1 << 20;

    /** Minimum number of extents that are worth joining if no record is dropped from them. */
    private static final int JOINED = 16;

    /** Maximum number of rows that one apply drops. */
    private static final int MAX_REPLACED = 10_000;

    private final int leaderEpoch;
    private final List<ExtentRow> replaced = new ArrayList<>();
    private final List<ByteBuffer> batches = new ArrayList<>();
    private final OffsetRuns messages = new OffsetRuns();
    private RemovalAccount removed = RemovalAccount.NONE;
    private long baseOffset;
    private long lastOffset;
    private int length;
    private int records;
    private int dropped;

    Run(int leaderEpoch) {
        this.leaderEpoch = leaderEpoch;
    }

    /**
     * Returns whether an extent can be added.
     *
     * @param joins whether extents that were appended at different times may be joined. A joined extent is as old as
     *     its last part, so it expires late. An extent of which no batch remains may always precede it
     */
    boolean takes(Stored next, boolean joins) {
        return (joins || batches.isEmpty())
                && replaced.size() < MAX_REPLACED
                && next.leaderEpoch() == leaderEpoch
                && length < ENOUGH_BYTES
                && (batches.isEmpty() || next.row().lastOffset() - lastOffset < Integer.MAX_VALUE);
    }

    void add(Filtered extent) {
        replaced.add(extent.row());
        dropped += extent.dropped();
        messages.addAll(extent.messages());
        removed = removed.plus(extent.removed());
        for (Filtered.Kept kept : extent.kept()) {
            if (batches.isEmpty()) {
                baseOffset = kept.baseOffset();
            } else if (kept.baseOffset() > lastOffset + 1) {
                put(BatchFilter.gap(lastOffset + 1, kept.baseOffset() - 1, leaderEpoch));
            }
            put(kept.batch());
            lastOffset = kept.lastOffset();
            records += kept.records();
        }
    }

    private void put(ByteBuffer batch) {
        batches.add(batch);
        length += batch.remaining();
    }

    List<ExtentRow> replaced() {
        return replaced;
    }

    int dropped() {
        return dropped;
    }

    /** As {@link Filtered#messages}. */
    OffsetRuns messages() {
        return messages;
    }

    /** As {@link Filtered#removed}. */
    RemovalAccount removed() {
        return removed;
    }

    /** Returns by how many bytes the remainder is smaller than the extents that it replaces. */
    long freedBytes() {
        return replaced.stream().mapToLong(ExtentRow::length).sum() - length;
    }

    boolean isWorthIt() {
        return dropped > 0 || replaced.size() >= JOINED;
    }

    /** Returns the remaining batches; null: there are none. */
    @Nullable
    Remainder remainder() {
        if (batches.isEmpty()) {
            return null;
        }
        ByteBuffer all = ByteBuffer.allocate(length);
        batches.forEach(batch -> all.put(batch.duplicate()));
        return new Remainder(baseOffset, lastOffset, batches.size(), records, all.flip());
    }
}
