package io.millrace.broker.reassign;

import java.util.concurrent.TimeUnit;

/**
 * Keeps a copy from delaying clients. Their writes wait behind an import in the target's log, so imports are small, and
 * a pause follows each. A copy that would not catch up with its partitions in this way goes at full speed. Pure.
 */
final class CopyPace {
    static final int SMALL_BYTES = 256 << 10;
    static final int LARGE_BYTES = 2 << 20;

    /** The pause as a multiple of the import's duration, which grows with the load of the brokers. */
    private static final int PAUSE_FACTOR = 2;

    private static final long MAX_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /** Twice the appended bytes less the copied ones. While it is low, each pass has half the bytes of the last. */
    private long deficit;

    /**
     * Notes an import, and returns how long to pause after it.
     *
     * @param appendedBytes that clients have written to the partitions since the previous call
     */
    long imported(long recordBytes, long tookNanos, long appendedBytes) {
        deficit = Math.max(0, deficit + 2 * appendedBytes - recordBytes);
        return isBehind() || recordBytes < SMALL_BYTES / 4 ? 0 : Math.min(MAX_PAUSE_NANOS, PAUSE_FACTOR * tookNanos);
    }

    int importBytes() {
        return isBehind() ? LARGE_BYTES : SMALL_BYTES;
    }

    private boolean isBehind() {
        return deficit > LARGE_BYTES;
    }
}
