package io.millrace.kafka.api.group;

import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.Formats;
import io.millrace.broker.metadata.routing.PositionStanding;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.ShardCommand.StoredPosition;

/**
 * Converts Kafka's committed offsets to and from positions. Pure.
 *
 * <p>kafkajs commits -2 to reset a group to the earliest offset, and reads it back. A position is never negative, so
 * this is stored as position 0 with leader epoch -2. Any other negative offset deletes the position.
 */
final class Offsets {
    private static final int EARLIEST = -2;
    private static final int NO_EPOCH = -1;

    private Offsets() {}

    static StoredPosition position(
            PartitionId partition, long offset, int leaderEpoch, String metadata, ClusterImage image) {
        return offset == EARLIEST && image.formats() >= Formats.THIRD
                ? new StoredPosition(partition, 0, EARLIEST, metadata)
                : new StoredPosition(partition, offset, Math.max(NO_EPOCH, leaderEpoch), metadata);
    }

    static long offset(PositionStanding position) {
        return position.position() == 0 && position.commit().leaderEpoch() == EARLIEST ? EARLIEST : position.position();
    }

    static int leaderEpoch(PositionStanding position) {
        return Math.max(NO_EPOCH, position.commit().leaderEpoch());
    }
}
