package io.millrace.replication.read;

import io.millrace.record.BatchHeader;
import io.millrace.record.BatchReader;
import io.millrace.record.InvalidBatchException;
import io.millrace.replication.extent.Decompression;
import io.millrace.replication.extent.ExtentReader;
import io.millrace.replication.state.EpochStart;
import io.millrace.replication.state.Partition;
import io.millrace.replication.state.row.AbortedRows;
import io.millrace.replication.state.row.EpochRow;
import io.millrace.replication.state.transaction.AbortedRanges;
import io.millrace.storage.ExtentSource;
import io.millrace.storage.Rows;
import io.millrace.storage.StorageException;
import io.millrace.storage.index.ExtentRow;
import io.millrace.storage.index.ExtentRows;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * Finds out whether some offsets of a partition have a record for readers: one that is neither a marker, nor aborted, nor
 * removed. Records of open transactions count. The index usually has the answer; otherwise the last batches of the range
 * are read. Any thread.
 */
record RecordPresence(ExtentSource log) {
    /** A range that takes more than this to search counts as having a record. */
    private static final int MAX_BYTES = 8 << 20;

    private static final int MIN_EXTENT_BYTES = 4 << 10;

    /**
     * Returns false only if [from, to) certainly has no record.
     *
     * @param partition as stored, with its expired records
     */
    boolean hasRecords(Rows rows, Partition partition, long from, long to) {
        Partition.MarkerBounds markers = partition.markers();
        long end = to > markers.runStart() && to <= markers.end() ? markers.runStart() : to;
        if (from >= end) {
            return false;
        }
        if (from < partition.emptyFrom()) {
            return true;
        }
        long first = Math.max(from, partition.logStart());
        return first < end && (isRecord(rows, partition, end - 1) || search(rows, partition, first, end));
    }

    /** Returns the lowest offset from which there is certainly no record up to {@code to}. */
    long emptyFrom(Rows rows, Partition partition, long to) {
        long from = to;
        // The step doubles until it meets a record, and then halves.
        boolean hasMetRecord = false;
        for (long step = 1; step > 0; step = hasMetRecord ? step / 2 : step * 2) {
            if (step > from || hasRecords(rows, partition, from - step, from)) {
                hasMetRecord = true;
            } else {
                from -= step;
            }
        }
        return from;
    }

    /** Whether the index proves that an offset has a record. */
    private static boolean isRecord(Rows rows, Partition partition, long offset) {
        Partition.MarkerBounds markers = partition.markers();
        if ((offset < markers.end() && offset != markers.runStart() - 1)
                || !AbortedRows.overlapping(rows, partition, offset, offset + 1).isEmpty()) {
            return false;
        }
        if (partition.records() == partition.logEnd() - partition.logStart()) {
            return true;
        }
        ExtentRow extent = ExtentRows.last(rows, partition.handle(), offset);
        return extent != null
                && extent.lastOffset() >= offset
                && extent.records() == extent.lastOffset() - extent.baseOffset() + 1;
    }

    /** Searches backwards, because the newest extents are in memory. */
    private boolean search(Rows rows, Partition partition, long from, long to) {
        List<EpochStart> epochs = EpochRow.all(rows, partition.handle());
        long bytes = 0;
        for (long end = to; end > from; ) {
            ExtentRow extent = ExtentRows.last(rows, partition.handle(), end - 1);
            if (extent == null || extent.lastOffset() < from) {
                return false;
            }
            bytes += Math.max(MIN_EXTENT_BYTES, extent.length());
            long first = Math.max(from, extent.baseOffset());
            if (extent.records() > 0
                    && (extent.isOffloaded()
                            || bytes > MAX_BYTES
                            || search(
                                    new ExtentReader(log, extent, epochs),
                                    AbortedRows.overlapping(rows, partition, first, end),
                                    first,
                                    end))) {
                return true;
            }
            end = extent.baseOffset();
        }
        return false;
    }

    private static boolean search(ExtentReader reader, AbortedRanges aborted, long from, long to) {
        try {
            for (ExtentReader.Place place = reader.find(reader.start(), from); !reader.isEnd(place); ) {
                ByteBuffer batch = ByteBuffer.allocate(reader.sizeAt(place));
                place = reader.read(place, batch);
                BatchHeader header = BatchHeader.read(batch.flip(), 0);
                if (header.baseOffset() >= to) {
                    break;
                }
                if (!header.isControl() && aborted.of(header) == null && hasRecords(batch, header, from, to)) {
                    return true;
                }
            }
            return false;
        } catch (ExtentReader.DamageException | InvalidBatchException | StorageException e) {
            return true; // A reader reports what cannot be read.
        }
    }

    private static boolean hasRecords(ByteBuffer batch, BatchHeader header, long from, long to) {
        if (header.recordCount() == 0 || (header.baseOffset() >= from && header.lastOffset() < to)) {
            return header.recordCount() > 0;
        }
        return Decompression.streamed(batch, limits -> {
            try (BatchReader records = new BatchReader(limits)) {
                records.open(batch, 0);
                while (records.next()) {
                    if (records.offset() >= from) {
                        return records.offset() < to;
                    }
                }
                return false;
            }
        });
    }
}
