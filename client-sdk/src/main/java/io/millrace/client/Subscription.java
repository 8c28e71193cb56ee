package io.millrace.client;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Delivers records to a handler as they arrive, until it is closed: see {@link MillraceClient#subscribe}. Thread safe.
 *
 * <p>Records of one key are handled in order, one at a time. Records without a key are independent of each other. The
 * group's committed position never passes an unfinished record. Records that were finished ahead of that position are
 * committed as well. So after a restart, only records that were finished within the last commit interval are handled
 * again.
 */
public final class Subscription implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Subscription.class);

    /** How long handlers may take to end after an interrupt. */
    private static final long INTERRUPTED_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final RecordFeeder intake;
    private final PartitionSource allotment;
    private final WorkQueue queue;
    private final Duration drainTimeout;
    private final List<Thread> workers;
    private final Runnable afterwards;
    private final Thread reader;
    private final CompletableFuture<@Nullable Void> ended = new CompletableFuture<>();
    private volatile boolean closing;

    /** @param afterwards runs when all handlers have ended */
    Subscription(
            RecordFeeder intake,
            PartitionSource allotment,
            WorkQueue queue,
            Duration drainTimeout,
            List<Thread> workers,
            Runnable afterwards,
            String name) {
        this.intake = intake;
        this.allotment = allotment;
        this.queue = queue;
        this.drainTimeout = drainTimeout;
        this.workers = workers;
        this.afterwards = afterwards;
        this.reader = new Thread(this::run, name);
        reader.setDaemon(true);
    }

    void start() {
        workers.forEach(Thread::start);
        reader.start();
    }

    private void run() {
        RuntimeException failure = null;
        try {
            while (!closing) {
                round();
            }
        } catch (RuntimeException e) {
            failure = e;
        }
        try {
            finish();
        } catch (RuntimeException e) {
            if (failure == null) {
                failure = e;
            } else {
                failure.addSuppressed(e);
            }
        }
        if (failure == null) {
            ended.complete(null);
        } else {
            LOG.error("A subscription has ended", failure);
            ended.completeExceptionally(failure);
        }
    }

    private void round() {
        intake.runOrders();
        long untilNext = allotment.round();
        try {
            intake.read(untilNext);
        } catch (MillraceException e) {
            if (!allotment.isSettled(e)) {
                throw e;
            }
        }
    }

    /**
     * Waits for running handlers and commits the finished records; the next owner of the partitions handles the rest.
     */
    private void finish() {
        queue.retire();
        if (!queue.awaitQuiet(drainTimeout.toNanos())) {
            LOG.warn("Handlers that still run are interrupted: they have had {}", drainTimeout);
            workers.forEach(Thread::interrupt);
            queue.awaitQuiet(INTERRUPTED_NANOS);
        }
        try {
            allotment.finish();
        } finally {
            queue.end();
            intake.close();
            afterwards.run();
        }
    }

    /** Returns the number of records that were read and are not finished. Records of parked keys do not count. */
    public int inFlight() {
        return queue.inFlight();
    }

    /**
     * Returns the number of offsets between the positions and the ends of all partitions, as of the last commit
     * interval. It is never negative.
     */
    public long lag() {
        return allotment.lag();
    }

    /** Returns the parked keys: each has a record that has failed permanently. */
    public List<ParkedKey> parked() {
        return queue.parked();
    }

    /**
     * Soon retries the failed record of a parked key, and then handles the records behind it. Does nothing if the key
     * is not parked any more.
     */
    public void retry(ParkedKey key) {
        intake.order(() -> intake.resume(key, false));
    }

    /**
     * Discards the failed record of a parked key, and soon handles the records behind it. Does nothing if the key is
     * not parked any more.
     */
    public void skip(ParkedKey key) {
        intake.order(() -> intake.resume(key, true));
    }

    /**
     * Waits until the subscription has ended, because another thread has closed it or because it has failed.
     *
     * @throws MillraceException if the subscription has failed, such as {@link FencedException} if another member has
     *     claimed its partitions
     */
    public void await() throws InterruptedException {
        try {
            ended.get();
        } catch (ExecutionException e) {
            throw e.getCause() instanceof RuntimeException known ? known : new IllegalStateException(e.getCause());
        }
    }

    /**
     * Waits as {@link #await()} does, at most for the timeout.
     *
     * @return false if the subscription is still running
     * @throws MillraceException if the subscription has failed
     */
    public boolean await(Duration timeout) throws InterruptedException {
        try {
            ended.get(timeout.toNanos(), TimeUnit.NANOSECONDS);
            return true;
        } catch (TimeoutException e) {
            return false;
        } catch (ExecutionException e) {
            throw e.getCause() instanceof RuntimeException known ? known : new IllegalStateException(e.getCause());
        }
    }

    /** Waits for the end and returns the failure that caused it; {@code null}: the subscription was closed. */
    @Nullable
    RuntimeException awaitOutcome() {
        try {
            ended.join();
            return null;
        } catch (CompletionException e) {
            return e.getCause() instanceof RuntimeException known ? known : e;
        }
    }

    /** Starts to close the subscription, without waiting as {@link #close} does. */
    void closeSoon() {
        closing = true;
        queue.retire();
        intake.wakeup();
    }

    /**
     * Stops starting handlers, waits for running ones up to the drain timeout, and commits the finished records.
     * Returns when all of this is done, or at once if a handler calls it. Does not throw an earlier failure of the
     * subscription: {@link #await} does.
     */
    @Override
    public void close() {
        closeSoon();
        if (!workers.contains(Thread.currentThread())) {
            ended.handle((done, error) -> true).join();
        }
    }
}
