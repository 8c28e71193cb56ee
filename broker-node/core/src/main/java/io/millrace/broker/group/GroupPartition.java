package io.millrace.broker.group;

import io.millrace.broker.group.state.GroupView.SeatView;
import io.millrace.broker.metadata.routing.PositionStanding;
import org.jspecify.annotations.Nullable;

/**
 * A partition of a group, with the state of its leader and that of the group's coordinator.
 *
 * @param standing the position, from the partition's leader
 * @param seat the assignment, from the group's coordinator; null: the group has no members
 * @param paused whether the partition is paused, as committed
 */
public record GroupPartition(
        String topic, PositionStanding standing, @Nullable SeatView seat, boolean paused) {
    /** Whether nobody has chosen the group's offset on the partition yet. */
    public boolean hasNoCommit() {
        return standing.fault() == null
                && standing.changedAtMicros() == 0
                && !standing.commit().isCommitted();
    }
}
