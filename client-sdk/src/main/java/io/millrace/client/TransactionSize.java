package io.millrace.client;

/**
 * How many input records a transaction takes. A failed transaction is retried with fewer, so that a backlog fits into
 * the timeout, and the records before a bad one are committed. It uses no clock; for one thread at a time.
 */
final class TransactionSize {
    private final long targetNanos;
    private int maxRecords = Integer.MAX_VALUE;

    TransactionSize(long timeoutNanos) {
        this.targetNanos = Math.max(1, timeoutNanos / 4);
    }

    int maxRecords() {
        return maxRecords;
    }

    void ended(int records, long tookNanos, boolean isCommitted) {
        if (!isCommitted && records > 0) {
            maxRecords = Math.max(1, Math.min(records / 2, inTime(records, tookNanos)));
        } else if (records >= maxRecords) {
            maxRecords = (int) Math.max(maxRecords, Math.min(2L * records, inTime(records, tookNanos)));
        }
    }

    /** Returns how many records take a quarter of the timeout at this rate. */
    private int inTime(int records, long tookNanos) {
        return (int) ((double) records * targetNanos / Math.max(1, tookNanos));
    }
}
