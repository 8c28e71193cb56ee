package io.millrace.broker.group;

import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Why records of a partition are not delivered to a group.
 *
 * @param member the member that causes it; null: none
 * @param sinceMillis how long it has lasted; -1: not known
 * @param records number of records that the member is processing
 */
public record Explanation(Reason reason, @Nullable UUID member, long sinceMillis, long records, String message) {
    /** The reasons, in the order in which they are checked. */
    public enum Reason {
        UNAVAILABLE,
        OUT_OF_RANGE,
        NO_COMMIT,
        CAUGHT_UP,
        PAUSED,
        OPEN_TRANSACTION,
        NO_MEMBERS,
        NOT_SUBSCRIBED,
        BEING_ASSIGNED,
        OWNER_AWAY,
        BEING_RELEASED,
        AWAITS_PARENT,
        NOT_CLAIMED,
        IN_HAND,
        OWNER_IDLE,
        DELIVERING
    }
}
