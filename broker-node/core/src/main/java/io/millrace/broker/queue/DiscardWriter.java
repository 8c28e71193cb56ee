package io.millrace.broker.queue;

import io.millrace.broker.coordinator.CoordinatorThread;
import io.millrace.broker.queue.source.FeedLog;
import io.millrace.broker.queue.state.Job;
import io.millrace.replication.state.queue.QueueChange;
import io.millrace.replication.state.queue.QueueChange.Cause;
import io.millrace.replication.state.queue.QueueChange.Retired;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Writes to the log which records are discarded. Discards that are not written when this ends are found again by the
 * next leader. Used on the queues' thread.
 */
final class DiscardWriter {
    /** Maximum number of records in one log entry. */
    private static final int MAX_AT_ONCE = 500;

    /** Number of unwritten discards at which no more records are read. */
    private static final int MANY = 5_000;

    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private final LiveQueue queue;
    private final FeedLog log;
    private final CoordinatorThread thread;
    private final Deque<Open> open = new ArrayDeque<>();
    private boolean isWriting;

    private record Open(Cause cause, Retired record) {}

    DiscardWriter(LiveQueue queue, FeedLog log, CoordinatorThread thread) {
        this.queue = queue;
        this.log = log;
        this.thread = thread;
    }

    void add(Cause cause, List<Job> jobs) {
        jobs.forEach(job -> open.add(new Open(cause, new Retired(job.offset(), job.facts()))));
        write();
    }

    boolean isDone() {
        return open.isEmpty();
    }

    boolean isBusy() {
        return open.size() >= MANY;
    }

    private void write() {
        if (isWriting || open.isEmpty() || log.isClosed()) {
            return;
        }
        isWriting = true;
        Cause cause = open.element().cause();
        List<Retired> some = open.stream()
                .limit(MAX_AT_ONCE)
                .takeWhile(one -> one.cause() == cause)
                .map(Open::record)
                .toList();
        boolean isKept = !queue.settings().limits().discard();
        log.write(
                new QueueChange.Retire(some, cause, isKept, reason(cause)),
                result -> {
                    isWriting = false;
                    some.forEach(one -> open.remove());
                    if (isKept) {
                        queue.died();
                    }
                    write();
                },
                fault -> {
                    isWriting = false;
                    thread.after(PAUSE_NANOS, this::write);
                });
    }

    private static String reason(Cause cause) {
        return switch (cause) {
            case TIME_OVER -> "No worker finished it in time.";
            case TOO_MANY -> "The queue held more messages than it is to.";
        };
    }
}
