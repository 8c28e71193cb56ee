package io.millrace.replication.ratis.transport;

import java.util.concurrent.TimeUnit;

/**
 * Decides which commit index a leader sends to one follower. Pure; used by one thread.
 *
 * <p>A follower wakes a thread to apply entries, and several entries at once cost little more than one. No client waits
 * for a follower to apply records. So while records arrive, the index rises in steps. An index below the leader's is
 * always safe.
 */
public final class CommitPace {
    static final long STEP_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    private long sentIndex = -1;
    private long sentNanos;

    /**
     * Returns the commit index for a request.
     *
     * @param committed the leader's commit index
     * @param hasRecords whether the request carries records; any other request has the leader's index
     */
    public long next(long committed, boolean hasRecords, long nowNanos) {
        if (!hasRecords || sentIndex < 0 || nowNanos - sentNanos >= STEP_NANOS) {
            sentIndex = committed;
            sentNanos = nowNanos;
        }
        return sentIndex;
    }
}
