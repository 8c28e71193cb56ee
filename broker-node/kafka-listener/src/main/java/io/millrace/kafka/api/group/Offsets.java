package io.millrace.kafka.api.group;

import io.millrace.broker.metadata.routing.PositionStanding;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.Position;
import io.millrace.replication.state.ShardCommand.StoredPosition;

/**
 * Converts Kafka's committed offsets to and from positions. Pure.
 *
 * <p>kafkajs commits -2 to reset a group to the earliest offset, and reads it back. A position is never negative, so
 * this is stored as position 0 with leader epoch -2. Any other negative offset deletes the position.
 *
 * <p>Other tools reset a group by committing the log start, which expires within a minute if the topic has reached its
 * retention. Such a commit is marked in its leader epoch, and reads back as the log start of that later time.
 */
final class Offsets {
    private static final int EARLIEST = Position.EARLIEST_EPOCH;
    private static final int NO_EPOCH = -1;

    private Offsets() {}

    static StoredPosition position(PartitionId partition, long offset, int leaderEpoch, String metadata) {
        return offset == EARLIEST
                ? new StoredPosition(partition, 0, EARLIEST, metadata)
                : new StoredPosition(partition, offset, Math.max(NO_EPOCH, leaderEpoch), metadata);
    }

    /** Marks a commit as a reset to the log start. */
    static StoredPosition asReset(StoredPosition commit) {
        long marked = (long) Position.RESET_EPOCH + NO_EPOCH - commit.leaderEpoch();
        return commit.leaderEpoch() == EARLIEST || marked < Integer.MIN_VALUE
                ? commit
                : new StoredPosition(commit.partition(), commit.position(), (int) marked, commit.metadata());
    }

    /** Whether the position is a reset whose record has been deleted since. */
    static boolean isRaised(PositionStanding position) {
        return position.commit().startOfReset() > position.before();
    }

    static long offset(PositionStanding position) {
        if (isRaised(position)) {
            return position.commit().startOfReset();
        }
        return position.before() == 0 && position.commit().leaderEpoch() == EARLIEST ? EARLIEST : position.position();
    }

    static int leaderEpoch(PositionStanding position) {
        int stored = position.commit().leaderEpoch();
        if (isRaised(position) || position.position() != position.before()) {
            return NO_EPOCH;
        }
        return stored <= Position.RESET_EPOCH ? Position.RESET_EPOCH + NO_EPOCH - stored : Math.max(NO_EPOCH, stored);
    }
}
