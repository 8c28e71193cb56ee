package io.millrace.tiered.repository;

import com.google.common.base.Throwables;
import com.google.common.collect.AbstractIterator;
import java.util.ArrayDeque;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Lets a long job have several reads of the object store in flight. The job's own thread always runs one, so the job
 * continues without spare memory. Thread safe.
 */
public record OverlappedReads(Admission admission) {
    public static final OverlappedReads NONE = new OverlappedReads((bytes, read) -> false);

    /** Maximum number of reads of a job that have started, and whose results it has not taken. */
    public static final int WINDOW = 8;

    /** Provides the memory and the threads. */
    public interface Admission {
        /** Starts a read on another thread, with this memory until it ends. False: there is none to spare. */
        boolean tryStart(long bytes, Runnable read);
    }

    /**
     * Returns the results in the order of the items, for one thread. The iterator blocks, and throws the exception of a
     * read in its place. It may be abandoned.
     *
     * @param read may still run after the iterator is abandoned. Its result must not keep the bytes
     */
    public <I, R> Iterator<R> map(List<I> items, ToLongFunction<I> bytes, Function<I, R> read) {
        return map(items, bytes, read, JobRetries.none());
    }

    /** The same, but the job's own thread repeats a read that has failed, so no borrowed thread or memory waits. */
    public <I, R> Iterator<R> map(List<I> items, ToLongFunction<I> bytes, Function<I, R> read, JobRetries retries) {
        return new AbstractIterator<>() {
            private final Queue<FutureTask<R>> started = new ArrayDeque<>();
            private int next;

            @Override
            protected @Nullable R computeNext() {
                for (; next < items.size() && started.size() < WINDOW; next++) {
                    I item = items.get(next);
                    FutureTask<R> task = new FutureTask<>(() -> read.apply(item));
                    if (!started.isEmpty() && !admission.tryStart(bytes.applyAsLong(item), task)) {
                        break;
                    }
                    started.add(task);
                }
                if (started.isEmpty()) {
                    return endOfData();
                }
                I oldest = items.get(next - started.size());
                return retries.run(() -> result(started.remove()), () -> read.apply(oldest));
            }
        };
    }

    /** Runs a read unless another thread has begun it, so the store's timeout bounds the wait. */
    private static <R> R result(FutureTask<R> task) {
        task.run();
        try {
            return task.get();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw StoreFaults.stopping();
        } catch (ExecutionException e) {
            Throwables.throwIfUnchecked(Objects.requireNonNull(e.getCause()));
            throw new IllegalStateException(e);
        }
    }
}
