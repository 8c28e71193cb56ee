package io.millrace.client.consume;

import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/**
 * Fetched chunks that are not delivered yet, in order of arrival. The limit in bytes includes the space reserved for
 * pending responses. Owned by its {@link FetchSession}, and guarded by that session's lock.
 */
final class Prefetched {
    private final long mostBytes;
    private final ArrayDeque<FetchedChunk> chunks = new ArrayDeque<>();
    private long chunkBytes;
    private long reservedBytes;

    Prefetched(long mostBytes) {
        this.mostBytes = mostBytes;
    }

    /** Returns whether all fetched records have been delivered. */
    boolean isDrained() {
        return chunkBytes <= 0;
    }

    boolean hasRoom(int bytes) {
        long heldBytes = chunkBytes + reservedBytes;
        return heldBytes <= 0 || heldBytes + bytes <= mostBytes;
    }

    /** Reserves space for a response; returns false if the limit is reached. One response is always allowed. */
    boolean reserve(int bytes) {
        if (!hasRoom(bytes)) {
            return false;
        }
        reservedBytes += bytes;
        return true;
    }

    /** Releases the space of a response that has arrived or is lost. */
    void release(int bytes) {
        reservedBytes -= bytes;
    }

    void add(FetchedChunk chunk) {
        chunkBytes += chunk.bytes();
        chunks.addLast(chunk);
    }

    /** Removes and returns the next chunk; its bytes count until it is {@link #drop}ped. */
    @Nullable
    FetchedChunk next() {
        return chunks.pollFirst();
    }

    /** Called when the chunk is not in use any more. */
    void drop(FetchedChunk chunk) {
        chunkBytes -= chunk.bytes();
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
