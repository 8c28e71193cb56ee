package io.millrace.broker.queue.source;

import io.millrace.record.LogRecord;
import io.millrace.replication.state.queue.OffsetRuns;
import io.millrace.replication.state.queue.QueueChange.Range;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The result of reading the next part of a partition.
 *
 * @param from the offset at which the read began
 * @param next the offset at which to continue; {@code from}: nothing is stored there yet
 * @param isLast the log ended at {@code next} when it was read
 * @param records in offset order
 * @param terms the conditions of each record
 * @param holes offsets of [from, next) without a record
 * @param unreadable offsets whose bytes are damaged beyond repair
 * @param settled offsets that are settled or have a row of their own
 * @param version the {@link RecordSource#version} before the read
 */
public record FoundRecords(
        long from,
        long next,
        boolean isLast,
        List<LogRecord> records,
        List<MessageTerms> terms,
        List<Range> holes,
        List<Long> unreadable,
        OffsetRuns settled,
        long version) {
    /** Receives the records of a read. */
    public interface Visitor {
        /** @param record null: it cannot be read */
        void visit(long offset, MessageTerms terms, @Nullable LogRecord record);
    }

    /** Visits the records that are not settled and have no row, in offset order. */
    public void forEachUnsettled(Visitor visitor) {
        int readable = 0;
        int damaged = 0;
        while (readable < records.size() || damaged < unreadable.size()) {
            boolean isReadable = damaged == unreadable.size()
                    || (readable < records.size() && records.get(readable).offset() < unreadable.get(damaged));
            if (isReadable) {
                LogRecord record = records.get(readable);
                visit(visitor, record.offset(), terms.get(readable++), record);
            } else {
                visit(visitor, unreadable.get(damaged++), MessageTerms.NONE, null);
            }
        }
    }

    private void visit(Visitor visitor, long offset, MessageTerms its, @Nullable LogRecord record) {
        if (!settled.contains(offset)) {
            visitor.visit(offset, its, record);
        }
    }
}
