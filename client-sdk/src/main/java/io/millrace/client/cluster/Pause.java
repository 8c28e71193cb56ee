package io.millrace.client.cluster;

import io.millrace.time.Backoff;
import java.util.random.RandomGenerator;

/** A pause after a failure, which increases with each consecutive failure. Not thread safe. */
public final class Pause {
    private boolean lasts;
    private long untilNanos;
    private int failures;

    public void begin(Backoff backoff, RandomGenerator random, long nowNanos) {
        lasts = true;
        untilNanos = nowNanos + backoff.nanos(++failures, random);
    }

    /** Called after a success: the next pause is short again. A current pause does not end early. */
    public void succeeded() {
        failures = 0;
    }

    public boolean lasts(long nowNanos) {
        lasts = lasts && nowNanos - untilNanos < 0;
        return lasts;
    }

    /** Returns the end of the pause; only valid while it lasts. */
    public long untilNanos() {
        return untilNanos;
    }
}
