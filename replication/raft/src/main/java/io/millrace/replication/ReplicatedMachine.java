package io.millrace.replication;

import io.millrace.storage.AppliedMark;
import io.millrace.storage.Extent;
import io.millrace.storage.LogPosition;
import org.jspecify.annotations.Nullable;

/**
 * The state machine that a {@link ReplicatedLog} drives. {@link #apply} is called by one thread, in log order, once per
 * entry above {@link #applied}.
 *
 * @param <R> the result of applying an entry
 */
public interface ReplicatedMachine<R> {

    /**
     * Returns whether an entry may enter the log; false refuses it. Called only on the leader, in log order. The log has
     * checked that the entry is the next one of its {@link EntrySequence}. Must not block.
     */
    default boolean admits(long term, long seq) {
        return true;
    }

    /**
     * Applies an entry, synchronously and deterministically. An exception means a bug or a damaged replica, and
     * quarantines the shard.
     *
     * @param payload location of the payload in this replica's shard log; null: the entry has none
     * @param logEnd end of the last frame that is applied after this entry
     */
    R apply(long term, long raftIndex, byte[] body, @Nullable Extent payload, LogPosition logEnd);

    /** Advances the applied index past an entry of Raft itself (configuration, metadata), which is not applied. */
    void passed(long term, long raftIndex);

    AppliedMark applied();

    /**
     * Returns the location of an applied entry's payload, for a replica that lacks it. Null: the entry has none, or it
     * is not kept any more. Any thread.
     */
    @Nullable
    Extent payload(long term, long raftIndex);

    /** Returns whether entries of this machine can have payloads. */
    default boolean hasPayloads() {
        return true;
    }

    /** The stored payload of an entry could not be served intact to another replica. Any thread; must not block. */
    default void onDamagedPayload(long raftIndex) {}

    /**
     * Returns whether callers wait until followers have applied an entry. The leader then sends each commit index at once,
     * which costs one more request for each entry.
     */
    default boolean isAwaitedOnFollowers() {
        return false;
    }

    /** The leadership changed, or this replica became a ready leader. Called in order; must not block. */
    void onLeadership(Leadership leadership);
}
