package io.millrace.client.lanes;

import java.util.concurrent.TimeUnit;

/**
 * Decides whether the handler is so fast that scheduling its records one by one would cost about as much as handling
 * them. It counts as slow until some hundred records have shown otherwise. Not thread safe.
 */
final class HandlerSpeed {
    private static final long FAST_NANOS_PER_RECORD = TimeUnit.MICROSECONDS.toNanos(3);

    /** A fast handler stays so through a pause of this length, such as a garbage collection. */
    private static final long MAX_CREDIT_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    private static final long MIN_CREDIT_NANOS = -TimeUnit.MILLISECONDS.toNanos(1);

    private long creditNanos = MIN_CREDIT_NANOS;

    /** @param nanos 0: not measured, or by a test's clock that stands still */
    void measured(int records, long nanos) {
        if (nanos > 0) {
            long credit = creditNanos + records * FAST_NANOS_PER_RECORD - nanos;
            creditNanos = Math.max(MIN_CREDIT_NANOS, Math.min(MAX_CREDIT_NANOS, credit));
        }
    }

    boolean isFast() {
        return creditNanos > 0;
    }
}
