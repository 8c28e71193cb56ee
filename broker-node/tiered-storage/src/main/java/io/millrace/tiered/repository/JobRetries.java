package io.millrace.tiered.repository;

import io.millrace.objects.store.ObjectStoreException;
import io.millrace.time.Backoff;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Repeats the steps of one long job while the object store is unavailable, so that a timeout or a short outage does not
 * discard hours of work. The first step gets few attempts, because the store may not work at all. Used by the job's own
 * thread, which it blocks.
 */
public final class JobRetries {
    static final int FIRST_STEP_RETRIES = 3;

    /** Their pauses add up to about a minute. */
    static final int RETRIES = 9;

    private static final Backoff BACKOFF = Backoff.of(Duration.ofMillis(250), Duration.ofSeconds(16));
    private static final long TICK_NANOS = BACKOFF.firstNanos();

    private final BooleanSupplier awaitTick;
    private int retries = FIRST_STEP_RETRIES;

    /** @param awaitTick waits for a part of a pause, and returns whether the step is to be repeated */
    JobRetries(BooleanSupplier awaitTick) {
        this.awaitTick = awaitTick;
    }

    /** @param isWanted returns false, or throws, if the job is to end */
    public static JobRetries whileWanted(BooleanSupplier isWanted) {
        return new JobRetries(() -> isWanted.getAsBoolean() && sleep());
    }

    /** Returns the policy of a short job, which is repeated as a whole. */
    public static JobRetries none() {
        return new JobRetries(() -> false);
    }

    /** Runs a step that is safe to repeat. Throws its last failure. */
    public <T> T run(Supplier<T> step) {
        return run(step, step);
    }

    /** @param first returns the result of a first attempt, which may have begun earlier */
    public <T> T run(Supplier<T> first, Supplier<T> again) {
        for (int retry = 0; ; retry++) {
            try {
                T result = (retry == 0 ? first : again).get();
                retries = RETRIES;
                return result;
            } catch (ObjectStoreException e) {
                if (e.kind() != ObjectStoreException.Kind.UNAVAILABLE || retry == retries || !pause(retry)) {
                    throw e;
                }
            }
        }
    }

    private boolean pause(int retry) {
        for (long left = BACKOFF.nanos(retry + 1); left > 0; left -= TICK_NANOS) {
            if (!awaitTick.getAsBoolean()) {
                return false;
            }
        }
        return true;
    }

    private static boolean sleep() {
        try {
            TimeUnit.NANOSECONDS.sleep(TICK_NANOS);
            return true;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }
}
