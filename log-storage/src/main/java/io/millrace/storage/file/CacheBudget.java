package io.millrace.storage.file;

/**
 * Decides when a repeated read may fill the page cache. That costs up to twice as much as a direct read, because the
 * kernel has to find new memory. So it is paid from a budget, to which each direct read adds a little, and each read from
 * the cache twice as much. A replay is then hardly slower than the one before it, and several readers of one range
 * soon share the cache. On a slow disk the budget does not apply, since the wait for the disk hides that cost. Thread safe.
 */
final class CacheBudget {
    /** The cache is filled in runs of this size, so that the kernel's read-ahead is not wasted. */
    private static final long RUN_BYTES = 16 << 20;

    private static final long MAX_BYTES = 4 * RUN_BYTES;
    private static final int DIRECT_BYTES_PER_FILLED_BYTE = 8;
    private static final int CACHED_BYTES_PER_FILLED_BYTE = 4;

    /** This is 250 MB/s. */
    private static final long SLOW_NANOS_PER_BYTE = 4;

    /** Single reads are also slow if they wait for a CPU or for each other, so the disk is slow only after a series. */
    private static final int SLOW_READS = 64;

    private long bytes;
    private boolean isFilling;
    private int slowReads;

    synchronized void onDirectRead(int length, long nanos) {
        slowReads = nanos > length * SLOW_NANOS_PER_BYTE ? Math.min(SLOW_READS, slowReads + 1) : 0;
        add(length / DIRECT_BYTES_PER_FILLED_BYTE);
    }

    synchronized void onCachedRead(int length) {
        add(length / CACHED_BYTES_PER_FILLED_BYTE);
    }

    /** Returns whether a read may fill the cache, and charges it if so. */
    synchronized boolean tryFill(int length) {
        if (!isFilling) {
            return slowReads == SLOW_READS;
        }
        bytes -= length;
        isFilling = bytes > 0;
        return true;
    }

    private void add(int earned) {
        bytes = Math.min(MAX_BYTES, bytes + earned);
        isFilling |= bytes >= RUN_BYTES;
    }
}
