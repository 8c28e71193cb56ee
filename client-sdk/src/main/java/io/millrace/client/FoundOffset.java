package io.millrace.client;

/**
 * The result of an offset lookup.
 *
 * @param offset the offset; for a timestamp lookup, the log end if no record is at or after that time
 * @param timestampMillis the record's timestamp, or -1 if no time was requested or no record was found
 * @param logStart the first readable offset
 * @param logEnd the last readable offset plus one
 * @param skipped how many offsets between the log start and the offset were skipped after a recovery, a restore or a failover
 */
public record FoundOffset(long offset, long timestampMillis, long logStart, long logEnd, long skipped) {
    /** Creates a result without skipped offsets. */
    public FoundOffset(long offset, long timestampMillis, long logStart, long logEnd) {
        this(offset, timestampMillis, logStart, logEnd, 0);
    }
}
