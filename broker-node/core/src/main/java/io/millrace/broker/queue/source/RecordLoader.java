package io.millrace.broker.queue.source;

import io.millrace.broker.access.Caller;
import io.millrace.broker.admission.Admission;
import io.millrace.broker.admission.Grant;
import io.millrace.broker.admission.Lane;
import io.millrace.broker.metadata.routing.Waiting;
import io.millrace.error.FaultException;
import io.millrace.replication.extent.BlockPendingException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/**
 * Runs all reads of queues' records, each with a grant of {@link Lane#QUEUE_READ}. A read begins with a small grant, so
 * it does not wait behind reads of large messages. If it cannot enlarge the grant, it releases it, waits for a larger
 * one, and begins again. It waits for an offloaded block in the same way, without a grant or a thread. Queues take turns. Thread safe.
 *
 * @param readers runs the reads, which block
 * @param storage repeats a read that needs a file or a block, so that reads from memory never queue behind it
 */
public record RecordLoader(Admission admission, Executor readers, Executor storage) {
    /** The maximum that a repeated read gets beyond its need, for the records that it decodes from its batch. */
    private static final long MAX_HEADROOM_BYTES = 16 << 20;

    /**
     * Starts a read. The caller closes the result, and must not wait for a client or another read before that.
     *
     * @param resource the partition that is read
     * @param read has no side effects, since it may be repeated
     */
    public <T> CompletableFuture<Loaded<T>> load(String resource, Function<ReadMemory, T> read) {
        return start(resource, read, pending -> !pending.isOutage());
    }

    /**
     * As {@link #load}, but an outage of the object store delays the read for as long as {@code isWanted} holds.
     *
     * @param onOutage called with the cause after each attempt that met one, on the reader's thread
     */
    public <T> CompletableFuture<Loaded<T>> loadWhile(
            BooleanSupplier isWanted, Consumer<String> onOutage, String resource, Function<ReadMemory, T> read) {
        return start(resource, read, pending -> {
            if (pending.isOutage()) {
                onOutage.accept(String.valueOf(pending.getMessage()));
            }
            return isWanted.getAsBoolean();
        });
    }

    /** @param waits whether the read is repeated for a block that it lacked */
    private record Load<T>(
            Caller caller,
            Function<ReadMemory, T> read,
            Predicate<BlockPendingException> waits,
            CompletableFuture<Loaded<T>> result) {}

    private <T> CompletableFuture<Loaded<T>> start(
            String resource, Function<ReadMemory, T> read, Predicate<BlockPendingException> waits) {
        Load<T> load = new Load<>(Caller.anonymous(resource), read, waits, new CompletableFuture<>());
        admit(load, Admission.SMALL_BYTES, false);
        return load.result();
    }

    /** As {@link #load}, but blocks for up to the deadline. Must not be called on a reader thread. */
    public <T> Loaded<T> await(String resource, Function<ReadMemory, T> read, long deadlineNanos, LongSupplier nanos) {
        CompletableFuture<Loaded<T>> result = load(resource, read);
        try {
            return Waiting.await(result, resource, deadlineNanos, nanos);
        } catch (FaultException e) {
            var _ = result.thenAccept(Loaded::close);
            throw e;
        }
    }

    private <T> void admit(Load<T> load, long bytes, boolean usesStorage) {
        var _ = admission.admit(
                load.caller(), Lane.QUEUE_READ, bytes, Runnable::run, grant -> submit(load, grant, usesStorage));
    }

    private <T> void submit(Load<T> load, Grant grant, boolean usesStorage) {
        try {
            (usesStorage ? storage : readers).execute(() -> run(load, grant, usesStorage));
        } catch (RejectedExecutionException e) {
            grant.close();
            load.result().completeExceptionally(e);
        }
    }

    private <T> void run(Load<T> load, Grant grant, boolean usesStorage) {
        ReadMemory memory = new ReadMemory(grant, usesStorage);
        try {
            T value = load.read().apply(memory);
            grant.settle(memory.used());
            load.result().complete(new Loaded<>(value, grant));
        } catch (ReadMemory.ShortageException e) {
            grant.close();
            admit(load, e.neededBytes + Math.min(e.neededBytes, MAX_HEADROOM_BYTES), usesStorage);
        } catch (ReadMemory.NotInMemoryException e) {
            submit(load, grant, true);
        } catch (RuntimeException e) {
            grant.close();
            BlockPendingException pending = BlockPendingException.of(e);
            if (pending != null && load.waits().test(pending)) {
                var _ = pending.retry().thenRun(() -> admit(load, Admission.SMALL_BYTES, true));
            } else {
                load.result().completeExceptionally(e);
            }
        }
    }
}
