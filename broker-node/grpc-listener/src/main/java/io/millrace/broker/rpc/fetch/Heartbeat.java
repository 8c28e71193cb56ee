package io.millrace.broker.rpc.fetch;

import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/** Decides when a Read stream sends a response without records, which keeps the connections of proxies open. */
final class Heartbeat {
    static final long TICK_MILLIS = 1_000;

    /** With the next tick, this makes an interval of about 5 s. */
    private static final long IDLE_NANOS = TimeUnit.MILLISECONDS.toNanos(4_500);

    private final LongSupplier nanos;
    private long dueNanos;

    /** The first response is due at once. */
    Heartbeat(LongSupplier nanos) {
        this.nanos = nanos;
        this.dueNanos = nanos.getAsLong();
    }

    boolean isDue() {
        return nanos.getAsLong() - dueNanos >= 0;
    }

    void sent() {
        dueNanos = nanos.getAsLong() + IDLE_NANOS;
    }
}
