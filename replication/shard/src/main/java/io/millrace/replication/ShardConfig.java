package io.millrace.replication;

import java.util.function.BooleanSupplier;

/**
 * Limits of a shard.
 *
 * @param entryBytes maximum payload of one entry; a single larger batch gets an entry of its own
 * @param entryParts maximum number of batches and commands in one entry, so that its header stays small
 * @param entriesInFlight maximum number of entries that are proposed and not yet settled
 * @param queueBytes maximum size of requests that wait for a proposal; beyond it, requests are refused as OVERLOADED
 * @param queueRequests maximum number of requests that wait for a proposal; beyond it, requests are refused as
 *     OVERLOADED
 * @param paceNanos the longest time for which a small entry waits to grow under load
 * @param paceBytes a smaller entry is small: it waits while another is in flight, unless it is large enough to overlap with it on idle CPUs. A larger one never waits
 * @param areCpusBusy whether {@code paceNanos} applies at the moment; must not block
 */
public record ShardConfig(
        int entryBytes,
        int entryParts,
        int entriesInFlight,
        long queueBytes,
        int queueRequests,
        long paceNanos,
        int paceBytes,
        BooleanSupplier areCpusBusy) {
    public static final ShardConfig DEFAULT =
            new ShardConfig(4 << 20, 1000, 2, 256L << 20, 50_000, 32_000_000, 3 << 20, () -> true);

    public ShardConfig {
        if (entryBytes < 1
                || entryParts < 1
                || entriesInFlight < 1
                || queueBytes < 1
                || queueRequests < 1
                || paceNanos < 0
                || paceBytes < 0) {
            throw new IllegalArgumentException("shard limits must be positive");
        }
    }

    public ShardConfig pacedWhile(BooleanSupplier busy) {
        return new ShardConfig(
                entryBytes, entryParts, entriesInFlight, queueBytes, queueRequests, paceNanos, paceBytes, busy);
    }
}
