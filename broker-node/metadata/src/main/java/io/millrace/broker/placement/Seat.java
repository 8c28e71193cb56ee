package io.millrace.broker.placement;

/**
 * A replica of a shard as a Raft member: a broker, and the incarnation of its replica. An empty replica is a different
 * member than the previous one, because it lacks the entries that the previous one acknowledged.
 */
public record Seat(int broker, int incarnation) {
    @Override
    public String toString() {
        return "b" + broker + "-" + incarnation;
    }
}
