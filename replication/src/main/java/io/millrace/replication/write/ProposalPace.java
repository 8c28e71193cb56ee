package io.millrace.replication.write;

/**
 * Decides when the next entry may be proposed. Pure; used by the writer's thread.
 *
 * <p>An entry costs about the same whatever its size. So under load, entries that are not full keep a distance, during
 * which they grow. On a busy machine entries take longer, and the distance grows with them. Otherwise the replicas
 * would spend all resources on small entries, which then wait for each other. A distance of twice the duration of an
 * entry gives the lowest latency if three replicas share two cores. A request to an idle shard does not wait.
 *
 * <p>A client with a bounded number of unanswered requests sends bursts: an entry answers one, and then the next one
 * arrives. So after a burst the next entry waits until about the same number of bytes has arrived again, at most for the
 * duration of an entry. It waits even if the shard is idle. Otherwise a command, such as the lease of the burst's
 * records, would take an entry of its own, and the next burst would wait behind it.
 *
 * <p>If little has arrived while a large burst was in flight, its clients were waiting for their answers. Then the next
 * entry waits four times as long, so that a slow client does not split its burst.
 */
final class ProposalPace {
    private static final int MOST = 8;
    private static final int SHARE = 2;
    private static final int WEIGHT = 8;

    /** The wait for a burst whose clients were waiting, in durations of an entry. */
    private static final int AWAITED_ENTRIES = 4;

    /** Clients wait for a burst if less than this fraction of its size has arrived while it was in flight. */
    private static final int QUIET = 4;

    /** An entry with a payload of this size is a burst. */
    static final int BURST_BYTES = 32 << 10;

    /** A smaller burst is more likely the trickle of a client that sends few requests at a time. */
    private static final int LARGE_BURST_BYTES = 128 << 10;

    private final long leastNanos;
    private long entryNanos; // moving average of the duration of an entry
    private long proposedNanos;
    private long burstDueNanos;
    private long expectedBytes = Long.MAX_VALUE;
    private boolean isLoaded;

    /** @param leastNanos minimum distance between small entries under load; the maximum wait is eight times this */
    ProposalPace(long leastNanos) {
        this.leastNanos = leastNanos;
    }

    void proposed(long nowNanos) {
        proposedNanos = nowNanos;
        isLoaded = true;
    }

    /**
     * Notes that an entry was applied.
     *
     * @param tookNanos since its proposal
     * @param queuedBytes of the requests that arrived while it was in flight
     */
    void settled(long nowNanos, long tookNanos, long payloadBytes, long queuedBytes) {
        entryNanos += (tookNanos - entryNanos) / WEIGHT;
        expectedBytes = payloadBytes < BURST_BYTES ? Long.MAX_VALUE : queuedBytes + payloadBytes * 7 / 8;
        boolean isAwaited = payloadBytes >= LARGE_BURST_BYTES && queuedBytes < payloadBytes / QUIET;
        long patience = isAwaited ? AWAITED_ENTRIES * entryNanos : entryNanos;
        burstDueNanos = nowNanos + Math.min(MOST * leastNanos, patience);
    }

    /** Returns the size of the queue that ends a wait early; {@link Long#MAX_VALUE}: no burst is expected. */
    long expectedBytes() {
        return expectedBytes;
    }

    /** Notes that nothing is in flight, and nothing waits. That ends the load, unless a burst is expected. */
    void calm() {
        isLoaded &= expectsBurst();
    }

    private boolean expectsBurst() {
        return expectedBytes != Long.MAX_VALUE;
    }

    /** Returns how much longer the next entry must wait; 0 or less: it may be proposed. */
    long leftNanos(long nowNanos) {
        if (!isLoaded) {
            return 0;
        }
        if (expectsBurst()) {
            return burstDueNanos - nowNanos;
        }
        long distance = Math.min(MOST * leastNanos, Math.max(leastNanos, SHARE * entryNanos));
        return proposedNanos + distance - nowNanos;
    }
}
