package io.millrace.broker.produce;

import io.millrace.error.ErrorCode;
import io.millrace.protocol.Faults;
import io.millrace.record.BatchHeader;
import io.millrace.record.Compression;
import io.millrace.record.DecodeLimits;
import io.millrace.record.InvalidBatchException;
import io.millrace.replication.extent.Decompression;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Chooses the thread that validates a batch, by its cost. The cost of a compressed batch is unknown beforehand: it
 * starts in the pool for its compressed size, and restarts in the next pool if it expands beyond that pool's limit. So
 * a batch waits only for others of a similar cost, and the most expensive ones occupy one thread. Thread safe.
 *
 * @param small for batches that expand to at most 512 KiB
 * @param medium for batches that expand to at most 4 MiB, and for large uncompressed ones
 * @param large for all others
 */
public record ValidationThreads(Executor small, Executor medium, Executor large) {
    /** An uncompressed batch up to this size is validated by the caller, which costs about as much as receiving it. */
    private static final int INLINE_BYTES = 2 << 20;

    private static final int SMALL_COMPRESSED_BYTES = 64 << 10;
    private static final int MEDIUM_COMPRESSED_BYTES = 2 << 20;
    private static final DecodeLimits SMALL_LIMITS = DecodeLimits.DEFAULT.upTo(512 << 10);

    /** @param pools creates a pool from its name and its number of threads */
    public static ValidationThreads start(int threads, BiFunction<String, Integer, Executor> pools) {
        return new ValidationThreads(
                pools.apply("validation-small", threads),
                pools.apply("validation-medium", threads),
                pools.apply("validation-large", 1));
    }

    /** Whether the caller's thread may validate the batch, even if it is an event loop. */
    static boolean isCheap(BatchHeader header) {
        return header.compression() == Compression.NONE && header.sizeInBytes() <= INLINE_BYTES;
    }

    /**
     * Runs a validation on one of the pools.
     *
     * @param validation is repeated with higher limits if it throws BATCH_EXPANDS_TOO_FAR
     */
    <T> CompletableFuture<T> run(ByteBuffer batch, BatchHeader header, Function<DecodeLimits, T> validation) {
        Supplier<CompletableFuture<T>> asLarge = () -> on(large, () -> Decompression.streamed(batch, validation));
        Supplier<CompletableFuture<T>> asMedium =
                () -> orElse(on(medium, () -> validation.apply(Decompression.CONCURRENT)), asLarge);
        if (header.sizeInBytes() <= SMALL_COMPRESSED_BYTES) {
            return orElse(on(small, () -> validation.apply(SMALL_LIMITS)), asMedium);
        }
        return header.sizeInBytes() <= MEDIUM_COMPRESSED_BYTES || header.compression() == Compression.NONE
                ? asMedium.get()
                : asLarge.get();
    }

    private static <T> CompletableFuture<T> orElse(CompletableFuture<T> attempt, Supplier<CompletableFuture<T>> next) {
        return attempt.exceptionallyCompose(failure -> failure instanceof CompletionException
                        && failure.getCause() instanceof InvalidBatchException invalid
                        && invalid.code() == ErrorCode.BATCH_EXPANDS_TOO_FAR
                ? next.get()
                : CompletableFuture.failedFuture(failure));
    }

    private static <T> CompletableFuture<T> on(Executor pool, Supplier<T> task) {
        try {
            return CompletableFuture.supplyAsync(task, pool);
        } catch (RejectedExecutionException e) {
            return CompletableFuture.failedFuture(Faults.failed(
                    ErrorCode.OVERLOADED,
                    "broker",
                    "The batch could not be validated, because the broker is stopping or too many batches"
                            + " are waiting. Retry later."));
        }
    }
}
