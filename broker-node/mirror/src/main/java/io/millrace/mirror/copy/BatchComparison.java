package io.millrace.mirror.copy;

import io.millrace.mirror.copy.CommittedBatches.Batch;
import io.millrace.record.BatchReader;
import io.millrace.record.DecodeLimits;
import io.millrace.record.InvalidBatchException;
import io.millrace.replication.extent.Decompression;
import io.millrace.v1.VerifyMirrorResponse.Difference;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Compares the batches of a mirror with those of its source: by their CRC, and record by record where that differs.
 * Markers are ignored, since each side removes them by itself. Not thread safe.
 */
final class BatchComparison {
    static final String MISSING = "missing here";
    static final String ONLY_HERE = "only here";
    static final String DIFFERENT = "different content";
    private static final int MAX_DIFFERENCES = 100;

    private final boolean isCompacted;
    private final List<Difference> differences = new ArrayList<>();
    private long records;
    private long from;
    private long to;

    /** @param isCompacted each side compacts at its own time, so a record that one side lacks is no difference */
    BatchComparison(boolean isCompacted) {
        this.isCompacted = isCompacted;
    }

    /** Compares the offsets from {@code first} to below {@code end}. Both sides return batches in ascending order. */
    void compare(Iterator<Batch> source, Iterator<Batch> local, long first, long end) {
        from = first;
        to = end;
        Batch theirs = next(source);
        Batch ours = next(local);
        while (theirs != null || ours != null) {
            // Compaction and erasure keep the base offset of a batch.
            int order = Long.compare(base(theirs), base(ours));
            compare(order <= 0 ? theirs : null, order >= 0 ? ours : null);
            theirs = order <= 0 ? next(source) : theirs;
            ours = order >= 0 ? next(local) : ours;
        }
    }

    /**
     * Compares two batches at the offsets where both have a record, whatever their bounds.
     *
     * @throws InvalidBatchException if one cannot be decoded
     */
    static BatchComparison ofCommonRecords(Batch theirs, Batch ours) {
        BatchComparison all = new BatchComparison(true);
        all.to = Long.MAX_VALUE;
        return Decompression.bounded(limits -> all.byRecord(theirs, ours, limits));
    }

    private @Nullable Batch next(Iterator<Batch> batches) {
        while (batches.hasNext()) {
            Batch batch = batches.next();
            if (batch.header().baseOffset() >= to) {
                return null;
            }
            if (batch.header().recordCount() > 0
                    && !batch.header().isControl()
                    && batch.header().lastOffset() >= from) {
                return batch;
            }
        }
        return null;
    }

    private static long base(@Nullable Batch batch) {
        return batch == null ? Long.MAX_VALUE : batch.header().baseOffset();
    }

    private void compare(@Nullable Batch theirs, @Nullable Batch ours) {
        Batch any = theirs != null ? theirs : ours;
        if (any == null || (isCompacted && (theirs == null || ours == null))) {
            return;
        }
        boolean isWhole = any.header().baseOffset() >= from && any.header().lastOffset() < to;
        if (isWhole
                && theirs != null
                && ours != null
                && theirs.header().crc() == ours.header().crc()) {
            records += any.header().recordCount();
            return;
        }
        try {
            // An attempt within lower limits may fail halfway, so it must not count.
            BatchComparison part = Decompression.bounded(limits -> byRecord(theirs, ours, limits));
            records += part.records;
            part.differences.forEach(one -> add(one.getFirstOffset(), one.getLastOffset(), one.getReason()));
        } catch (InvalidBatchException e) {
            add(any.header().baseOffset(), any.header().lastOffset(), "cannot be decoded: " + e.getMessage());
        }
    }

    private BatchComparison byRecord(@Nullable Batch theirs, @Nullable Batch ours, DecodeLimits limits) {
        BatchComparison part = new BatchComparison(isCompacted);
        try (BatchReader source = new BatchReader(limits);
                BatchReader local = new BatchReader(limits)) {
            long there = first(source, theirs);
            long here = first(local, ours);
            for (long offset = Math.min(there, here); offset < to; offset = Math.min(there, here)) {
                if (there == here) {
                    part.records++;
                    if (!isEqual(source, local)) {
                        part.add(offset, offset, DIFFERENT);
                    }
                } else if (!isCompacted) {
                    part.add(offset, offset, offset == there ? MISSING : ONLY_HERE);
                }
                there = there == offset ? advance(source) : there;
                here = here == offset ? advance(local) : here;
            }
        }
        return part;
    }

    private long first(BatchReader reader, @Nullable Batch batch) {
        if (batch == null) {
            return Long.MAX_VALUE;
        }
        reader.open(batch.bytes(), 0);
        return advance(reader);
    }

    private long advance(BatchReader reader) {
        while (reader.next()) {
            if (reader.offset() >= from) {
                return reader.offset();
            }
        }
        return Long.MAX_VALUE;
    }

    private static boolean isEqual(BatchReader source, BatchReader local) {
        return source.timestamp() == local.timestamp()
                && Arrays.equals(source.key(), local.key())
                && Arrays.equals(source.value(), local.value())
                && headers(source).equals(headers(local));
    }

    private static List<List<?>> headers(BatchReader record) {
        return record.headers().stream()
                .<List<?>>map(header ->
                        Arrays.asList(header.key(), header.value() == null ? null : ByteBuffer.wrap(header.value())))
                .toList();
    }

    /** Adds a difference, or extends the previous one. */
    void add(long firstOffset, long lastOffset, String reason) {
        int last = differences.size() - 1;
        if (last >= 0
                && differences.get(last).getLastOffset() + 1 == firstOffset
                && differences.get(last).getReason().equals(reason)) {
            differences.set(
                    last,
                    differences.get(last).toBuilder().setLastOffset(lastOffset).build());
        } else if (differences.size() < MAX_DIFFERENCES) {
            differences.add(Difference.newBuilder()
                    .setFirstOffset(firstOffset)
                    .setLastOffset(lastOffset)
                    .setReason(reason)
                    .build());
        }
    }

    /** Returns the number of records that both sides have. */
    long records() {
        return records;
    }

    List<Difference> differences() {
        return List.copyOf(differences);
    }
}
