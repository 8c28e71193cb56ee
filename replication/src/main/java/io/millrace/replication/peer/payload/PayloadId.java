package io.millrace.replication.peer.payload;

import org.jspecify.annotations.Nullable;

/** Identifies the payload of one Raft entry. There is at most one for each (shard, term, index). */
public record PayloadId(int shard, long term, long raftIndex) {
    // The generated methods use method handles, which only the optimising compiler inlines.
    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof PayloadId id && raftIndex == id.raftIndex && term == id.term && shard == id.shard;
    }

    @Override
    public int hashCode() {
        return 31 * (31 * shard + Long.hashCode(term)) + Long.hashCode(raftIndex);
    }
}
