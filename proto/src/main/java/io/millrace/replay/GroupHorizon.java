package io.millrace.replay;

import io.millrace.v1.Horizon;

/** The part of a {@link Horizon} that a group's position stores. */
public record GroupHorizon(long compactedTo, long erasures) {
    public static final GroupHorizon NONE = new GroupHorizon(0, 0);

    public boolean isEmpty() {
        return equals(NONE);
    }

    public Horizon wire() {
        return Horizon.newBuilder()
                .setCompactedTo(compactedTo)
                .setErasures(erasures)
                .build();
    }
}
