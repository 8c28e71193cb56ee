package io.millrace.broker.queue.source;

import io.millrace.broker.metadata.routing.Partitions.Place;
import io.millrace.broker.queue.worker.Delivery;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import io.millrace.record.BatchReader;
import io.millrace.record.Batches;
import io.millrace.record.DecodeLimits;
import io.millrace.record.InvalidBatchException;
import io.millrace.record.LogRecord;
import io.millrace.replication.Isolation;
import io.millrace.replication.ReadBatches;
import io.millrace.replication.extent.BlockPendingException;
import io.millrace.replication.state.queue.QueueChange.Range;
import io.millrace.storage.index.ExtentRow;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One read of a partition's records, within its memory. It loads at least one record, and may stop within a batch. Used
 * by one thread.
 */
final class RecordReading {
    private static final Logger LOG = LoggerFactory.getLogger(RecordReading.class);

    private static final int READ_BYTES = 512 << 10;

    /** The size of a read while memory is short. It fits into a small grant, together with its records. */
    private static final int SMALL_READ_BYTES = 8 << 10;

    /** The size of the loaded records at which the read ends, unless their batch is larger. */
    private static final int RECORDS_BYTES = 1_280 << 10;

    /** The number of unreadable offsets at which the read ends. A damaged batch may claim billions. */
    private static final int MAX_UNREADABLE = 10_000;

    final List<LogRecord> records = new ArrayList<>();
    final List<Range> holes = new ArrayList<>();
    final List<Long> unreadable = new ArrayList<>();

    private final Place place;
    private final Isolation isolation;
    private final ReadMemory memory;
    private final LongPredicate isWanted;
    private final boolean awaitsLostBlocks;
    private int maxRecords = Integer.MAX_VALUE;
    private long recordsBytes;
    private long next;
    private boolean isFull;
    private boolean isLast;
    private boolean hasAdvanced;

    /** @param awaitsLostBlocks whether a missing or damaged block of the object store counts as an outage */
    RecordReading(
            Place place, Isolation isolation, ReadMemory memory, LongPredicate isWanted, boolean awaitsLostBlocks) {
        this.place = place;
        this.isolation = isolation;
        this.memory = memory;
        this.isWanted = isWanted;
        this.awaitsLostBlocks = awaitsLostBlocks;
    }

    /** Ends the read after a number of records. */
    void limit(int count) {
        maxRecords = count;
    }

    /** Returns the first offset that the last step has not handled. */
    long next() {
        return next;
    }

    /** Whether no further record may be loaded. */
    boolean isFull() {
        return isFull;
    }

    /** Whether the last step reached the end of the log. */
    boolean isLast() {
        return isLast;
    }

    /** Reads some batches from an offset on. */
    void step(long from) {
        next = from;
        try {
            ReadBatches read = batches();
            if (read != null) {
                decode(read);
                memory.remove(read.batches().capacity());
                isLast = !isFull && (next == from || next >= isolation.end(read.status()));
            }
        } catch (FaultException e) {
            skip(e);
        }
        hasAdvanced |= next > from;
    }

    /** Reads batches, and charges their buffer. Null: there is no memory for them. */
    private @Nullable ReadBatches batches() {
        memory.checkReadable(place, next);
        int room = memory.tryAdd(READ_BYTES) ? READ_BYTES : SMALL_READ_BYTES;
        if (room == SMALL_READ_BYTES && !take(room)) {
            return null;
        }
        ReadBatches read;
        try {
            read = place.shard().readWithin(place.id(), next, room, isolation);
        } finally {
            memory.remove(room);
        }
        if (!read.batches().hasRemaining() && read.nextOffset() == next && next < isolation.end(read.status())) {
            // The first batch is larger than the room, and at most as large as its extent.
            ExtentRow extent = place.shard().queues().extent(place.id(), next);
            long atMost = extent == null ? room : extent.length();
            if (!take(atMost)) {
                return null;
            }
            read = place.shard().read(place.id(), next, room, isolation);
            memory.remove(atMost);
        }
        return take(read.batches().capacity()) ? read : null;
    }

    /** Charges bytes. The read waits for them until it has a record; afterwards it ends instead. */
    private boolean take(long bytes) {
        if (records.isEmpty()) {
            memory.add(bytes);
        } else if (!memory.tryAdd(bytes)) {
            isFull = true;
        }
        return !isFull;
    }

    private void decode(ReadBatches read) {
        for (Batches.Batch batch : new Batches(read.batches())) {
            long end = batch.header().lastOffset() + 1;
            try {
                if (batch.header().recordCount() > 0) {
                    decode(read.batches(), batch);
                }
            } catch (InvalidBatchException e) {
                LOG.warn("{}: failed to decode the batch at offset {}: {}", place.resource(), next, e.getMessage());
                markUnreadable(end);
            }
            if (isFull) {
                return;
            }
            skipTo(end);
        }
        skipTo(read.nextOffset());
    }

    private void decode(ByteBuffer buffer, Batches.Batch batch) {
        long decoderBytes = BatchReader.memoryBytes(buffer, batch.position(), DecodeLimits.DEFAULT);
        if (!take(decoderBytes)) {
            return;
        }
        // A read that ends within a batch has to read and decompress it again.
        long limit = Math.max(RECORDS_BYTES, batch.header().sizeInBytes());
        try (BatchReader reader = new BatchReader(DecodeLimits.DEFAULT)) {
            reader.open(buffer, batch.position());
            while (!isFull && reader.next()) {
                if (reader.offset() >= next && (!isWanted.test(reader.offset()) || load(reader, limit))) {
                    skipTo(reader.offset());
                    next++;
                }
            }
        } finally {
            memory.remove(decoderBytes);
        }
    }

    private boolean load(BatchReader reader, long limit) {
        long bytes = (long) reader.recordBytes() + Delivery.OBJECT_BYTES;
        isFull = !records.isEmpty() && (recordsBytes + bytes > limit || records.size() >= maxRecords);
        if (isFull || !take(bytes)) {
            return false;
        }
        long headerBytes = (long) reader.headerCount() * Delivery.OBJECT_BYTES;
        if (!take(headerBytes)) {
            memory.remove(bytes);
            return false;
        }
        records.add(reader.record());
        recordsBytes += bytes + headerBytes;
        return true;
    }

    private void skipTo(long offset) {
        if (offset > next) {
            holes.add(new Range(next, offset));
            next = offset;
        }
    }

    private void markUnreadable(long to) {
        long end = Math.min(to, next + MAX_UNREADABLE);
        for (; next < end; next++) {
            if (isWanted.test(next)) {
                unreadable.add(next);
            }
        }
        isFull = next < to || unreadable.size() >= MAX_UNREADABLE;
    }

    private boolean isOffloaded(long offset) {
        ExtentRow extent = place.shard().queues().extent(place.id(), offset);
        return extent != null && extent.isOffloaded();
    }

    /** Continues after deleted or damaged records, or throws any other fault. */
    private void skip(FaultException e) {
        Fault fault = e.fault();
        if (fault.code() == ErrorCode.OFFSET_OUT_OF_RANGE
                && fault.detail() instanceof Fault.OffsetRange range
                && range.logStart() > next) {
            LOG.warn(
                    "{}: the records from offset {} to {} were deleted before a queue had processed all of them; skipping them",
                    place.resource(),
                    next,
                    range.logStart());
            skipTo(range.logStart());
        } else if (fault.detail() instanceof Fault.CorruptRange range && range.to() > next) {
            if (!awaitsLostBlocks || !isOffloaded(next)) {
                markUnreadable(range.to());
            } else if (hasAdvanced) {
                isFull = true;
            } else {
                // The pack may be put back, so its messages wait as they do during an outage of the store.
                throw new BlockPendingException(new CompletableFuture<>(), fault.message()).asFault(place.resource());
            }
        } else if (hasAdvanced && BlockPendingException.of(e) != null) {
            isFull = true; // a repeated read could find that its earlier blocks have left the memory
        } else {
            throw e;
        }
    }
}
