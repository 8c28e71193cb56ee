package io.millrace.broker.metadata.replica;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.millrace.broker.metadata.routing.MetadataChange;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import io.millrace.internal.v1.CommandList;
import io.millrace.internal.v1.MetadataEntry;
import io.millrace.protocol.Faults;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Commands that wait to be written to the metadata's log. One entry is written at a time, and the commands that arrive
 * meanwhile are the next one, since an entry costs much more than a command. Thread safe.
 */
final class CommandQueue {
    /** The term of a command that may be written in any term. */
    static final long ANY_TERM = -1;

    private static final int MAX_IN_ENTRY = 500;

    /** The log takes entries of 128 KiB. */
    private static final int MAX_BYTES = 96 << 10;

    private static final int MAX_WAITING = 10_000;

    /** The room that a command takes in an entry beside its own bytes. */
    private static final int COMMAND_OVERHEAD = 8;

    private final Log log;
    private final Executor executor;

    private final Queue<Waiting> waiting = new ArrayBlockingQueue<>(MAX_WAITING);
    private final AtomicBoolean isWriting = new AtomicBoolean();

    /** The barrier that is not in the queue yet. */
    @GuardedBy("this")
    private @Nullable Barrier barrier;

    /** Writes an entry, which is a command or a list of commands. */
    interface Log {
        /**
         * Returns the result of each command. Called on the executor, for one entry at a time.
         *
         * @param term the only term in which the entry may be written, or {@link #ANY_TERM}
         * @throws FaultException nothing is written, or the outcome is unknown
         */
        CompletableFuture<List<Result>> write(MetadataEntry.Builder entry, long term);
    }

    /** @param refusal null: the command was applied, or had no effect */
    record Result(MetadataChange change, @Nullable Fault refusal) {}

    private record Waiting(MetadataEntry command, long term, CompletableFuture<MetadataChange> change) {}

    private record Barrier(Waiting waiting, BooleanSupplier isDue) {}

    CommandQueue(Log log, Executor executor) {

        this.log = log;
        this.executor = executor;
    }

    /**
     * Adds a command, which is valid. The future fails with a {@link FaultException}, also where the command is refused.
     * A command whose future is cancelled before its entry is written has no effect.
     *
     * @param term the only term in which the command may be written, or {@link #ANY_TERM}
     */
    CompletableFuture<MetadataChange> add(MetadataEntry command, long term) {
        CompletableFuture<MetadataChange> change = enqueue(command, term);
        wake();
        return change;
    }

    /**
     * Adds commands as {@link #add} does, for the same entry if they fit.
     *
     * @param check returns why a command is invalid; null: it is valid
     */
    List<CompletableFuture<MetadataChange>> addAll(
            List<MetadataEntry> commands, long term, Function<MetadataEntry, @Nullable Fault> check) {
        List<CompletableFuture<MetadataChange>> changes = new ArrayList<>();
        for (MetadataEntry command : commands) {
            Fault invalid = check.apply(command);
            changes.add(
                    invalid == null ? enqueue(command, term) : CompletableFuture.failedFuture(invalid.asException()));
        }
        wake();
        return changes;
    }

    /**
     * Adds a snapshot's command at an instant: behind all commands that arrive before it, and ahead of all others. The
     * next command after the instant adds it, or else {@link #releaseBarrier}, so a late timer does not change the order.
     * It replaces a barrier that is still waiting.
     *
     * @param isDue whether the instant has passed
     */
    synchronized CompletableFuture<MetadataChange> addAt(MetadataEntry command, long term, BooleanSupplier isDue) {
        if (barrier != null) {
            barrier.waiting().change().cancel(false);
        }
        barrier = new Barrier(new Waiting(command, term, new CompletableFuture<>()), isDue);
        return barrier.waiting().change();
    }

    /** Writes the command of {@link #addAt}, if its instant has passed. */
    void releaseBarrier() {
        offerBarrierIfDue();
        wake();
    }

    private synchronized void offerBarrierIfDue() {
        Barrier due = barrier;
        if (due != null && due.isDue().getAsBoolean()) {
            barrier = null;
            var _ = offer(due.waiting());
        }
    }

    private synchronized CompletableFuture<MetadataChange> enqueue(MetadataEntry command, long term) {
        offerBarrierIfDue();
        return offer(new Waiting(command, term, new CompletableFuture<>()));
    }

    private CompletableFuture<MetadataChange> offer(Waiting added) {
        if (!waiting.offer(added)) {
            added.change()
                    .completeExceptionally(Faults.failed(
                            ErrorCode.OVERLOADED,
                            "shard/0",
                            "The queue of metadata changes is full (" + MAX_WAITING + " changes). Try again."));
        }
        return added.change();
    }

    /** Returns how many commands wait for the entry that is being written. */
    int waiting() {
        return waiting.size();
    }

    private void wake() {
        if (!waiting.isEmpty() && isWriting.compareAndSet(false, true)) {
            try {
                executor.execute(this::writeNext);
            } catch (RejectedExecutionException e) {
                isWriting.set(false);
                failAll();
            }
        }
    }

    private void writeNext() {
        List<Waiting> some = take();
        if (some.isEmpty()) { // their callers have left
            written();
            return;
        }
        CompletableFuture<List<Result>> entry;
        try {
            entry = log.write(entry(some), some.get(0).term());
        } catch (RuntimeException e) {
            entry = CompletableFuture.failedFuture(e);
        }
        var _ = entry.whenComplete((results, failure) -> {
            written();
            for (int i = 0; i < some.size(); i++) {
                complete(some.get(i).change(), results == null ? null : results.get(i), failure);
            }
        });
    }

    private void written() {
        isWriting.set(false);
        wake();
    }

    private List<Waiting> take() {
        List<Waiting> some = new ArrayList<>();
        int bytes = 0;
        Waiting next = waiting.peek();
        while (next != null && some.size() < MAX_IN_ENTRY) {
            bytes += next.command().getSerializedSize() + COMMAND_OVERHEAD;
            // An entry is refused as a whole, so a command of an ended term must not share one with other commands.
            if (!some.isEmpty()
                    && (bytes > MAX_BYTES || next.term() != some.get(0).term())) {
                break;
            }
            waiting.remove();
            if (!next.change().isDone()) {
                some.add(next);
            }
            // The image at the end of the entry is the snapshot.
            next = next.command().getBackup().hasTakeSnapshot() ? null : waiting.peek();
        }
        return some;
    }

    private static MetadataEntry.Builder entry(List<Waiting> some) {
        if (some.size() == 1) {
            return some.get(0).command().toBuilder();
        }
        CommandList.Builder list = CommandList.newBuilder();
        some.forEach(one -> list.addCommands(one.command()));
        return MetadataEntry.newBuilder().setList(list);
    }

    private static void complete(
            CompletableFuture<MetadataChange> change, @Nullable Result result, @Nullable Throwable failure) {
        if (result == null) {
            change.completeExceptionally(failure == null ? stopping() : failure);
        } else if (result.refusal() != null) {
            change.completeExceptionally(result.refusal().asException());
        } else {
            change.complete(result.change());
        }
    }

    private static FaultException stopping() {
        return Faults.failed(ErrorCode.STOPPING, "shard/0", "The broker is stopping.");
    }

    private void failAll() {
        Waiting next = waiting.poll();
        while (next != null) {
            next.change().completeExceptionally(stopping());
            next = waiting.poll();
        }
    }
}
