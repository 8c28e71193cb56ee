package io.millrace.broker.queue.source;

import java.util.concurrent.TimeUnit;

/** Detects that no record was delivered for 5 s although a worker could have taken one. Used by one thread. */
public final class Watchdog {
    static final long LIMIT_NANOS = TimeUnit.SECONDS.toNanos(5);

    private boolean isWaiting;
    private long sinceNanos;
    private long servedThen;

    /**
     * @param couldServe there are records to deliver, and a worker with credit
     * @param served rises with each delivery
     * @return true once for each 5 s
     */
    public boolean isStalled(boolean couldServe, long served, long nowNanos) {
        boolean goesOn = isWaiting && couldServe && served == servedThen;
        boolean isOver = goesOn && nowNanos - sinceNanos >= LIMIT_NANOS;
        if (!goesOn || isOver) {
            isWaiting = couldServe;
            sinceNanos = nowNanos;
            servedThen = served;
        }
        return isOver;
    }
}
