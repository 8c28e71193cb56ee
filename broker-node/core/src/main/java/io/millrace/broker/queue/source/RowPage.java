package io.millrace.broker.queue.source;

import io.millrace.broker.queue.state.FeedMemory;
import io.millrace.replication.state.queue.QueueRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/** Collects rows in offset order, up to a limit of waiting ones that a feed does not have yet. Used by one thread. */
final class RowPage {
    private final List<QueueRecord> rows = new ArrayList<>();
    private final Set<Long> known;
    private int room;
    private long skippedFrom = Long.MAX_VALUE;
    private long skipped;
    private long lastOffset;

    /** @param known these offsets are always collected, as leased rows are */
    RowPage(int limit, Set<Long> known) {
        this.room = limit;
        this.known = known;
    }

    void offer(QueueRecord row) {
        lastOffset = row.offset();
        if (row.state() == QueueRecord.State.LEASED || known.contains(row.offset())) {
            rows.add(row);
        } else if (room > 0) {
            rows.add(row);
            room -= 1 + row.reason().length() / FeedMemory.ENTRY_BYTES;
        } else {
            skippedFrom = Math.min(skippedFrom, row.offset());
            skipped++;
        }
    }

    List<QueueRecord> rows() {
        return rows;
    }

    /** Returns the offset of the first row beyond the limit, or {@link Long#MAX_VALUE} if there is none. */
    long skippedFrom() {
        return skippedFrom;
    }

    long skipped() {
        return skipped;
    }

    long lastOffset() {
        return lastOffset;
    }
}
