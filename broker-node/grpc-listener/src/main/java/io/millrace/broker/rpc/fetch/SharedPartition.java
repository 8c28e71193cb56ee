package io.millrace.broker.rpc.fetch;

import io.millrace.member.Duty;
import io.millrace.member.InProgress;
import io.millrace.member.Progress;
import java.util.ArrayDeque;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** A partition that a shared stream has claimed, with the records that are sent and not committed. Not thread safe. */
final class SharedPartition {
    /** Further responses are counted together with the newest one. */
    private static final int MAX_RESPONSES = 64;

    /** @param end the offset after the last of these records */
    private record Sent(long end, int records, long nanos) {}

    private final Duty duty;
    private final ArrayDeque<Sent> sent = new ArrayDeque<>();
    private SubscribedPartition reader;
    private long committed;
    private int uncommitted;
    private @Nullable Long revokedNanos;
    private @Nullable String stopReason;

    SharedPartition(Duty duty, Progress progress) {
        this.duty = duty;
        this.reader = SubscribedPartition.after(progress, duty.partition().partition(), duty.epoch());
        this.committed = progress.position();
    }

    Duty duty() {
        return duty;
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

    /** Notes the group's committed offset, and returns whether it has advanced. */
    boolean committed(long offset) {
        while (!sent.isEmpty() && sent.getFirst().end() <= offset) {
            uncommitted -= sent.removeFirst().records();
        }
        long before = committed;
        committed = Math.max(committed, offset);
        return committed > before;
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

    /** Notes that the offset is outside the log. A reset of the group then assigns the partition again. */
    void stop(String reason) {
        stopReason = reason;
    }

    @Nullable
    String stopReason() {
        return stopReason;
    }

    boolean isRevoked() {
        return revokedNanos != null;
    }

    void revoke(long nowNanos) {
        revokedNanos = nowNanos;
    }

    /** Cancels the revocation. A new reader continues, because the old one has discarded the records of its last fetch. */
    void keep() {
        stopReason = null;
        revokedNanos = null;
        reader = SubscribedPartition.after(reader.progress(), reader.number(), duty.epoch());
    }

    boolean isRevokedFor(long nowNanos, long nanos) {
        return revokedNanos != null && nowNanos - revokedNanos >= nanos;
    }

    /** @param timeoutNanos 0: the partition waits for its commit without a limit */
    boolean mayRelease(long nowNanos, long timeoutNanos) {
        return isRevoked() && (!awaitsCommit() || (timeoutNanos > 0 && isRevokedFor(nowNanos, timeoutNanos)));
    }
}
