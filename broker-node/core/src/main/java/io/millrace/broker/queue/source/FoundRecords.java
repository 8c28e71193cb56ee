package io.millrace.broker.queue.source;

import io.millrace.record.LogRecord;
import io.millrace.replication.state.queue.QueueChange.Range;
import java.util.BitSet;
import java.util.List;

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
 * @param settled offsets that are settled or have a row of their own; bit 0 is {@code from}
 */
public record FoundRecords(
        long from,
        long next,
        boolean isLast,
        List<LogRecord> records,
        List<MessageTerms> terms,
        List<Range> holes,
        List<Long> unreadable,
        BitSet settled) {}
