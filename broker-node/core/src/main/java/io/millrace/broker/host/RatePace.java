package io.millrace.broker.host;

import io.millrace.storage.clean.Pace;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Limits a rate to a maximum of bytes per second, without bursts after idle time. One thread takes bytes; any thread
 * may stop it.
 */
public final class RatePace implements Pace {
    private final long bytesPerSecond;
    private final LongSupplier nanos;
    private final CountDownLatch stopped = new CountDownLatch(1);
    private long freeAt; // when the next bytes may be taken

    public RatePace(long bytesPerSecond, LongSupplier nanos) {
        this.bytesPerSecond = bytesPerSecond;
        this.nanos = nanos;
        this.freeAt = nanos.getAsLong();
    }

    @Override
    public boolean take(int bytes) {
        long now = nanos.getAsLong();
        long wait = freeAt - now;
        try {
            if (stopped.await(Math.max(0, wait), TimeUnit.NANOSECONDS)) {
                return false;
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
        freeAt = Math.max(freeAt, now) + (long) (bytes * 1e9 / bytesPerSecond);
        return true;
    }

    /** Makes {@link #take} return false from now on, also for a thread that is waiting in it. */
    public void stop() {
        stopped.countDown();
    }
}
