package io.millrace.broker.group;

import com.google.common.collect.MapMaker;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.millrace.broker.admission.Admission;
import io.millrace.broker.admission.HeapPressure;
import io.millrace.error.ErrorCode;
import io.millrace.error.FaultException;
import io.millrace.protocol.Faults;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Limits the heap that the members of all groups occupy at this broker. Members outlive their requests and connections,
 * so a client that would exceed the limit is refused and does not wait. The last quarter is a reserve of which each
 * connection gets only a little. So a client that fills the rest does not lock out ordinary members. While
 * clients are refused, sessions last a minute at most, so members that have gone release their memory. Thread safe.
 */
public final class GroupMemory {
    private static final Logger LOG = LoggerFactory.getLogger(GroupMemory.class);

    private static final long RESERVE_BYTES_PER_CONNECTION = 16 << 10;
    private static final long WARN_NANOS = TimeUnit.MINUTES.toNanos(1);

    /** The longest session while memory is short, and how long it counts as short after a refusal. */
    private static final long SHORT_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final long budgetBytes;
    private final HeapPressure pressure;
    private final LongSupplier nanos;
    private final Object lock = new Object();

    /** The bytes that each connection has taken from the reserve since the reserve was last unused. */
    @GuardedBy("lock")
    private final Map<Object, Long> reserved = new MapMaker().weakKeys().makeMap();

    @GuardedBy("lock")
    private long usedBytes;

    @GuardedBy("lock")
    private long waitingBytes;

    @GuardedBy("lock")
    private long warnedAt;

    @GuardedBy("lock")
    private long refusedAt;

    /** The memory of one group. Owned by the thread of that group. */
    public final class Account {
        private long bytes;

        private Account() {}

        /** Sets the size of the group. It may exceed the limit: groups of a failed broker are always taken over. */
        public void settle(long actualBytes) {
            synchronized (lock) {
                usedBytes += actualBytes - bytes;
                if (usedBytes < maxBytes() / 2 && !reserved.isEmpty()) {
                    reserved.clear();
                }
            }
            bytes = actualBytes;
        }

        /** Returns how long a member may be silent, whatever its session timeout; {@link Long#MAX_VALUE}: no limit. */
        public long maxSessionNanos() {
            synchronized (lock) {
                boolean isShort = usedBytes > maxBytes() / 2 && nanos.getAsLong() - refusedAt < SHORT_NANOS;
                return isShort ? SHORT_NANOS : Long.MAX_VALUE;
            }
        }
    }

    public GroupMemory(long budgetBytes, HeapPressure pressure, LongSupplier nanos) {
        this.budgetBytes = budgetBytes;
        this.pressure = pressure;
        this.nanos = nanos;
        this.warnedAt = nanos.getAsLong() - WARN_NANOS;
        this.refusedAt = nanos.getAsLong() - SHORT_NANOS;
    }

    @GuardedBy("lock")
    private long maxBytes() {
        return pressure.limit(budgetBytes, usedBytes);
    }

    public Account open() {
        return new Account();
    }

    /**
     * Counts the bytes of a large request that waits for its group, or of a large response that waits for memory.
     * Together they may have half as many bytes as the members.
     *
     * @param ended completes when the wait ends
     * @throws FaultException OVERLOADED
     */
    public void holdUntil(CompletableFuture<?> ended, long bytes) {
        if (bytes <= Admission.SMALL_BYTES) {
            return;
        }
        synchronized (lock) {
            if (waitingBytes > 0 && waitingBytes + bytes > maxBytes() / 2) {
                throw Faults.failed(ErrorCode.OVERLOADED, "", "Too many large group requests are pending. Try again.");
            }
            waitingBytes += bytes;
        }
        var _ = ended.whenComplete((value, failure) -> {
            synchronized (lock) {
                waitingBytes -= bytes;
            }
        });
    }

    /**
     * Checks that a group may grow.
     *
     * @param connection identifies the client's connection
     * @throws FaultException OVERLOADED
     */
    public void admit(Object connection, long growthBytes, String resource) {
        synchronized (lock) {
            long maxBytes = maxBytes();
            if (growthBytes <= 0 || usedBytes + growthBytes <= maxBytes - maxBytes / 4) {
                return;
            }
            long taken = reserved.getOrDefault(connection, 0L) + growthBytes;
            if (usedBytes + growthBytes <= maxBytes && taken <= RESERVE_BYTES_PER_CONNECTION) {
                reserved.put(connection, taken);
                return;
            }
            refusedAt = nanos.getAsLong();
            String message = "Group members use " + usedBytes + " of " + maxBytes + " bytes of memory on this broker,"
                    + " and the request needs " + growthBytes
                    + " more. Stop unused members, or increase "
                    + (pressure.isHigh() ? "the heap, which is nearly full." : "limits.bytes-in-flight.");
            if (nanos.getAsLong() - warnedAt >= WARN_NANOS) {
                warnedAt = nanos.getAsLong();
                LOG.warn("Rejected a request for {}: {}", resource, message);
            }
            throw Faults.failed(ErrorCode.OVERLOADED, resource, message);
        }
    }
}
