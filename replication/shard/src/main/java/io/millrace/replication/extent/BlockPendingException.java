package io.millrace.replication.extent;

import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A read needs an offloaded block that is not in memory. A shard reports it as the cause of the retriable
 * SHARD_UNAVAILABLE, so a caller that does not wait for the block never takes its records for lost.
 */
public final class BlockPendingException extends RuntimeException {
    /** A reader that waits for a block repeats its read at this interval. Otherwise the load may be cancelled. */
    public static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(1);

    private static final long serialVersionUID = 1;

    private final transient CompletableFuture<?> attempt;
    private final @Nullable String outage;
    private final boolean waitsForMemory;

    /**
     * @param attempt completes when the next attempt to load the block has ended
     * @param outage why the store cannot be read; null: the block is only not loaded yet
     */
    public BlockPendingException(CompletableFuture<?> attempt, @Nullable String outage) {
        this(attempt, outage, false);
    }

    public BlockPendingException(CompletableFuture<?> attempt, @Nullable String outage, boolean waitsForMemory) {
        super(outage, null, false, false);
        this.waitsForMemory = waitsForMemory;
        this.attempt = attempt;
        this.outage = outage;
    }

    /** Returns the cause of a failed read if it is a pending block; else null. */
    public static @Nullable BlockPendingException of(RuntimeException failure) {
        return failure.getCause() instanceof BlockPendingException pending ? pending : null;
    }

    /** Whether the store has failed or does not respond. */
    public boolean isOutage() {
        return outage != null;
    }

    /** Whether the load cannot start until other blocks have been read, or their reservations expire. */
    public boolean waitsForMemory() {
        return waitsForMemory;
    }

    /** Returns a future that completes when the next attempt to load the block has ended. There may never be one. */
    public CompletableFuture<?> attempt() {
        return attempt;
    }

    /** Returns a future that completes when the read should be repeated. Its callbacks must not block. */
    public CompletableFuture<?> retry() {
        return CompletableFuture.anyOf(
                attempt, new CompletableFuture<>().completeOnTimeout(true, RETRY_NANOS, TimeUnit.NANOSECONDS));
    }

    /** Returns the fault for a reader of a partition. */
    public FaultException asFault(String resource) {
        String message = outage == null
                ? "The records are being loaded from the object store. Try again."
                : "The records are in the object store, which cannot be read: " + outage + ".";
        return new FaultException(Fault.of(ErrorCode.SHARD_UNAVAILABLE, resource, message), this);
    }
}
