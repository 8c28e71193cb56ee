package io.millrace.broker.queue.source;

import com.google.common.base.Suppliers;
import io.millrace.broker.metadata.image.QueueEntry;
import io.millrace.broker.metadata.routing.Partitions.Place;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import io.millrace.record.BatchReader;
import io.millrace.record.Batches;
import io.millrace.record.DecodeLimits;
import io.millrace.record.InvalidBatchException;
import io.millrace.record.LogRecord;
import io.millrace.replication.ReadBatches;
import io.millrace.replication.state.queue.QueueChange.Range;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.UUID;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reads records of a partition for a queue. Blocks on the disk, so it is called on the reader threads. Stateless. */
public record RecordSource(Place place, UUID queue) {
    private static final Logger LOG = LoggerFactory.getLogger(RecordSource.class);
    private static final int READ_BYTES = 512 << 10;

    /** Reads the next unsettled records from an offset on, and which offsets among them are settled. */
    public FoundRecords next(long after, QueueEntry.Settings settings) {
        // There may be many settled records: a purge settles all that waited.
        long from = place.shard().queues().firstUnsettled(place.id(), queue, after);
        FoundRecords read = read(from, settings);
        BitSet settled = read.next() == from
                ? read.settled()
                : place.shard().queues().settled(place.id(), queue, from, read.next());
        return new FoundRecords(
                from,
                read.next(),
                read.isLast(),
                read.records(),
                read.terms(),
                read.holes(),
                read.unreadable(),
                settled);
    }

    /** Reads the next records from an offset on, without checking which are settled. */
    public FoundRecords read(long from, QueueEntry.Settings settings) {
        List<LogRecord> records = new ArrayList<>();
        List<Range> holes = new ArrayList<>();
        List<Long> unreadable = new ArrayList<>();
        long next = from;
        boolean isLast = false;
        try {
            ReadBatches read = place.shard().read(place.id(), from, READ_BYTES);
            for (Batches.Batch batch : new Batches(read.batches())) {
                next = take(read, batch, next, records, holes, unreadable);
            }
            if (read.nextOffset() > next) {
                holes.add(new Range(next, read.nextOffset()));
                next = read.nextOffset();
            }
            isLast = next >= read.status().logEnd();
        } catch (FaultException e) {
            next = skipped(e, from, holes, unreadable);
        }
        return new FoundRecords(
                from, next, isLast || next == from, records, terms(records, settings), holes, unreadable, new BitSet());
    }

    private long take(
            ReadBatches read,
            Batches.Batch batch,
            long from,
            List<LogRecord> records,
            List<Range> holes,
            List<Long> unreadable) {
        long end = batch.header().lastOffset() + 1;
        long next = from;
        try {
            List<LogRecord> all = batch.header().isControl()
                    ? List.of()
                    : BatchReader.readAll(read.batches(), batch.position(), DecodeLimits.DEFAULT);
            for (LogRecord record : all) {
                if (record.offset() >= next) {
                    if (record.offset() > next) {
                        holes.add(new Range(next, record.offset()));
                    }
                    records.add(record);
                    next = record.offset() + 1;
                }
            }
        } catch (InvalidBatchException e) {
            LOG.warn("{}: the batch at {} cannot be unpacked: {}", place.resource(), from, e.getMessage());
            for (; next < end; next++) {
                unreadable.add(next);
            }
        }
        if (next < end) {
            holes.add(new Range(next, end));
        }
        return Math.max(next, end);
    }

    /** Returns the offset at which reading continues after deleted or damaged records. */
    private long skipped(FaultException e, long from, List<Range> holes, List<Long> unreadable) {
        Fault fault = e.fault();
        if (fault.code() == ErrorCode.OFFSET_OUT_OF_RANGE
                && fault.detail() instanceof Fault.OffsetRange range
                && range.logStart() > from) {
            LOG.warn(
                    "{}: records from {} to {} have expired, and are lost to a queue that had not done them all",
                    place.resource(),
                    from,
                    range.logStart());
            holes.add(new Range(from, range.logStart()));
            return range.logStart();
        }
        if (fault.detail() instanceof Fault.CorruptRange range && range.to() > from) {
            for (long offset = from; offset < range.to(); offset++) {
                unreadable.add(offset);
            }
            return range.to();
        }
        throw e;
    }

    /** Returns the conditions of records, which are in offset order. */
    public List<MessageTerms> terms(List<LogRecord> records, QueueEntry.Settings settings) {
        Supplier<PublishTimes> times = Suppliers.memoize(() -> new PublishTimes(
                place.shard()
                        .queues()
                        .appendMillis(
                                place.id(),
                                records.get(0).offset(),
                                records.get(records.size() - 1).offset() + 1),
                place.shard().clockReading(),
                StrictQueues.areOn(place.topic())));
        return records.stream()
                .map(record ->
                        MessageTerms.of(record, settings, one -> times.get().millis(one)))
                .toList();
    }

    /** Returns records by their offsets, without those that are deleted or damaged. */
    public Map<Long, LogRecord> get(NavigableSet<Long> offsets) {
        Map<Long, LogRecord> found = new HashMap<>();
        Long wanted = offsets.isEmpty() ? null : offsets.first();
        while (wanted != null) {
            FoundRecords read = read(wanted, QueueEntry.Settings.DEFAULT);
            for (LogRecord record : read.records()) {
                if (offsets.contains(record.offset())) {
                    found.put(record.offset(), record);
                }
            }
            wanted = read.next() > wanted ? offsets.ceiling(read.next()) : offsets.higher(wanted);
        }
        return found;
    }
}
