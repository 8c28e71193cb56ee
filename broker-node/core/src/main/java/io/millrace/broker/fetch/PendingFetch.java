package io.millrace.broker.fetch;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.millrace.broker.access.Caller;
import io.millrace.broker.metadata.routing.Partitions.Place;
import io.millrace.error.FaultException;
import io.millrace.replication.PartitionStatus;
import io.millrace.replication.PartitionWatch;
import io.millrace.replication.extent.BlockPendingException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * One query of a consumer, from the request to the answer, in two phases. <em>Waiting</em> holds no memory. The fetch
 * watches its partitions, and notifies once that it is readable. That is when about {@code minBytes} are available, a
 * part has an error, or the time is over. <em>Reading</em> reads the records, when the front-end has memory for the
 * answer.
 *
 * <p>Offloaded records count as available once their block is in memory. The fetch waits a second for that, whatever
 * the query's wait is. A part whose block is still being loaded gets no records.
 *
 * <p>Thread safe; no method blocks. Watches call on apply threads, which only wake the event loop of the connection. A
 * small query is checked and read there, as far as memory has the answer. Everything else runs on the reader threads.
 */
public final class PendingFetch {
    private final Fetches fetches;
    private final PartChecks checks;
    private final ReadOrder order;
    private final int first;
    private final FetchQuery query;
    private final AtomicBoolean isReadable = new AtomicBoolean();
    private final Executor loop;
    private final Check quickCheck;
    private final Check fullCheck;
    private final Object lock = new Object();
    private volatile boolean isAbandoned;
    private volatile PendingBlocks pending = PendingBlocks.NONE;

    /** Null before the start. */
    private volatile @Nullable Runnable onReadable;

    @GuardedBy("lock")
    private final List<PartitionWatch> watches = new ArrayList<>();

    @GuardedBy("lock")
    private @Nullable ScheduledFuture<?> timer;

    @GuardedBy("lock")
    private boolean isClosed;

    PendingFetch(Fetches fetches, Caller caller, FetchQuery query, ReadOrder order, Executor loop) {
        this.fetches = fetches;
        this.checks = new PartChecks(fetches, caller);
        this.order = order;
        this.first = order.first(query.parts());
        this.query = query;
        this.loop = isSmall() ? loop : fetches.executor;
        this.quickCheck = new Check(this.loop, this::checkInMemory);
        this.fullCheck = new Check(fetches.executor, this::checkFully);
    }

    /** A check whether the wait is over. It is in the queue of its executor at most once. */
    private final class Check {
        private final AtomicBoolean isQueued = new AtomicBoolean();
        private final Executor executor;
        private final Runnable task;

        Check(Executor executor, Runnable task) {
            this.executor = executor;
            this.task = task;
        }

        void submit() {
            if (!isReadable.get() && isQueued.compareAndSet(false, true)) {
                executor.execute(this::run);
            }
        }

        private void run() {
            // Clear the flag first, so that records that arrive during the check cause another one.
            isQueued.set(false);
            if (!isReadable.get()) {
                task.run();
            }
        }
    }

    private boolean isSmall() {
        return query.parts().size() <= QueryReader.MAX_LOOP_PARTS;
    }

    /**
     * Starts the wait; called once. {@code whenReadable} runs once, on the event loop, a reader thread or this thread,
     * perhaps before this returns. It does not run if the fetch was abandoned before.
     */
    public void start(Runnable whenReadable) {
        onReadable = whenReadable;
        fetches.waiting.add(this);
        if (isAbandoned) {
            fetches.waiting.remove(this);
        } else if (isSmall()) {
            begin();
        } else {
            fetches.executor.execute(this::begin);
        }
    }

    private void begin() {
        if (fetches.hasObjectStore && PendingBlocks.arePossible(query, first, checks)) {
            fetches.executor.execute(this::requestBlocks);
        } else {
            waitFor(query.waitNanos());
        }
    }

    private void requestBlocks() {
        pending = PendingBlocks.request(query, first, checks);
        if (pending.isEmpty()) {
            waitFor(query.waitNanos());
        } else if (keep(pending.watch(() -> loop.execute(this::endWait)))) {
            waitFor(BlockPendingException.RETRY_NANOS);
        }
    }

    private void waitFor(long waitNanos) {
        if (fetches.isStopping || waitNanos <= 0 || hasEnough((part, place) -> PartChecks.storedStatus(place))) {
            endWait();
            return;
        }
        watchAll();
        synchronized (lock) {
            if (!isClosed) {
                timer = fetches.timers.schedule(() -> loop.execute(this::endWait), waitNanos, TimeUnit.NANOSECONDS);
            }
        }
        // Check again, since no watch reported records that arrived after the first check and before the watch.
        checkInMemory();
    }

    private void watchAll() {
        for (FetchQuery.Part part : query.parts()) {
            try {
                Place place = checks.place(part);
                if (!keep(place.shard().watch(place.id(), quickCheck::submit))) {
                    return;
                }
            } catch (FaultException e) {
                // The next read returns the part's fault.
                endWait();
                return;
            }
        }
    }

    /** Keeps a watch until the wait ends. False: it has ended, and the watch is closed. */
    private boolean keep(PartitionWatch watch) {
        synchronized (lock) {
            if (!isClosed) {
                return watches.add(watch);
            }
        }
        watch.close();
        return false;
    }

    /** Ends the wait if there are enough records. If memory cannot rule out a fault, a reader thread looks for it. */
    private void checkInMemory() {
        if (hasEnough((part, place) -> PartChecks.storedStatus(place))) {
            endWait();
        } else if (!query.parts().stream().allMatch(this::isValidInMemory)) {
            fullCheck.submit();
        }
    }

    private boolean isValidInMemory(FetchQuery.Part part) {
        try {
            return checks.statusInMemory(part, checks.place(part)) != null;
        } catch (FaultException e) {
            return false;
        }
    }

    private void checkFully() {
        if (hasEnough(checks::checkedStatus)) {
            endWait();
        }
    }

    /** Ends the wait: the fetch is readable with the available records. No effect before the start. */
    public void endWait() {
        Runnable receiver = onReadable;
        if (receiver != null && isReadable.compareAndSet(false, true)) {
            close();
            receiver.run();
        }
    }

    /** Ends a fetch whose answer is not needed any more. */
    public void abandon() {
        isAbandoned = true;
        close();
    }

    private void close() {
        List<PartitionWatch> open;
        synchronized (lock) {
            isClosed = true;
            open = List.copyOf(watches);
            watches.clear();
            if (timer != null) {
                timer.cancel(false);
                timer = null;
            }
        }
        open.forEach(PartitionWatch::close);
        fetches.waiting.remove(this);
    }

    /**
     * Whether enough bytes are available, estimated from the partition's mean record size. It is exact for whether
     * there are any records. A fault counts as enough.
     */
    private boolean hasEnough(BiFunction<FetchQuery.Part, Place, PartitionStatus> statuses) {
        long bytes = 0;
        for (FetchQuery.Part part : query.parts()) {
            try {
                PartitionStatus status = statuses.apply(part, checks.place(part));
                bytes += pending.has(part) ? 0 : part.backlogBytes(status, query.isolation());
                if (bytes > 0 && (bytes >= query.minBytes() || !pending.isEmpty())) {
                    return true;
                }
            } catch (FaultException e) {
                return true;
            }
        }
        return false;
    }

    /** Estimates the size of the records that a read would return now; 0: there are none. */
    public long availableBytes() {
        return Math.min(
                query.maxBytes(),
                query.parts().stream().mapToLong(this::availableBytes).sum());
    }

    private long availableBytes(FetchQuery.Part part) {
        try {
            return Math.min(
                    part.backlogBytes(PartChecks.storedStatus(checks.place(part)), query.isolation()), part.maxBytes());
        } catch (FaultException e) {
            return 0; // the read returns the fault
        }
    }

    /** Reads the available records, as {@link QueryReader} describes. */
    public <T> CompletableFuture<T> read(int allowedBytes, Function<FetchResult, T> respond) {
        List<FetchQuery.Part> parts = query.parts();
        return new QueryReader(fetches, checks, query, first, allowedBytes, () -> isAbandoned).read(result -> {
            int served = result.servedParts();
            if (served > 0) {
                order.advance(parts, served == parts.size() ? null : parts.get((first + served) % parts.size()));
            }
            return respond.apply(result);
        });
    }
}
