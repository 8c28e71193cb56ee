package io.millrace.mirror.copy;

import io.millrace.mirror.copy.CommittedBatches.Batch;
import io.millrace.mirror.source.SourceReader.Fetched;
import io.millrace.record.BatchHeader;
import io.millrace.record.InvalidBatchException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Finds out whether the source still has the log that was copied, by fetching the last copied batch again. If one side
 * has removed that batch, the oldest batches are compared. Not thread safe. Faults: those of the local log, after which
 * the call can be repeated.
 */
final class HistoryCheck {
    /** The maximum number of local batches that one call reads. */
    private static final int MAX_READS = 100;

    private static final int OLDEST_BYTES = 64 << 10;

    enum Result {
        /** No record that both sides have differs. */
        PASSED,
        DIFFERENT,
        /** Another fetch is needed. */
        UNDECIDED,
        /** The response had no complete batch. */
        UNANSWERED
    }

    private final MirroredLog log;
    private final long first;
    private final long last;
    /** The last copied batch; null: the oldest ones are compared. */
    private @Nullable BatchHeader newest;

    private HistoryCheck(MirroredLog log, long first, long last) {
        this.log = log;
        this.first = first;
        this.last = last;
    }

    /** Returns null if the logs have no offset in common. No append may be in flight. */
    static @Nullable HistoryCheck begin(MirroredLog log, long sourceStart) {
        long first = Math.max(sourceStart, log.state().logStart());
        long last = log.lastStoredOffset();
        if (last < first) {
            return null;
        }
        HistoryCheck check = new HistoryCheck(log, first, last);
        check.newest = check.lastWithRecords();
        return check;
    }

    private @Nullable BatchHeader lastWithRecords() {
        long offset = last;
        for (int reads = 0; reads < MAX_READS && offset >= first; reads++) {
            Batch batch = log.batchAt(offset);
            if (batch == null) {
                break;
            }
            if (batch.header().recordCount() > 0) {
                return batch.header();
            }
            offset = batch.header().baseOffset() - 1;
        }
        return null;
    }

    /** Skips the last batch. False: the oldest ones are being compared already. */
    boolean turnToOldest() {
        boolean wasNewest = newest != null;
        newest = null;
        return wasNewest;
    }

    /** Returns the offset to fetch. */
    long offset() {
        return newest == null ? first : newest.lastOffset();
    }

    int maxBytes() {
        return newest == null ? OLDEST_BYTES : newest.sizeInBytes();
    }

    /** Takes the response for {@link #offset}. */
    Result compare(Fetched fetched) {
        // The batches of aborted transactions are compared too.
        Fetched stored = new Fetched(fetched.batches(), List.of(), fetched.bounds());
        CommittedBatches read = CommittedBatches.of(stored, offset(), 0, Integer.MAX_VALUE);
        if (read.batches().isEmpty() && read.defect() == null) {
            return Result.UNANSWERED;
        }
        Result result = read.batches().stream()
                .filter(theirs ->
                        theirs.header().recordCount() > 0 && theirs.header().baseOffset() <= last)
                .limit(MAX_READS)
                .map(this::compare)
                .filter(one -> one != Result.UNDECIDED)
                .findFirst()
                .orElse(newest == null ? Result.PASSED : Result.UNDECIDED);
        newest = null;
        return result;
    }

    private Result compare(Batch theirs) {
        BatchHeader there = theirs.header();
        if (newest != null && there.baseOffset() == newest.baseOffset() && there.crc() == newest.crc()) {
            return Result.PASSED;
        }
        Batch ours = log.batchAt(Math.min(there.lastOffset(), newest == null ? last : newest.lastOffset()));
        if (ours == null) {
            return Result.UNDECIDED;
        }
        try {
            BatchComparison common = BatchComparison.ofCommonRecords(theirs, ours);
            if (common.records() == 0) {
                return Result.UNDECIDED;
            }
            boolean hasOtherProducer = there.isIdempotent()
                    && ours.header().isIdempotent()
                    && there.producerId() != ours.header().producerId();
            return hasOtherProducer || !common.differences().isEmpty() ? Result.DIFFERENT : Result.PASSED;
        } catch (InvalidBatchException e) {
            // An earlier release may have copied a batch that cannot be decoded, and the source may have compacted it.
            return there.crc() == ours.header().crc() ? Result.PASSED : Result.UNDECIDED;
        }
    }
}
