package io.millrace.replication.ratis;

import io.millrace.replication.ratis.RatisConfig.Retained;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.Supplier;

/**
 * Determines how far a Raft log may be purged. Pure; used by one checkpoint at a time. The log is purged up to the
 * index that every replica has. A replica is ignored if it lags so far that the entries, or their payload, would exceed
 * the limits.
 */
final class RetainedLog {
    /** The applied index and payload bytes at the time of a checkpoint. */
    private record Mark(long raftIndex, long payloadBytes) {}

    private final Supplier<Retained> limits;
    private final Deque<Mark> marks = new ArrayDeque<>();

    RetainedLog(Supplier<Retained> limits) {
        this.limits = limits;
    }

    /**
     * @param checkpointed index up to which the replica's own storage is durable
     * @param everywhere index up to which each replica has the entries
     * @param payloadBytes applied since the start, of all entries
     * @return the last index that may be purged
     */
    long purgeable(long checkpointed, long everywhere, long payloadBytes) {
        Retained bounds = limits.get();
        marks.addLast(new Mark(checkpointed, payloadBytes));
        long tooOld = checkpointed - bounds.entries();
        while (!marks.isEmpty() && payloadBytes - marks.peekFirst().payloadBytes() > bounds.payloadBytes()) {
            tooOld = Math.max(tooOld, marks.pollFirst().raftIndex());
        }
        long purgeable = Math.min(checkpointed, Math.max(everywhere, tooOld));
        while (!marks.isEmpty() && marks.peekFirst().raftIndex() <= purgeable) {
            marks.pollFirst();
        }
        return purgeable;
    }
}
