package io.millrace.broker.queue.worker;

import io.millrace.broker.access.Caller;
import io.millrace.broker.admission.Admission;
import io.millrace.broker.admission.Grant;
import io.millrace.broker.admission.Lane;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.Set;

/**
 * The memory of the {@link RecentDeliveries} of all queues: at most a quarter of {@link Lane#QUEUE_READ}, so that reads
 * always have room. When it is used up, the cache that has grown least recently is cleared. Used by one thread.
 */
public final class CacheMemory {
    /** The size of a grant. A large one would keep the largest reads from being admitted. */
    private static final int GRANT_BYTES = 64 << 10;

    private final Admission admission;
    private final long maxBytes;
    private final Deque<Grant> grants = new ArrayDeque<>();
    private final Set<RecentDeliveries> caches = new LinkedHashSet<>();
    private long used;

    public CacheMemory(Admission admission) {
        this.admission = admission;
        this.maxBytes = admission.limitBytes(Lane.QUEUE_READ) / 4;
    }

    long maxBytes() {
        return maxBytes;
    }

    /** Takes bytes for a cache. False: they are not available, and none are taken. */
    boolean take(RecentDeliveries cache, long bytes) {
        if (used + bytes > granted() && !grow(cache, bytes)) {
            giveBack(0);
            return false;
        }
        used += bytes;
        caches.add(cache);
        return true;
    }

    private boolean grow(RecentDeliveries cache, long bytes) {
        caches.remove(cache);
        while (used + bytes > maxBytes && !caches.isEmpty()) {
            caches.iterator().next().clear();
        }
        caches.add(cache);
        while (used + bytes > granted()) {
            Grant grant =
                    used + bytes > maxBytes ? null : admission.tryAdmit(Caller.BROKER, Lane.QUEUE_READ, GRANT_BYTES);
            if (grant == null) {
                return false;
            }
            grants.add(grant);
        }
        return true;
    }

    private long granted() {
        return (long) grants.size() * GRANT_BYTES;
    }

    void giveBack(long bytes) {
        used -= bytes;
        while (granted() - used >= GRANT_BYTES) {
            grants.remove().close();
        }
    }

    /** Notes that a cache is empty. */
    void cleared(RecentDeliveries cache) {
        caches.remove(cache);
    }
}
