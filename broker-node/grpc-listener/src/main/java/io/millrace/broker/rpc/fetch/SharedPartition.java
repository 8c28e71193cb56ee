package io.millrace.broker.rpc.fetch;

import io.millrace.member.AssignedPartition;
import io.millrace.member.InProgress;
import io.millrace.member.Progress;
import io.millrace.v1.Horizon;
import java.util.ArrayDeque;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** A partition that a shared stream has claimed, with the records that are sent and not committed. Not thread safe. */
final class SharedPartition {
    /** Further responses are counted together with the newest one. */
    private static final int MAX_RESPONSES = 64;

    /** @param end the offset after the last of these records */
    private record Sent(long end, int records, long nanos) {}

    private final AssignedPartition assigned;
    private final ArrayDeque<Sent> sent = new ArrayDeque<>();
    private SubscribedPartition reader;
    private long committed;
    private int uncommitted;
    private @Nullable Long revokedNanos;

    SharedPartition(AssignedPartition assigned, Progress progress, Horizon horizon) {
        this.assigned = assigned;
        this.reader = SubscribedPartition.after(
                progress, horizon, assigned.partition().partition(), assigned.epoch());
        this.committed = progress.position();
    }

    AssignedPartition assigned() {
        return assigned;
    }

    int number() {
        return reader.number();
    }

    SubscribedPartition reader() {
        return reader;
    }

    int uncommitted() {
        return uncommitted;
    }

    void sent(long end, int records, long nowNanos) {
        Sent merged = sent.size() < MAX_RESPONSES ? new Sent(end, 0, nowNanos) : sent.removeLast();
        sent.add(new Sent(end, merged.records() + records, merged.nanos()));
        uncommitted += records;
    }

    /** Notes the group's committed offset, and returns the number of records that it adds. */
    int committed(long offset) {
        int before = uncommitted;
        while (!sent.isEmpty() && sent.getFirst().end() <= offset) {
            uncommitted -= sent.removeFirst().records();
        }
        committed = Math.max(committed, offset);
        return before - uncommitted;
    }

    /** Whether the client has a position that it is not known to have committed. */
    boolean awaitsCommit() {
        return committed < reader.next();
    }

    InProgress inProgress(long nowNanos) {
        return new InProgress(
                uncommitted,
                sent.isEmpty()
                        ? 0
                        : TimeUnit.NANOSECONDS.toMillis(
                                nowNanos - sent.getFirst().nanos()),
                0);
    }

    boolean isRevoked() {
        return revokedNanos != null;
    }

    void revoke(long nowNanos) {
        revokedNanos = nowNanos;
    }

    /** Cancels the revocation. A new reader continues, because the old one has discarded the records of its last fetch. */
    void keep() {
        revokedNanos = null;
        reader = SubscribedPartition.after(reader.progress(), reader.horizon(), reader.number(), assigned.epoch());
    }

    boolean isRevokedFor(long nowNanos, long nanos) {
        return revokedNanos != null && nowNanos - revokedNanos >= nanos;
    }

    /** @param timeoutNanos 0: the partition waits for its commit without a limit */
    boolean mayRelease(long nowNanos, long timeoutNanos) {
        return isRevoked() && (!awaitsCommit() || (timeoutNanos > 0 && isRevokedFor(nowNanos, timeoutNanos)));
    }
}
