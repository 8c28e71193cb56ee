package io.millrace.broker.metadata.replica;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.millrace.broker.access.Caller;

/**
 * Assigns producer ids, each of them only once for ever. It takes blocks of ids from the metadata shard. The unused ids
 * of a block are lost when the broker stops. Thread safe; blocks while it takes a new block.
 */
public final class ProducerIds {
    private static final int BLOCK = 1_000;

    private final MetadataShard metadata;
    private final Object lock = new Object();

    @GuardedBy("lock")
    private long next;

    @GuardedBy("lock")
    private long end;

    public ProducerIds(MetadataShard metadata) {
        this.metadata = metadata;
    }

    /** Returns a new id. Faults as {@link MetadataShard}. */
    public long next(Caller caller) {
        synchronized (lock) {
            if (next == end || next < metadata.image().producerIdFloor()) {
                next = metadata.takeProducerIds(BLOCK);
                end = next + BLOCK;
            }
            return next++;
        }
    }
}
