package io.millrace.broker.metadata.image;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A shard of the cluster.
 *
 * @param replicas broker ids
 * @param founder set only while the shard is CREATING
 */
public record ShardEntry(
        int id,
        Kind kind,
        List<Integer> replicas,
        State state,
        @Nullable Founder founder) {
    /** The metadata shard's id. */
    public static final int METADATA_SHARD = 0;

    public ShardEntry {
        replicas = List.copyOf(replicas);
    }

    /** Creates the entry of an active shard. */
    public ShardEntry(int id, Kind kind, List<Integer> replicas) {
        this(id, kind, replicas, State.ACTIVE, null);
    }

    /** Only ACTIVE shards get new colocation groups and slots. The names are those of the stored enum. */
    public enum State {
        ACTIVE,
        /** Its Raft group is being formed. */
        CREATING,
        /** It is being emptied, and is then removed. */
        RETIRING
    }

    /** The only data directory that may create the shard's Raft group. */
    public record Founder(int broker, int incarnation) {}

    /** What a shard stores. */
    public enum Kind {
        METADATA,
        DATA
    }

    public boolean isActiveData() {
        return kind == Kind.DATA && state == State.ACTIVE;
    }

    public ShardEntry withReplicas(List<Integer> next) {
        return new ShardEntry(id, kind, next, state, founder);
    }
}
