package io.millrace.broker.queue;

import io.millrace.broker.queue.source.FeedLog;
import io.millrace.broker.queue.source.RecordSource;
import io.millrace.broker.queue.state.Backlog;
import io.millrace.broker.queue.state.Job;
import io.millrace.broker.queue.worker.Delivery;
import io.millrace.broker.queue.worker.Reservation;
import io.millrace.broker.queue.worker.Worker;
import io.millrace.record.LogRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Chooses which records are delivered next, and to which workers. A record is chosen only with memory for its delivery,
 * and is loaded afterwards. A worker without memory is skipped; a record never is. Used on the queues' thread.
 */
final class JobSelector {
    /** Maximum number of records in one log entry. */
    static final int MOST = 2_000;

    /** Maximum number of these records that need a row. */
    private static final int MAX_ROWS = 500;

    private final LiveQueue queue;
    private final KnownRecords known;
    private final FeedLog log;
    private final RecordSource source;
    private final Runnable onMeasured;
    private boolean isMeasuring;

    /** The offers that wait for their records. */
    private List<Offer> loading = List.of();

    /** @param onMeasured called when {@link #choose} has learned sizes that it waited for */
    JobSelector(LiveQueue queue, KnownRecords known, FeedLog log, RecordSource source, Runnable onMeasured) {
        this.queue = queue;
        this.known = known;
        this.log = log;
        this.source = source;
        this.onMeasured = onMeasured;
    }

    /** @param record null: it cannot be read */
    static void measure(Job job, @Nullable LogRecord record) {
        job.measured(record == null ? 0 : Delivery.sizeOf(record), record == null ? 0 : Delivery.memoryOf(record));
    }

    /** Assigns as many records as workers have credit and memory for. They count as leased from now on. */
    List<Offer> choose(long now) {
        Backlog backlog = known.backlog();
        int wanted = Math.min(MOST, queue.wanted());
        // Adjacent records go to one worker, which can ack them as one range.
        int share = wanted == 0 ? 0 : queue.share(Math.min(wanted, backlog.ready(now)));
        List<Offer> offers = new ArrayList<>();
        Worker worker = null;
        int left = 0;
        for (int rows = 0; offers.size() < wanted && rows < MAX_ROWS; left--) {
            Job job = backlog.take(now);
            if (job == null) {
                break;
            }
            if (!job.isMeasured()) {
                backlog.untake(job);
                measureNext(Math.min(MAX_ROWS, wanted), now);
                break;
            }
            Reservation memory = worker != null && left > 0 && worker.wanted() > 0
                    ? worker.memory().take(job.memoryBytes())
                    : null;
            if (worker == null || memory == null) {
                LiveQueue.Receiver next = queue.next(job.memoryBytes(), backlog.ready(now) + 1);
                if (next == null) {
                    backlog.untake(job);
                    break;
                }
                worker = next.worker();
                memory = next.memory();
                left = Math.max(share, worker.deliverySize(now));
            }
            offers.add(Offer.to(worker, job, known.recent().take(job.offset()), memory));
            rows += job.facts().priority() > 0 || known.hasRow(job.offset()) ? 1 : 0;
        }
        return offers;
    }

    /** Reads the sizes of the next records. They stay in the backlog meanwhile. */
    private void measureNext(int count, long now) {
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
        log.load(memory -> source.get(unknown.navigableKeySet(), memory), found -> {
            isMeasuring = false;
            unknown.headMap(found.end())
                    .forEach((offset, job) -> measure(job, found.records().get(offset)));
            found.records().values().forEach(known.recent()::put);
            onMeasured.run();
        });
    }

    /**
     * Loads the records of offers. Their reservations pay for them.
     *
     * @param then called with the complete offers; at once if all records are in memory
     */
    void load(List<Offer> offers, Consumer<List<Offer>> then) {
        loading = offers;
        NavigableSet<Long> unread = new TreeSet<>();
        for (Offer offer : offers) {
            if (offer.worker() != null && offer.record() == null) {
                unread.add(offer.job().offset());
            }
        }
        if (unread.isEmpty()) {
            loading = List.of();
            then.accept(offers);
            return;
        }
        log.load(memory -> source.get(unread, memory), found -> {
            Set<Long> read = unread.headSet(found.end());
            load(
                    offers.stream()
                            .map(offer -> read.contains(offer.job().offset())
                                    ? offer.loaded(
                                            found.records().get(offer.job().offset()))
                                    : offer)
                            .toList(),
                    then);
        });
    }

    /** Cancels the offers that wait for their records, since the feed has ended. */
    void close() {
        List<Offer> cancelled = loading;
        loading = List.of();
        cancelled.forEach(Offer::takeBack);
    }
}
