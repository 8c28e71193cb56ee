package io.millrace.replication.state.mode;

/**
 * The write mode of a partition, as the shard's log has ordered its changes.
 *
 * @param version of the topic's mode in the metadata; 0: the topic has never been read-only or a mirror
 * @param promotionOffset the log end when the partition last ceased to be a mirror; {@link #NOT_PROMOTED}: it is a
 *     mirror, or has never been one
 * @param partitionCount the topic's number of partitions after the last split of this one; 0: it was never split
 */
public record WriteState(WriteMode mode, long version, long promotionOffset, int partitionCount) {
    public static final long NOT_PROMOTED = -1;

    /** In place of a version: the write does not come from a link. */
    public static final long LOCAL = 0;

    /** The state of an ordinary partition. It is not stored. */
    public static final WriteState INITIAL = new WriteState(WriteMode.WRITABLE, 0, NOT_PROMOTED);

    public WriteState(WriteMode mode, long version, long promotionOffset) {
        this(mode, version, promotionOffset, 0);
    }

    /** Returns the state of a new partition. */
    public static WriteState of(WriteMode mode, long version) {
        return mode == WriteMode.WRITABLE && version == 0 ? INITIAL : new WriteState(mode, version, NOT_PROMOTED);
    }

    public boolean isInitial() {
        return !hasMode() && partitionCount == 0;
    }

    /** Returns whether the partition has ever been read-only or a mirror. */
    public boolean hasMode() {
        return mode != WriteMode.WRITABLE || version != 0;
    }

    /** Returns the state without the splits that a recovery has removed from the metadata. */
    public WriteState splitIntoAtMost(int count) {
        return new WriteState(mode, version, promotionOffset, Math.min(partitionCount, count));
    }

    /** Returns the state after a split. A repeated or late split changes nothing. */
    public WriteState splitInto(int count) {
        return new WriteState(mode, version, promotionOffset, Math.max(partitionCount, count));
    }

    public boolean isMirror() {
        return mode == WriteMode.MIRROR;
    }

    /** Returns whether a link that has read this version of the mode may write. */
    public boolean acceptsLink(long linkVersion) {
        return isMirror() && version == linkVersion;
    }

    /** Returns the state after a change of mode at a log end. */
    public WriteState changedTo(WriteMode next, long nextVersion, long logEnd) {
        long promotedAt = isMirror() ? logEnd : promotionOffset;
        return new WriteState(next, nextVersion, next == WriteMode.MIRROR ? NOT_PROMOTED : promotedAt, partitionCount);
    }
}
