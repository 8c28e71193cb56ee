package io.millrace.replication.write;

/**
 * Decides when the next entry may be proposed. Pure; used by the writer's thread.
 *
 * <p>An entry costs about the same whatever its size. So under load, small entries keep a minimum distance, during
 * which they grow. On a busy machine entries take longer, and the distance grows with them. Otherwise the replicas
 * would spend all resources on small entries, which then wait for each other. A distance of twice the duration of an
 * entry gives the lowest latency if three replicas share two cores. A request to an idle shard does not wait.
 *
 * <p>A client with a bounded number of unanswered requests sends the next ones when an entry has answered it. A medium
 * entry waits for them, at most half of the time that an entry takes. This halves the number of entries, and costs no
 * throughput.
 *
 * <p>After a burst, the next entry waits only until about the same number of bytes has arrived again: such clients send
 * no more until it is answered. It waits even if the shard is idle. Otherwise a command, such as the lease of the
 * burst's records, would take an entry of its own, and the next burst would wait behind it.
 */
final class ProposalPace {
    private static final int MOST = 8;
    private static final int SHARE = 2;
    private static final int WEIGHT = 8;

    /** An entry with a payload of this size is a burst. */
    static final int BURST_BYTES = 32 << 10;

    private final long leastNanos;
    private long entryNanos; // moving average of the duration of an entry
    private long proposedNanos;
    private long settledNanos;
    private long expectedBytes = Long.MAX_VALUE;
    private boolean isLoaded;

    /** @param leastNanos minimum distance between small entries under load; the maximum distance is eight times this */
    ProposalPace(long leastNanos) {
        this.leastNanos = leastNanos;
    }

    void proposed(long nowNanos) {
        proposedNanos = nowNanos;
        if (!isLoaded) {
            settledNanos = nowNanos;
            isLoaded = true;
        }
    }

    /** @param tookNanos from the proposal until the entry was applied */
    void settled(long nowNanos, long tookNanos) {
        settledNanos = nowNanos;
        entryNanos += (tookNanos - entryNanos) / WEIGHT;
    }

    /**
     * Notes the size of the entry that was settled last.
     *
     * @param queuedBytes of the requests that arrived while it was in flight
     */
    void answered(long payloadBytes, long queuedBytes) {
        expectedBytes = payloadBytes < BURST_BYTES ? Long.MAX_VALUE : queuedBytes + payloadBytes * 7 / 8;
    }

    /** Returns the size of the queue that ends a wait early; {@link Long#MAX_VALUE}: no burst is expected. */
    long expectedBytes() {
        return expectedBytes;
    }

    /** Notes that nothing is in flight, and nothing waits. That ends the load, unless a burst is expected. */
    void calm() {
        isLoaded &= expectedBytes != Long.MAX_VALUE;
    }

    /** Returns how much longer a small entry must wait; 0 or less: it may be proposed. */
    long smallLeftNanos(long nowNanos) {
        if (!isLoaded) {
            return 0;
        }
        long distance = Math.min(MOST * leastNanos, Math.max(leastNanos, SHARE * entryNanos));
        return proposedNanos + distance - nowNanos;
    }

    /** Returns how much longer a medium entry must wait; 0 or less: it may be proposed. */
    long mediumLeftNanos(long nowNanos) {
        return isLoaded ? settledNanos + entryNanos / 2 - nowNanos : 0;
    }
}
