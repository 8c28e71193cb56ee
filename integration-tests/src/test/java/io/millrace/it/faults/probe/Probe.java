package io.millrace.it.faults.probe;

import com.google.common.primitives.Longs;
import java.io.IOException;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** A client of one partition, with default settings. Each record has the time of its round trip. Used by one thread. */
interface Probe extends AutoCloseable {
    /** Writes a record with this time, and reads one that is at least as new. It may return early when the check ends. */
    void roundTrip(long startNanos, BooleanSupplier running) throws Exception;

    @Override
    void close() throws IOException;

    static byte[] value(long startNanos) {
        return Longs.toByteArray(startNanos);
    }

    static boolean isSince(byte @Nullable [] value, long startNanos) {
        return value != null && Longs.fromByteArray(value) - startNanos >= 0;
    }
}
