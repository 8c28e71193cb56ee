package io.millrace.replication.read;

import io.millrace.replication.extent.ReadCursors;
import io.millrace.storage.Extent;
import io.millrace.storage.Rows;
import io.millrace.storage.ShardLog;
import io.millrace.storage.index.ExtentRow;
import io.millrace.storage.index.ExtentRows;
import io.millrace.storage.index.FileRow;
import io.millrace.storage.index.FileRows;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/** Collects enough extents for a read. The first one does not count, since the read may begin near its end. */
final class Selection {
    /** Extents are scattered if their mean run of adjacent bytes is shorter than this. */
    private static final int SCATTERED_RUN_BYTES = 4 << 10;

    /** After this many adjacent extents in a file of moved extents, a search for the last one costs less than a scan. */
    private static final int LONG_RUN_EXTENTS = 32;

    private final List<ExtentRow> extents = new ArrayList<>();
    private final long end;
    private final int maxBytes;
    private final int maxScatteredBytes;
    private long bytes;
    private int runs;

    /** The index of the first extent of the last run. */
    private int runStart;

    private boolean isComplete;

    Selection(long end, int maxBytes, int maxScatteredBytes) {
        this.end = end;
        this.maxBytes = maxBytes;
        this.maxScatteredBytes = maxScatteredBytes;
    }

    List<ExtentRow> extents() {
        return extents;
    }

    /** Takes the next extent, and returns whether more are needed. */
    boolean add(ExtentRow row) {
        if (row.baseOffset() >= end) {
            isComplete = true;
            return false;
        }
        if (extents.isEmpty() || row.file() != last().file() || row.position() != endOf(last())) {
            runs++;
            runStart = extents.size();
        }
        extents.add(row);
        bytes += row.length();
        isComplete = bytes - extents.get(0).length() >= maxBytes
                || (bytes >= maxScatteredBytes && bytes < (long) runs * SCATTERED_RUN_BYTES);
        return !isComplete;
    }

    /**
     * Takes extents from the index, but replaces a long run of small, regrouped ones by one row, without reading theirs.
     *
     * <p>That row is a guess, which the verification of its batches confirms. The file has no dead byte, so each batch
     * in it is current. If the batches continue the offsets up to the row's last one, they are those of the skipped rows.
     * Anything else between them, such as a frame header, looks like damage.
     *
     * @param isAllowed the selection ends before an extent that fails this test, or after it if that is the first one
     * @param cursors knows the files in which a guess was wrong
     */
    void addSkipping(Rows rows, int partition, long offset, Predicate<ExtentRow> isAllowed, ReadCursors cursors) {
        ExtentRows.scan(rows, partition, offset, row -> {
            boolean allowed = isAllowed.test(row);
            return (allowed || extents.isEmpty()) && add(row) && allowed && !isAtLongRun();
        });
        for (int seen = 0; !isComplete && extents.size() > seen && isAtLongRun(); ) {
            FileRow file = FileRows.get(rows, last().file());
            if (file != null && file.liveBytes() == file.movedBytes() && !cursors.isIrregular(file.file())) {
                skipRun(rows);
            }
            seen = extents.size();
            ExtentRows.scan(rows, partition, last().lastOffset() + 1, row -> add(row) && !isAtLongRun());
        }
    }

    private boolean isAtLongRun() {
        return extents.size() - runStart == LONG_RUN_EXTENTS && ShardLog.isMoved(last().file());
    }

    /** Adds one row up to an extent near the end of the run, or of the read. The step doubles, and then halves. */
    private void skipRun(Rows rows) {
        ExtentRow from = last();
        ExtentRow reached = from;
        long leastStep = from.lastOffset() - extents.get(runStart).lastOffset();
        boolean grows = true;
        for (long step = leastStep; step >= leastStep; step = grows ? 2 * step : step / 2) {
            ExtentRow row = step < end - reached.lastOffset()
                    ? ExtentRows.locate(rows, from.partition(), reached.lastOffset() + step)
                    : null;
            if (row != null
                    && row.file() == from.file()
                    && row.position() > reached.position()
                    && ShardLog.stripe(endOf(row)) == ShardLog.stripe(endOf(from))
                    && endOf(row) - endOf(from) <= maxBytes - bytes) {
                reached = row;
            } else {
                grows = false;
            }
        }
        if (reached.position() > from.position()) {
            Extent range = new Extent(from.file(), endOf(from), endOf(reached) - endOf(from));
            add(ExtentRow.ofBatch(
                    from.partition(),
                    from.lastOffset() + 1,
                    reached.lastOffset(),
                    range,
                    0,
                    0,
                    reached.maxTimestamp()));
        }
    }

    private ExtentRow last() {
        return extents.get(extents.size() - 1);
    }

    private static int endOf(ExtentRow row) {
        return row.position() + row.length();
    }
}
