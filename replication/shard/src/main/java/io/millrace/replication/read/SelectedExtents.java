package io.millrace.replication.read;

import io.millrace.replication.ReadBatches;
import io.millrace.replication.apply.PartitionTable;
import io.millrace.replication.extent.ExtentReader;
import io.millrace.replication.extent.ExtentReader.DamageException;
import io.millrace.replication.extent.ExtentReader.Place;
import io.millrace.replication.extent.OffloadedBlocks;
import io.millrace.replication.extent.ReadCursors;
import io.millrace.replication.state.EpochStart;
import io.millrace.replication.state.Partition;
import io.millrace.replication.state.transaction.AbortedRanges;
import io.millrace.storage.ExtentSource;
import io.millrace.storage.StorageException;
import io.millrace.storage.index.ExtentRow;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.IntFunction;

/**
 * The extents that a read of a partition has found, with all else that it needs of the index.
 *
 * @param aborted the aborted transactions that overlap the extents, if the request must know them
 */
record SelectedExtents(
        ReadRequest request,
        Partition partition,
        List<ExtentRow> rows,
        List<EpochStart> epochs,
        AbortedRanges aborted,
        Sources sources) {
    /** Where the bytes of extents come from, and where reads have ended in them. */
    record Sources(ExtentSource local, OffloadedBlocks offloaded, ReadCursors cursors) {}

    long bytes() {
        long bytes = 0;
        for (ExtentRow row : rows) {
            bytes += row.length();
        }
        return bytes;
    }

    ReadBatches read() throws DamageException {
        if (rows.isEmpty()) {
            // The offsets up to the log end contain no record.
            return result(ByteBuffer.allocate(0), partition.logEnd());
        }
        ExtentReader first = firstReader();
        try {
            Place from = start(first);
            int longer = sizeIfLonger(first, from);
            return longer > 0 && !request.takesLong()
                    ? ReadBatches.withheld(request.offset(), PartitionTable.status(partition), longer)
                    : read(first, from, longer);
        } catch (DamageException e) {
            if (e.damage().to() > request.offset()) {
                throw e;
            }
            // A damaged header led to the wrong batch: the requested batch is after it.
            Place from = first.findVerified(request.offset());
            return read(first, from, sizeIfLonger(first, from));
        }
    }

    private ReadBatches read(ExtentReader first, Place from, int leastBytes) throws DamageException {
        PlannedRead read =
                new PlannedRead(this, first, from, Math.max(leastBytes, request.maxBytes()), ByteBuffer::allocate);
        PlannedRead.load(List.of(read));
        return read.verify();
    }

    ReadPlan plan(IntFunction<ByteBuffer> buffers) {
        if (rows.isEmpty() || rows.get(0).isOffloaded()) {
            return new ReadPlan.Alone();
        }
        ExtentReader first = firstReader();
        try {
            Place from = start(first);
            int longer = sizeIfLonger(first, from);
            return longer > 0
                    ? new ReadPlan.TooLarge(longer)
                    : new PlannedRead(this, first, from, request.maxBytes(), buffers);
        } catch (DamageException | StorageException e) {
            return new ReadPlan.Alone();
        }
    }

    ReadBatches result(ByteBuffer batches, long nextOffset) {
        ReadBatches stored = new ReadBatches(batches, nextOffset, PartitionTable.status(partition));
        return IsolationFilter.apply(stored, request.offset(), request.isolation(), aborted);
    }

    private ExtentReader firstReader() {
        ExtentRow row = rows.get(0);
        return row.isOffloaded()
                ? new ExtentReader(sources.offloaded().bytes(row), row, epochs)
                : new ExtentReader(sources.local(), row, epochs);
    }

    private Place start(ExtentReader first) throws DamageException {
        ExtentRow row = rows.get(0);
        if (request.offset() <= row.baseOffset()) {
            return first.start();
        }
        Place known = sources.cursors().startFor(row, request.offset());
        return first.find(known == null ? first.start() : known, request.offset());
    }

    /** Returns the size of the batch at a boundary if it exceeds the request's limit; else 0. Reads at most its header. */
    private int sizeIfLonger(ExtentReader first, Place place) throws DamageException {
        int size = rows.get(0).length() - place.position() <= request.maxBytes() ? 0 : first.sizeAt(place);
        return size > request.maxBytes() ? size : 0;
    }
}
