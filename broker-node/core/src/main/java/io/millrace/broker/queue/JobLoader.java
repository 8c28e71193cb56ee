package io.millrace.broker.queue;

import io.millrace.broker.queue.source.FeedLog;
import io.millrace.broker.queue.source.RecordSource;
import io.millrace.broker.queue.state.Job;
import io.millrace.broker.queue.worker.Assignment;
import io.millrace.broker.queue.worker.Delivery;
import io.millrace.record.LogRecord;
import io.millrace.replication.state.queue.QueueChange.Range;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Reads the sizes of records before they are assigned, and their bodies afterwards. Used on the queues' thread. */
final class JobLoader {
    private final KnownRecords known;
    private final FeedLog log;
    private final RecordSource source;
    private final Consumer<Range> holes;
    private final Runnable onRead;
    private final List<Runnable> afterLoad = new ArrayList<>();
    private boolean isMeasuring;

    /** The assignments that wait for their records. */
    private List<Assignment> loading = List.of();

    /**
     * @param holes receives offsets whose records were deleted
     * @param onRead called after each read
     */
    JobLoader(KnownRecords known, FeedLog log, RecordSource source, Consumer<Range> holes, Runnable onRead) {
        this.known = known;
        this.log = log;
        this.source = source;
        this.holes = holes;
        this.onRead = onRead;
    }

    /** @param record null: it cannot be read */
    static void measure(Job job, @Nullable LogRecord record) {
        job.measured(record == null ? 0 : Delivery.sizeOf(record), record == null ? 0 : Delivery.memoryOf(record));
    }

    /** Reads the sizes of the next records. They stay in the backlog meanwhile. */
    void measureNext(int count, long now) {
        if (isMeasuring) {
            return;
        }
        List<Job> next = Stream.generate(() -> known.backlog().take(now))
                .limit(count)
                .takeWhile(Objects::nonNull)
                .toList();
        next.forEach(known.backlog()::untake);
        NavigableMap<Long, Job> unknown = new TreeMap<>();
        next.stream().filter(job -> !job.isMeasured()).forEach(job -> unknown.put(job.offset(), job));
        isMeasuring = true;
        log.load(memory -> source.getFound(unknown.navigableKeySet(), memory), found -> {
            isMeasuring = false;
            unknown.headMap(found.end())
                    .forEach((offset, job) -> measure(job, found.records().get(offset)));
            found.records().values().forEach(record -> known.recent().put(record, found.version()));
            onRead.run();
        });
    }

    /**
     * Loads the records of assignments. Their reservations pay for them.
     *
     * @param then called with the complete assignments, unless all are deleted; at once if all records are in memory
     */
    void load(List<Assignment> assigned, Consumer<List<Assignment>> then) {
        List<Assignment> all = new ArrayList<>(assigned.size());
        NavigableSet<Long> unread = new TreeSet<>();
        known.recent().invalidateBefore(source.version());
        long logStart = source.logStart();
        for (Assignment one : assigned) {
            long offset = one.job().offset();
            LogRecord cached = known.recent().take(offset);
            if (cached == null || offset < logStart) {
                all.add(one);
                unread.add(offset);
            } else {
                all.add(one.with(cached));
            }
        }
        read(all, unread, then);
    }

    private void read(List<Assignment> all, NavigableSet<Long> unread, Consumer<List<Assignment>> then) {
        if (unread.isEmpty()) {
            loading = List.of();
            if (!all.isEmpty()) {
                then.accept(all);
            }
            endLoad();
            return;
        }
        loading = all;
        log.load(memory -> source.getFound(unread, memory), found -> {
            all.replaceAll(one -> one.record() != null
                    ? one
                    : one.with(found.records().get(one.job().offset())));
            all.removeIf(one -> unread.contains(one.job().offset()) && skipIfDeleted(one, found));
            read(all, new TreeSet<>(unread.tailSet(found.end())), then);
            onRead.run();
        });
    }

    /**
     * Skips a record that was deleted after the scan found it, as the scan would have. One with a row becomes a dead
     * message instead, since it has been delivered or scheduled.
     */
    private boolean skipIfDeleted(Assignment one, RecordSource.Selected found) {
        long offset = one.job().offset();
        if (!found.isDeleted(offset) || known.hasRow(offset)) {
            return false;
        }
        one.cancel();
        known.done(one.job());
        holes.accept(new Range(offset, offset + 1));
        return true;
    }

    /** Runs a task when the current load has ended; at once if there is none. */
    void afterLoad(Runnable task) {
        afterLoad.add(task);
        if (!isLoading()) {
            endLoad();
        }
    }

    private void endLoad() {
        afterLoad.forEach(Runnable::run);
        afterLoad.clear();
    }

    boolean isLoading() {
        return !loading.isEmpty();
    }

    /** Cancels the assignments that wait for their records, since the feed has ended. */
    void close() {
        List<Assignment> cancelled = loading;
        loading = List.of();
        cancelled.forEach(Assignment::cancel);
        endLoad();
    }
}
