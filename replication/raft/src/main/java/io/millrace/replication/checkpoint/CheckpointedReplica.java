package io.millrace.replication.checkpoint;

import io.millrace.storage.StorageException;
import java.nio.file.Path;

/** The replica from which {@link Checkpoints} are made. Except for its events, called by one thread at a time. */
public interface CheckpointedReplica {
    /** Allows this replica's Raft log to discard all checkpointed entries. */
    long RETAIN_NONE = Long.MAX_VALUE;

    /**
     * Makes a checkpoint of the current applied state.
     *
     * @param directory does not exist yet, and is on the file system of the replica's files
     * @throws StorageException IO, FULL; CORRUPT if the replica itself has lost data
     */
    CheckpointManifest make(Path directory);

    /**
     * Keeps the entries above this index in the Raft log, within limits, until the next call. A replica that copies a
     * checkpoint continues from there. {@link #RETAIN_NONE}: no replica does.
     */
    void retain(long raftIndex);

    /** Called on any thread when another replica has read a part of a checkpoint. */
    default void onRead() {}

    /** Called on any thread when a file of a checkpoint cannot be read. */
    default void onUnreadable(String file) {}
}
