package io.millrace.broker.placement;

import java.util.Set;
import java.util.TreeSet;

/**
 * A shard whose replicas are not yet on the brokers that the metadata assigns.
 *
 * @param to brokers that are to get a replica
 * @param from brokers that are to lose theirs
 * @param state the present step, or why there is none
 * @param waits there is no step in progress
 */
public record Move(int shard, Set<Integer> to, Set<Integer> from, String state, boolean waits) {
    public Move {
        to = Set.copyOf(to);
        from = Set.copyOf(from);
    }

    /** Returns a copy that reports the failure of the last step. */
    public Move failed(String why) {
        return new Move(shard, to, from, state + "; the last attempt failed: " + why, waits);
    }

    /** Formats the move, such as "shard 2: broker 3 → broker 4, opening". */
    @Override
    public String toString() {
        return "shard " + shard + ": " + new TreeSet<>(from) + " -> " + new TreeSet<>(to) + ", " + state;
    }
}
