package io.millrace.broker.queue;

import io.millrace.broker.queue.source.FeedLog;
import io.millrace.broker.queue.source.RecordSource;
import io.millrace.broker.queue.state.Job;
import io.millrace.broker.queue.worker.Worker;
import io.millrace.record.LogRecord;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.function.Consumer;

/** Chooses which records are delivered next, and to which workers. Runs on the queues' thread. */
record JobSelector(LiveQueue queue, KnownRecords known, FeedLog log, RecordSource source) {
    /** Maximum number of records in one log entry. */
    static final int MOST = 2_000;

    /** Maximum number of these records that need a row. */
    private static final int MOST_ROWS = 500;

    /** Takes as many records from the backlog as workers want. They count as leased from now on. */
    List<Job> choose(long now) {
        int wanted = Math.min(MOST, queue.wanted());
        List<Job> jobs = new ArrayList<>();
        int rows = 0;
        Job next = wanted == 0 ? null : known.backlog().take(now);
        while (next != null) {
            jobs.add(next);
            rows += next.facts().priority() > 0 || known.hasRow(next.offset()) ? 1 : 0;
            next = jobs.size() == wanted || rows == MOST_ROWS
                    ? null
                    : known.backlog().take(now);
        }
        return jobs;
    }

    /**
     * Assigns chosen records to workers.
     *
     * @param then called with the offers; at once if all records are in memory
     */
    void offer(List<Job> jobs, Consumer<List<Offer>> then) {
        Map<Long, LogRecord> records = new HashMap<>();
        TreeSet<Long> unread = new TreeSet<>();
        for (Job job : jobs) {
            LogRecord record = known.recent().take(job.offset());
            if (record == null) {
                unread.add(job.offset());
            } else {
                records.put(job.offset(), record);
            }
        }
        if (unread.isEmpty()) {
            then.accept(offers(jobs, records));
        } else {
            log.read(() -> source.get(unread), found -> {
                records.putAll(found);
                then.accept(offers(jobs, records));
            });
        }
    }

    private List<Offer> offers(List<Job> jobs, Map<Long, LogRecord> records) {
        List<Offer> offers = new ArrayList<>(jobs.size());
        // Adjacent records go to one worker, which can ack them as one range.
        int share = queue.share(jobs.size());
        int left = 0;
        Worker worker = null;
        for (Job job : jobs) {
            LogRecord record = records.get(job.offset());
            if (record != null && (worker == null || left <= 0 || worker.wanted() == 0)) {
                worker = queue.next();
                left = worker == null ? 0 : Math.max(share, worker.deliverySize(queue.nanos()));
            }
            left--;
            if (record == null) {
                offers.add(Offer.unreadable(job));
            } else if (worker == null) {
                known.recent().put(record);
                known.backlog().back(job, job.attempt(), job.failures(), queue.nanos());
            } else {
                offers.add(Offer.to(worker, job, record));
            }
        }
        return offers;
    }
}
