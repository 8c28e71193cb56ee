package io.millrace.client;

import java.time.Instant;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * A group's committed offset for a partition.
 *
 * @param position the next offset to read, or -1 if the group has none
 * @param leaderEpoch the leader epoch of the record before the position, or -1 if unknown
 * @param committedAt the time of the commit, or null if there was none
 * @param logEnd the end of the partition for this group, without open transactions and unread trailing markers
 */
public record GroupPosition(
        TopicPartition topicPartition,
        long position,
        long ownerEpoch,
        Origin origin,
        int leaderEpoch,
        String metadata,
        @Nullable Instant committedAt,
        long logStart,
        long logEnd) {

    /** How the offset was set. */
    public enum Origin {
        NONE,
        INITIAL,
        COMMITTED,
        RESET,
        MIRRORED
    }

    /** Returns the lag in offsets, which is never negative, or empty if there is no committed offset. */
    public OptionalLong lag() {
        return position < 0
                ? OptionalLong.empty()
                : OptionalLong.of(Math.max(0, logEnd - Math.max(position, logStart)));
    }
}
