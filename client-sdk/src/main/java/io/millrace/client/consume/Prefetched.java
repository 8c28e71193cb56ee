package io.millrace.client.consume;

import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/**
 * Fetched chunks that are not delivered yet, in order of arrival. The limit in bytes includes the maximum size of
 * pending responses. Owned by its {@link FetchSession}, and guarded by that session's lock.
 */
final class Prefetched {
    private final long mostBytes;
    private final ArrayDeque<FetchedChunk> chunks = new ArrayDeque<>();
    private long heldBytes;

    Prefetched(long mostBytes) {
        this.mostBytes = mostBytes;
    }

    boolean hasRoom(int bytes) {
        return heldBytes <= 0 || heldBytes + bytes <= mostBytes;
    }

    /** Reserves space for a response; returns false if the limit is reached. One response is always allowed. */
    boolean reserve(int bytes) {
        if (!hasRoom(bytes)) {
            return false;
        }
        heldBytes += bytes;
        return true;
    }

    /** Releases the space of a response that has arrived or is lost. */
    void release(int bytes) {
        heldBytes -= bytes;
    }

    void add(FetchedChunk chunk) {
        heldBytes += chunk.bytes();
        chunks.addLast(chunk);
    }

    /** Removes and returns the next chunk; its bytes count until it is {@link #drop}ped. */
    @Nullable
    FetchedChunk next() {
        return chunks.pollFirst();
    }

    /** Called when the chunk is not in use any more. */
    void drop(FetchedChunk chunk) {
        heldBytes -= chunk.bytes();
        chunk.drop();
    }

    /** Discards chunks that were fetched for an earlier position. */
    void dropStale() {
        chunks.removeIf(chunk -> {
            boolean isStale = chunk.isStale();
            if (isStale) {
                drop(chunk);
            }
            return isStale;
        });
    }

    void clear() {
        chunks.clear();
    }
}
