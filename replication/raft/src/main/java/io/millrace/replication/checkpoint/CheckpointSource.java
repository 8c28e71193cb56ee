package io.millrace.replication.checkpoint;

import io.millrace.storage.StorageException;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * A checkpoint of another replica, as {@link Checkpoints} serves it, over any connection. Used by one thread at a time.
 * Each call has its own deadline. The caller retries only reads that arrived damaged.
 *
 * <p>An {@link IOException} means that the other replica is unreachable or fails. {@link StorageException.Kind#GONE}
 * means that it no longer has the checkpoint, so the caller must request another one.
 */
public interface CheckpointSource {
    CheckpointManifest manifest() throws IOException;

    /**
     * Returns the CRC-32C of each chunk of a file, see {@link CheckpointFile}. The other replica may have to read the
     * file to compute them.
     */
    int[] checksums(CheckpointFile file) throws IOException;

    /** Returns how many reads may be in flight, at least 1. The source has the memory for their responses. */
    int window();

    /** Requests bytes of a file, which are all in one chunk. Does not wait for them. */
    Read request(CheckpointFile file, long offset, int length);

    /** A read in flight. It may be abandoned. */
    interface Read {
        /** Waits for the bytes, and puts them into {@code target}, which has room for the requested length. */
        void into(ByteBuffer target) throws IOException;

        /** Returns whether the response is known to have arrived. */
        default boolean hasArrived() {
            return false;
        }
    }
}
