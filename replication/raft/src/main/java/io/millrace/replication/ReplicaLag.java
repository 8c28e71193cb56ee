package io.millrace.replication;

/**
 * How far a replica is behind, as the leader of its shard measures it.
 *
 * @param millis the time since the replica last had the leader's whole log, or since the election if it never had
 */
public record ReplicaLag(long millis, State state) {
    public static final ReplicaLag UNKNOWN = new ReplicaLag(0, State.UNKNOWN);
    public static final ReplicaLag NONE = new ReplicaLag(0, State.IN_SYNC);

    public enum State {
        /** No leader has measured the lag. */
        UNKNOWN,
        /** The leader was elected a moment ago, and the replica has not caught up with it yet. */
        UNCONFIRMED,
        IN_SYNC,
        /** The Raft connection has failed, and the replica has not caught up since. */
        DISCONNECTED,
        /** The lag exceeds the limit. */
        LAGGING
    }

    /** Returns whether the replica is known to be behind. Without evidence it is neither in sync nor out of sync. */
    public boolean isOutOfSync() {
        return state == State.DISCONNECTED || state == State.LAGGING;
    }
}
