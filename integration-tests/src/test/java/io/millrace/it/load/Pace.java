package io.millrace.it.load;

import com.google.common.util.concurrent.RateLimiter;
import java.util.function.BooleanSupplier;

/**
 * Limits a load that runs beside the subject of a test. Without a limit it would take all spare CPU time, and slow down
 * the step that the test waits for.
 */
public final class Pace {
    /** Requests per second. Only a test of overload or of a race needs more. */
    public static final int RATE = 30;

    private Pace() {}

    /** Returns a loop condition that first waits until the next request is due. Thread safe. */
    public static BooleanSupplier of(BooleanSupplier isRunning) {
        RateLimiter limiter = RateLimiter.create(RATE);
        return () -> {
            limiter.acquire();
            return isRunning.getAsBoolean();
        };
    }
}
