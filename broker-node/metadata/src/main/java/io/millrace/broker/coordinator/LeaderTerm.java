package io.millrace.broker.coordinator;

import io.millrace.replication.Leadership;
import io.millrace.replication.shard.Shard;
import org.jspecify.annotations.Nullable;

/** A Raft term in which this broker leads a shard. State that was loaded in one term is not valid in another. */
public record LeaderTerm(Shard shard, long term) {
    /** Returns the current term of a shard; null: this broker does not lead it. */
    public static @Nullable LeaderTerm of(Shard shard) {
        Leadership now = shard.leadership();
        return now.leading() ? new LeaderTerm(shard, now.term()) : null;
    }

    /** Whether this broker still leads the shard in this term. Any thread. */
    public boolean isCurrent() {
        return equals(of(shard));
    }
}
