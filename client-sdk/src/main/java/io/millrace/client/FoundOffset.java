package io.millrace.client;

/**
 * The result of an offset lookup.
 *
 * @param offset the offset; for a timestamp lookup, the log end if no record is at or after that time
 * @param timestampMillis the record's timestamp, or -1 if no time was requested or no record was found
 * @param logStart the first readable offset
 * @param logEnd the last readable offset plus one
 */
public record FoundOffset(long offset, long timestampMillis, long logStart, long logEnd) {}
