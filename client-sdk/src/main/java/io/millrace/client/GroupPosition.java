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
 * @param logEnd the offset after the last record that the group has not read, or else its position
 * @param skipped how many offsets between the position and the log end were skipped after a recovery, a restore or a failover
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
        long logEnd,
        long skipped) {

    /** How the offset was set. */
    public enum Origin {
        NONE,
        INITIAL,
        COMMITTED,
        RESET,
        MIRRORED
    }

    /** Returns the lag in offsets, without skipped ones, which is never negative, or empty if there is no committed offset. */
    public OptionalLong lag() {
        return position < 0
                ? OptionalLong.empty()
                : OptionalLong.of(Math.max(0, logEnd - Math.max(position, logStart) - skipped));
    }
}
