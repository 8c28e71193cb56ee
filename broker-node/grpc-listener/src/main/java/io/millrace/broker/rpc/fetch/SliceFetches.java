package io.millrace.broker.rpc.fetch;

import io.millrace.broker.admission.Grant;
import io.millrace.broker.metadata.routing.Waiting;
import io.millrace.error.FaultException;
import io.millrace.v1.FetchRequest;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The fetches of a stream, one for each slice. They wait at the same time without memory, and are read one at a time, in the
 * order in which they became readable. Used by one thread at a time; other threads only wake it.
 */
final class SliceFetches {
    private final Supplier<Function<FetchRequest, BudgetedRead>> newReads;
    private final Runnable wake;
    private final LongSupplier nanos;
    private final Map<PartitionSlice, Slot> slots = new HashMap<>();
    private final Queue<Pending> readable = new ConcurrentLinkedQueue<>();
    private @Nullable InProgress inProgress;

    /** An answer and its memory, which the receiver closes. */
    record Arrived(SliceFetch fetch, BudgetedRead.Answer answer, boolean isRemote, long nanos) {}

    /** What outlasts the fetches of a slice. */
    private static final class Slot {
        private final Function<FetchRequest, BudgetedRead> reads;
        private @Nullable Pending pending;

        /** The memory that the next read needs to make progress; 0: any. */
        private long leastBytes;

        private Slot(Function<FetchRequest, BudgetedRead> reads) {
            this.reads = reads;
        }
    }

    private static final class Pending {
        private final SliceFetch fetch;
        private final Slot slot;
        private final BudgetedRead read;
        private boolean isResting;

        private Pending(SliceFetch fetch, Slot slot) {
            this.fetch = fetch;
            this.slot = slot;
            this.read = slot.reads.apply(fetch.request());
        }
    }

    /** @param result null: there is nothing yet, and the fetch waits again */
    private record InProgress(Pending of, CompletableFuture<@Nullable Arrived> result) {}

    /** @param newReads returns what creates the reads of one slice, which share a fetch session */
    SliceFetches(Supplier<Function<FetchRequest, BudgetedRead>> newReads, Runnable wake, LongSupplier nanos) {
        this.newReads = newReads;
        this.wake = wake;
        this.nanos = nanos;
    }

    /** Starts a fetch, and abandons the previous one of its slice. */
    void start(SliceFetch fetch) {
        Slot slot = slots.computeIfAbsent(fetch.slice(), any -> new Slot(newReads.get()));
        abandon(slot);
        Pending pending = new Pending(fetch, slot);
        slot.pending = pending;
        pending.read.start(() -> {
            readable.add(pending);
            wake.run();
        });
    }

    /** Lets the next read of a slice wait for this much memory. */
    void require(PartitionSlice slice, long bytes) {
        Objects.requireNonNull(slots.get(slice)).leastBytes = bytes;
    }

    /** Reads the next readable fetch, unless one is being read. The stream must hold no answer, since this may wait for memory. */
    void read() {
        Pending next = nextReadable();
        if (next != null) {
            begin(next, next.read.read(next.slot.leastBytes));
        }
    }

    /** As {@link #read}, but only if memory is plentiful. */
    void readAhead() {
        Pending next = nextReadable();
        Grant spare = next == null || next.slot.leastBytes > 0 ? null : next.read.trySpare();
        if (next != null && spare != null) {
            begin(next, next.read.read(spare));
        }
    }

    private @Nullable Pending nextReadable() {
        Pending next = readable.peek();
        while (next != null && !next.equals(next.slot.pending)) {
            readable.remove();
            next = readable.peek();
        }
        return inProgress == null ? next : null;
    }

    private void begin(Pending pending, CompletableFuture<BudgetedRead.@Nullable Answer> reading) {
        readable.remove();
        pending.isResting = false;
        CompletableFuture<@Nullable Arrived> result = new CompletableFuture<>();
        inProgress = new InProgress(pending, result);
        var _ = reading.whenComplete((answer, failure) -> {
            if (failure != null) {
                result.completeExceptionally(failure);
            } else if (answer == null) {
                result.complete(null);
            } else if (!result.complete(
                    new Arrived(pending.fetch, answer, pending.read.isRemote(), nanos.getAsLong()))) {
                answer.discard(); // The fetch was abandoned.
            }
            wake.run();
        });
    }

    /** Makes other brokers release the answers that they have ready, since those are not read now. */
    void rest() {
        for (Pending each : readable) {
            if (!each.isResting && (inProgress == null || !inProgress.of().equals(each))) {
                each.isResting = true;
                each.read.rest();
            }
        }
    }

    /** Returns the answer that has arrived, if any, without taking it. Throws the fault of its read. */
    @Nullable
    Arrived peek() {
        InProgress done = inProgress;
        if (done == null || !done.result().isDone()) {
            return null;
        }
        try {
            Arrived arrived = done.result().join();
            if (arrived == null) {
                inProgress = null;
                wake.run(); // Another fetch may be readable.
            }
            return arrived;
        } catch (CompletionException e) {
            throw new FaultException(Waiting.faultOf(e, ""), e);
        }
    }

    /** Takes the answer that {@link #peek} has returned. */
    void take(Arrived arrived) {
        Slot slot = Objects.requireNonNull(slots.get(arrived.fetch().slice()));
        slot.pending = null;
        slot.leastBytes = 0;
        inProgress = null;
    }

    void abandonAll() {
        slots.values().forEach(this::abandon);
    }

    private void abandon(Slot slot) {
        Pending pending = slot.pending;
        if (pending == null) {
            return;
        }
        slot.pending = null;
        pending.read.abandon();
        InProgress dropped = inProgress;
        if (dropped != null && dropped.of().equals(pending)) {
            inProgress = null;
            dropped.result().cancel(false);
            var _ = dropped.result().thenAccept(arrived -> {
                if (arrived != null) {
                    arrived.answer().discard();
                }
            });
        }
    }
}
