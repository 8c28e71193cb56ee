package io.millrace.kafka.api.call;

import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a connection gets short fetch responses. They cost both sides less CPU time. But a consumer has only one
 * fetch in flight, so each of them also costs a round trip. The connection therefore gets the size with which its client
 * has returned sooner for each byte, and now and then the other size, as a test. Thread safe.
 */
public final class FetchPace {
    /** A client that takes longer for a response is far away or slow, so a test would only delay it. */
    private static final long MAX_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    /** A smaller response has reached the end of the log, and says nothing about the rate of a replay. */
    private static final int MIN_MEASURED_BYTES = 512 << 10;

    private static final long BYTES_PER_TEST = 64 << 20;

    /** Pauses of the client and the scheduler only add time, so an estimate falls at once, and rises slowly. */
    private static final double MAX_RISE = 1.05;

    /**
     * Short responses are used unless they seem slower by this factor. A single one finds the caches of the CPUs cold, and
     * is slower than those that would follow it.
     */
    private static final double SHORT_ALLOWANCE = 1.3;

    private record Response(long nanos, long bytes) {}

    private double shortNanosPerByte = Double.POSITIVE_INFINITY;
    private double fullNanosPerByte = Double.POSITIVE_INFINITY;
    private long bytesSinceTest = BYTES_PER_TEST;
    private boolean isShort;
    private @Nullable Response previous;

    /** Returns whether the response should be short. */
    public synchronized boolean onRequest(long nowNanos) {
        Response received = previous;
        previous = null;
        if (received == null || received.bytes() < MIN_MEASURED_BYTES) {
            isShort = false;
            return false;
        }
        long pauseNanos = nowNanos - received.nanos();
        measure((double) pauseNanos / received.bytes());
        bytesSinceTest += received.bytes();
        if (pauseNanos >= MAX_PAUSE_NANOS) {
            isShort = false;
            return false;
        }
        boolean isTest = bytesSinceTest >= BYTES_PER_TEST;
        bytesSinceTest = isTest ? 0 : bytesSinceTest;
        isShort = (shortNanosPerByte < SHORT_ALLOWANCE * fullNanosPerByte) != isTest;
        return isShort;
    }

    private void measure(double nanosPerByte) {
        if (isShort) {
            shortNanosPerByte = Math.min(nanosPerByte, MAX_RISE * shortNanosPerByte);
        } else {
            fullNanosPerByte = Math.min(nanosPerByte, MAX_RISE * fullNanosPerByte);
        }
    }

    public synchronized void onResponse(long nowNanos, long bytes) {
        previous = new Response(nowNanos, bytes);
    }
}
