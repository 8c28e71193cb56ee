package io.millrace.broker.queue;

import io.millrace.broker.queue.source.DelayedRecords;
import io.millrace.broker.queue.source.FeedLog;
import io.millrace.broker.queue.source.ShardTime;
import io.millrace.broker.queue.state.Job;
import io.millrace.replication.state.queue.FirstLeases;
import io.millrace.replication.state.queue.OffsetRuns;
import io.millrace.replication.state.queue.QueueChange;
import io.millrace.replication.state.queue.QueueChange.Delayed;
import io.millrace.replication.state.queue.QueueChange.Range;
import io.millrace.replication.state.queue.QueueRecord;
import io.millrace.replication.state.queue.QueueResult;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import java.util.stream.Stream;

/**
 * Writes leases to the log before their records are delivered ({@link QueueChange.Lease}). So a leader that was
 * replaced without noticing it delivers nothing more, and the next leader knows which records workers may have. The
 * same entries contain what was found in the log: offsets without a record, and delayed records. Used on the queues'
 * thread.
 */
final class LeaseWrites {
    /** Maximum number of items of each kind in one log entry. */
    private static final int MAX_AT_ONCE = 500;

    private static final int MANY_LATER = 1_000;

    private final FeedLog log;
    private final ShardTime shardTime;
    private final KnownRecords known;
    private final DelayedRecords later;
    private final List<Range> holes = new ArrayList<>();
    private final List<Delayed> delayed = new ArrayList<>();

    /** The first offset from which on no record was delivered. */
    private long horizon;

    LeaseWrites(FeedLog log, ShardTime shardTime, KnownRecords known, DelayedRecords later) {
        this.log = log;
        this.shardTime = shardTime;
        this.known = known;
        this.later = later;
    }

    void begin(long firstHorizon) {
        horizon = firstHorizon;
    }

    /** Adds offsets that have no record, or none that is to be delivered. */
    void hole(Range offsets) {
        holes.add(offsets);
    }

    boolean hasHoles() {
        return !holes.isEmpty();
    }

    /** Adds a record that is not to be delivered before it is due. */
    void later(Delayed record) {
        delayed.add(record);
    }

    boolean hasLater() {
        return !delayed.isEmpty();
    }

    /** Whether too many delayed records wait to be written: no more should then be read. */
    boolean isBehind() {
        return delayed.size() >= MANY_LATER;
    }

    /** Discards selected delayed records that are not written yet, and returns their offsets. */
    List<Long> forgetLater(LongPredicate which) {
        List<Long> some =
                delayed.stream().map(Delayed::offset).filter(which::test).toList();
        delayed.removeIf(one -> which.test(one.offset()));
        return some;
    }

    /**
     * Writes the leases of offered records, if any, and what was found in the log.
     *
     * @param then called with the committed result
     * @param refused called if none of the records may be delivered
     * @return false: there was nothing to write
     */
    boolean write(List<Offer> offers, Consumer<QueueResult.Leased> then, Runnable refused) {
        List<Delayed> postponed = some(delayed);
        List<Range> gaps = some(holes);
        if (offers.isEmpty() && postponed.isEmpty() && gaps.isEmpty()) {
            return false;
        }
        List<Long> again = new ArrayList<>();
        OffsetRuns first = new OffsetRuns();
        List<Delayed> urgent = new ArrayList<>();
        long to = horizon;
        for (Offer offer : offers) {
            Job job = offer.job();
            if (known.hasRow(job.offset())) {
                again.add(job.offset());
            } else if (job.facts().priority() > 0 && job.offset() >= horizon) {
                // A row of its own lets the record overtake others without raising the horizon above them. The next
                // leader would assume that all records below the horizon were delivered.
                urgent.add(new Delayed(job.offset(), 0, job.facts()));
                again.add(job.offset());
            } else {
                first.add(job.offset(), job.offset() + 1);
                to = Math.max(to, job.offset() + 1);
            }
        }
        FirstLeases fresh = new FirstLeases(horizon, first);
        horizon = to;
        log.write(
                new QueueChange.Lease(to, again, gaps, both(postponed, urgent), fresh),
                result -> {
                    QueueResult.Leased leased = (QueueResult.Leased) result;
                    urgent.forEach(one -> known.gotRow(one.offset()));
                    shardTime.heard(leased.timeMicros());
                    postponed.forEach(one -> later.add(QueueRecord.delayed(one, leased.timeMicros())));
                    then.accept(leased);
                },
                fault -> {
                    holes.addAll(gaps);
                    delayed.addAll(postponed);
                    refused.run();
                });
        return true;
    }

    /** Removes and returns as many items as fit into one log entry. */
    private static <T> List<T> some(List<T> all) {
        List<T> first = all.subList(0, Math.min(all.size(), MAX_AT_ONCE));
        List<T> taken = List.copyOf(first);
        first.clear();
        return taken;
    }

    private static <T> List<T> both(List<T> some, List<T> more) {
        return Stream.concat(some.stream(), more.stream()).toList();
    }
}
