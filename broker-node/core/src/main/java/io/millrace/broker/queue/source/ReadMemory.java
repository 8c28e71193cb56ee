package io.millrace.broker.queue.source;

import io.millrace.broker.admission.Grant;
import io.millrace.broker.metadata.routing.Partitions.Place;

/** Counts what one read allocates, and enlarges its grant before. Used by the reading thread. */
public final class ReadMemory {
    /** A grant grows by at least this, if the lane allows it. */
    private static final long STEP_BYTES = 128 << 10;

    private final Grant grant;
    private final boolean usesStorage;
    private long granted;
    private long used;

    /** Ends a read that has to wait for a larger grant. {@link RecordLoader} then repeats the read. */
    static final class ShortageException extends RuntimeException {
        private static final long serialVersionUID = 1;

        final long neededBytes;

        private ShortageException(long neededBytes) {
            super(null, null, false, false);
            this.neededBytes = neededBytes;
        }
    }

    /** Ends a read that {@link RecordLoader} must repeat on a storage thread. */
    static final class NotInMemoryException extends RuntimeException {
        private static final long serialVersionUID = 1;

        private NotInMemoryException() {
            super(null, null, false, false);
        }
    }

    ReadMemory(Grant grant, boolean usesStorage) {
        this.grant = grant;
        this.usesStorage = usesStorage;
        this.granted = grant.bytes();
    }

    /** Throws {@link NotInMemoryException} if this thread may not read the batches at an offset. */
    void checkReadable(Place place, long offset) {
        if (!usesStorage && place.shard().needsStorage(place.id(), offset)) {
            throw new NotInMemoryException();
        }
    }

    /** Adds bytes that the read can do without. False: they are not available now. */
    boolean tryAdd(long bytes) {
        long total = used + bytes;
        if (total > granted && !resize(total + STEP_BYTES) && !resize(total)) {
            return false;
        }
        used = total;
        return true;
    }

    private boolean resize(long total) {
        boolean isResized = grant.tryResize(total);
        if (isResized) {
            granted = total;
        }
        return isResized;
    }

    /** Adds bytes without which the read makes no progress. Throws {@link ShortageException}. */
    void add(long bytes) {
        if (!tryAdd(bytes)) {
            throw new ShortageException(used + bytes);
        }
    }

    void remove(long bytes) {
        used -= bytes;
    }

    long used() {
        return used;
    }
}
