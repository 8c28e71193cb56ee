package io.millrace.broker.metadata.routing;

import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.Subscription.Start;

/**
 * An order to change or query a group's position on a partition. Idempotent.
 *
 * @param value timestamp in milliseconds, or offset; else 0
 * @param isAdded whether the partition was added while the group read the topic. A new position is then at its first
 *     offset, even if that is deleted
 */
public record PositionOrder(PartitionId partition, Start start, long value, Kind kind, boolean isAdded) {
    public PositionOrder(PartitionId partition, Start start, long value, Kind kind) {
        this(partition, start, value, kind, false);
    }

    public enum Kind {
        /** Sets a position where the group has none. */
        OPEN,
        /** Returns the standing that {@link #OPEN} would give. */
        PLAN_OPEN,
        /** Sets the position again, and removes the partition's owner. */
        RESET,
        /** Returns the result that a reset would have. */
        PLAN_RESET
    }
}
