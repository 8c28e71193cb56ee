package io.millrace.broker.queue.source;

import io.millrace.broker.access.Caller;
import io.millrace.broker.admission.Admission;
import io.millrace.broker.admission.Grant;
import io.millrace.broker.admission.Lane;
import io.millrace.broker.metadata.routing.Waiting;
import io.millrace.error.FaultException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Function;
import java.util.function.LongSupplier;

/**
 * Runs all reads of queues' records, each with a grant of {@link Lane#QUEUE_READ}. A read begins with a small grant, so
 * it does not wait behind reads of large messages. If it cannot enlarge the grant, it releases it, waits for a larger
 * one, and begins again. Queues take turns. Thread safe.
 *
 * @param readers runs the reads, which block
 */
public record RecordLoader(Admission admission, Executor readers) {
    /** The maximum that a repeated read gets beyond its need, for the records that it decodes from its batch. */
    private static final long MAX_HEADROOM_BYTES = 16 << 20;

    /**
     * Starts a read. The caller closes the result, and must not wait for a client or another read before that.
     *
     * @param resource the partition that is read
     * @param read has no side effects, since it may be repeated
     */
    public <T> CompletableFuture<Loaded<T>> load(String resource, Function<ReadMemory, T> read) {
        CompletableFuture<Loaded<T>> result = new CompletableFuture<>();
        admit(Caller.anonymous(resource), Admission.SMALL_BYTES, read, result);
        return result;
    }

    /** As {@link #load}, but blocks for up to the deadline. Must not be called on a reader thread. */
    public <T> Loaded<T> await(String resource, Function<ReadMemory, T> read, long deadlineNanos, LongSupplier nanos) {
        CompletableFuture<Loaded<T>> result = load(resource, read);
        try {
            return Waiting.await(result, resource, deadlineNanos, nanos);
        } catch (FaultException e) {
            var unused = result.thenAccept(Loaded::close);
            throw e;
        }
    }

    private <T> void admit(
            Caller caller, long bytes, Function<ReadMemory, T> read, CompletableFuture<Loaded<T>> result) {
        var unused = admission.admit(caller, Lane.QUEUE_READ, bytes, Runnable::run, grant -> {
            try {
                readers.execute(() -> run(caller, grant, read, result));
            } catch (RejectedExecutionException e) {
                grant.close();
                result.completeExceptionally(e);
            }
        });
    }

    private <T> void run(
            Caller caller, Grant grant, Function<ReadMemory, T> read, CompletableFuture<Loaded<T>> result) {
        ReadMemory memory = new ReadMemory(grant);
        try {
            T value = read.apply(memory);
            grant.settle(memory.used());
            result.complete(new Loaded<>(value, grant));
        } catch (ReadMemory.ShortageException e) {
            grant.close();
            admit(caller, e.neededBytes + Math.min(e.neededBytes, MAX_HEADROOM_BYTES), read, result);
        } catch (RuntimeException e) {
            grant.close();
            result.completeExceptionally(e);
        }
    }
}
