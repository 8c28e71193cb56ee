package io.millrace.broker.queue.source;

import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;

/**
 * Estimates the current time of a shard while this broker leads it, from the times of applied entries. Each entry gives
 * a lower bound of how far shard time is ahead of the monotonic clock. The older the entry, the lower is the bound. The
 * difference never falls, so the highest bound is used. Used by one thread.
 */
public final class ShardTime {
    private static final long UNKNOWN = Long.MIN_VALUE / 2;

    private final LongSupplier nanos;
    private long aheadMicros = UNKNOWN;
    private LongConsumer onSkip = skippedNanos -> {};

    public ShardTime(LongSupplier nanos) {
        this.nanos = nanos;
    }

    /** @param listener told by how many nanoseconds all earlier results of {@link #nanosAt} turn out to be late */
    public void onSkip(LongConsumer listener) {
        onSkip = listener;
    }

    /** Notes a time that the shard has reached, such as that of an entry that was just applied. */
    public void heard(long micros) {
        long before = aheadMicros;
        aheadMicros = Math.max(before, micros - TimeUnit.NANOSECONDS.toMicros(nanos.getAsLong()));
        if (before != UNKNOWN && aheadMicros > before) {
            onSkip.accept(TimeUnit.MICROSECONDS.toNanos(aheadMicros - before));
        }
    }

    /**
     * Returns when shard time reaches a value: perhaps a little late, never early. Returns the current time if it was
     * reached before.
     */
    public long nanosAt(long micros) {
        return Math.max(nanos.getAsLong(), TimeUnit.MICROSECONDS.toNanos(micros - aheadMicros));
    }

    /** Returns the current shard time: perhaps a little less, never more. */
    public long micros() {
        return aheadMicros + TimeUnit.NANOSECONDS.toMicros(nanos.getAsLong());
    }

    public boolean isPast(long micros) {
        return nanosAt(micros) - nanos.getAsLong() <= 0;
    }
}
