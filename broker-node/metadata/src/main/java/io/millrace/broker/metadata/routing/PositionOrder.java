package io.millrace.broker.metadata.routing;

import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.Subscription.Start;

/**
 * An order to change or query a group's position on a partition. Idempotent.
 *
 * @param value timestamp in milliseconds, or offset; else 0
 */
public record PositionOrder(PartitionId partition, Start start, long value, Kind kind) {
    public enum Kind {
        /** Sets a position where the group has none. */
        OPEN,
        /** Sets the position again, and removes the partition's owner. */
        RESET,
        /** Returns the result that a reset would have. */
        PLAN_RESET
    }
}
