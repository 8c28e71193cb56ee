package io.millrace.broker.rpc.fetch;

import io.millrace.management.wire.StoredMessages;
import io.millrace.v1.PartitionRange;
import io.millrace.v1.SubscribedRecord;

/**
 * One partition of a {@link MergedScan}. It reads a window of offsets, and keeps the matches until their turn comes. Matches
 * that exceed its memory are dropped, and found again in the next window. Used by one thread at a time.
 */
interface MergedPartition {
    int FIRST_WINDOW_OFFSETS = 16;

    /** Windows grow until their records have this size. */
    int WINDOW_BYTES = 2 << 20;

    /** A match, with the number of unparsed records between it and the previous match or the start of the window. */
    record Match(SubscribedRecord record, long unparsedBefore) {
        /** The approximate heap size of a record or header without its content. */
        private static final int OBJECT_BYTES = 128;

        long bytes() {
            int objects = 1 + record.getHeadersCount();
            return record.getSerializedSize()
                    + (long) OBJECT_BYTES * objects
                    + (long) StoredMessages.PROPERTY_WEIGHT * record.getAmqp().getSerializedSize();
        }
    }

    int number();

    long remainingOffsets();

    PartitionRange remaining();

    /** Returns the number of unparsed records outside the remaining range. */
    long unparsed();

    boolean hasMatch();

    /** Returns the timestamp of the next match, or the nearest that it is expected to have. */
    long nextMillis();

    SubscribedRecord takeMatch();

    /** Returns the offsets to read next. The matches of the previous window must have been taken. */
    SubscribedPartition openWindow();

    /** Notes a record of the window, whether it matches or not. */
    void scanned(long timestampMillis, int bytes);

    void add(Match match);

    /** Drops the matches whose turn is last, until the others fit into the memory, or only a minimum number is left. */
    void trim(int minMatches);

    /**
     * Returns whether the rest of the window should not be read. Windows grow in a gap of offsets, so the one that passes it
     * can contain the whole log.
     *
     * @param next the offset up to which the window was read
     */
    boolean isWindowTooLarge(long next);

    /**
     * Ends the window, also if it is too large.
     *
     * @param next the offset up to which the window was read
     * @param unparsedAfter the number of unparsed records after its last match
     */
    void closeWindow(long next, long unparsedAfter);
}
