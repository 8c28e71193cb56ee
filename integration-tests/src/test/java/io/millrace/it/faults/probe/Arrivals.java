package io.millrace.it.faults.probe;

import com.google.common.primitives.Longs;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The time of the newest record that a probe's callback has received. Thread safe. */
final class Arrivals {
    private byte @Nullable [] newest;

    synchronized void add(byte @Nullable [] value) {
        if (!hasOneSince(Longs.fromByteArray(Objects.requireNonNull(value)))) {
            newest = value;
        }
    }

    synchronized boolean hasOneSince(long startNanos) {
        return Probe.isSince(newest, startNanos);
    }
}
