package io.millrace.amqp.state;

import io.millrace.broker.admission.Admission;
import io.millrace.broker.admission.HeapPressure;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Limits one kind of state that clients keep for as long as they like, such as channels, at all connections together.
 * Such memory is refused and never awaited, since nothing guarantees its release. Each connection has a small allowance
 * that others cannot take away. Thread safe.
 */
public final class Quota {
    private static final int ALLOWANCE_BYTES = Admission.SMALL_BYTES;

    /** One connection has room until it holds this many times what is left for all. */
    private static final int MAX_SHARE = 4;

    private final AtomicLong usedBytes = new AtomicLong();
    private final long maxBytes;
    private final HeapPressure pressure;

    public Quota(long maxBytes, HeapPressure pressure) {
        this.maxBytes = maxBytes;
        this.pressure = pressure;
    }

    public long limitBytes() {
        return pressure.limit(maxBytes, usedBytes.get());
    }

    public long usedBytes() {
        return usedBytes.get();
    }

    public Share newShare() {
        return new Share();
    }

    /** The part of one connection. Used on its event loop. */
    public final class Share {
        private long bytes;

        /** Adds memory if it fits. An item of any size fits into an unused quota. */
        public boolean tryAdd(long more) {
            long total = usedBytes.addAndGet(more);
            if (total > limitBytes() && total > more && bytes + more > ALLOWANCE_BYTES) {
                usedBytes.addAndGet(-more);
                return false;
            }
            bytes += more;
            return true;
        }

        /** Adds memory that exists already, or removes memory. The owner stops adding when it has no room. */
        public void change(long more) {
            bytes += more;
            usedBytes.addAndGet(more);
        }

        public boolean hasRoom() {
            return bytes < ALLOWANCE_BYTES || bytes < MAX_SHARE * (limitBytes() - usedBytes.get());
        }

        public long bytes() {
            return bytes;
        }
    }
}
