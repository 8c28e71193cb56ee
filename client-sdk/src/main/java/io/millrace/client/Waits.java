package io.millrace.client;

import java.time.Duration;
import java.util.concurrent.TimeUnit;

/** Adapts the timeouts and interrupts of the application's threads. */
final class Waits {
    /** About 73 years. Deadlines can be computed with it without an overflow. */
    private static final long MAX_NANOS = Long.MAX_VALUE / 4;

    private Waits() {}

    /** Converts any timeout. A negative one means no wait. */
    static long nanos(Duration timeout) {
        return Math.max(0, Math.min(MAX_NANOS, TimeUnit.NANOSECONDS.convert(timeout)));
    }

    /**
     * Runs a close as if the thread were not interrupted, and then restores its status. An application often closes
     * because of an interrupt, and its last records and offsets must still be stored. Another interrupt ends the waits.
     */
    static void despiteInterrupt(Runnable close) {
        boolean wasInterrupted = Thread.interrupted();
        try {
            close.run();
        } finally {
            if (wasInterrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }
}
