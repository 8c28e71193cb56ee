package io.millrace.replication.payload;

import io.millrace.replication.peer.payload.PayloadId;
import io.millrace.replication.peer.payload.ReceivedPayload;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A payload whose header has arrived, and which is not yet in the shard log. Decides when to pull it, and from which
 * peer. Guarded by the lock of {@link ShardPayloads}.
 */
final class WantedPayload {
    /** Minimum time that a header waits for its payload before a pull. */
    private static final long PATIENCE_NANOS = 15_000_000;

    /**
     * Minimum wait if no later payload has arrived, so that nothing shows that the payload is lost. On a busy machine
     * it may take this long.
     */
    private static final long LONG_PATIENCE_NANOS = 60_000_000;

    /** Minimum wait if the leader is pushing payloads, so that this one may still be in transit on a busy stream. */
    static final long LONGEST_PATIENCE_NANOS = 1_000_000_000;

    private static final long RETRY_NANOS = 50_000_000;

    final PayloadId id;
    final int length;
    final int crc;
    final CompletableFuture<Void> future = new CompletableFuture<>();

    /** The brokers that have reported that they do not have it. */
    final Set<Integer> without = new HashSet<>();

    @Nullable
    ReceivedPayload payload;

    boolean pulling;

    /** Whether the payload came inside its entry, and waits only for earlier ones. */
    boolean isInline;

    private final boolean isPushed;
    private final long sinceNanos;
    private long nextTryNanos;
    private int tries;

    WantedPayload(PayloadId id, int length, int crc, boolean isPushed, long nowNanos) {
        this.id = id;
        this.length = length;
        this.crc = crc;
        this.isPushed = isPushed;
        this.sinceNanos = nowNanos;
        this.nextTryNanos = isPushed ? nowNanos + PATIENCE_NANOS : nowNanos;
    }

    /**
     * Returns whether it is time for a pull. A leader pushes in log order, so the payload is still in transit unless a
     * later one has arrived.
     */
    boolean isDue(long arrivedIndex, boolean isLeaderPushing, long nowNanos) {
        boolean mayBeInTransit = isPushed
                && tries == 0
                && id.raftIndex() > arrivedIndex
                && nowNanos - sinceNanos < (isLeaderPushing ? LONGEST_PATIENCE_NANOS : LONG_PATIENCE_NANOS);
        return nowNanos - nextTryNanos >= 0 && !mayBeInTransit;
    }

    /** Returns the peer for the next pull: first the leader, then the others in turn; -1: none is connected. */
    int source(ShardMembers members, Set<Integer> connected) {
        int leader = members.leader();
        List<Integer> candidates = members.others().stream()
                .filter(connected::contains)
                .sorted((a, b) -> a == leader ? -1 : b == leader ? 1 : Integer.compare(a, b))
                .toList();
        return candidates.isEmpty() ? -1 : candidates.get(tries % candidates.size());
    }

    /** Handles the end of a pull. Retries wait only after each peer was tried. */
    void pulled(int broker, boolean hasNone, ShardMembers members, long nowNanos) {
        pulling = false;
        tries++;
        nextTryNanos = nowNanos + (tries < members.others().size() ? 0 : RETRY_NANOS);
        if (hasNone) {
            without.add(broker);
        }
    }
}
