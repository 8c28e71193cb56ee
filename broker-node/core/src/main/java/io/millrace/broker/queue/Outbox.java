package io.millrace.broker.queue;

import io.millrace.broker.queue.source.AppendLease;
import io.millrace.broker.queue.source.DelayedRecords;
import io.millrace.broker.queue.source.RowWatch;
import io.millrace.broker.queue.state.Job;
import io.millrace.broker.queue.worker.Assignment;
import io.millrace.broker.queue.worker.Delivery;
import io.millrace.broker.queue.worker.Worker;
import io.millrace.record.LogRecord;
import io.millrace.record.ReservedHeaders;
import io.millrace.replication.state.queue.QueueChange.Settlement;
import io.millrace.replication.state.queue.QueueRecord;
import io.millrace.replication.state.queue.QueueRecord.State;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Holds assigned records until their leases are committed, and then delivers them. Used on the queues' thread. */
final class Outbox {
    private final LiveQueue queue;
    private final int partition;
    private final KnownRecords known;
    private final DelayedRecords later;
    private final RowWatch rows;
    private final QueueWriter writer;
    private final LeaseEnds ends;
    private final Consumer<RowWatch.Known> onPurge;
    private final Map<Worker, List<Delivery>> committed = new LinkedHashMap<>();
    private final Map<Worker, Long> asOfPing = new HashMap<>();
    private int unwritten;
    private int rereads;
    private long count;

    /** @param onPurge called with the rows after a lease has revealed a purge */
    Outbox(
            LiveQueue queue,
            int partition,
            KnownRecords known,
            DelayedRecords later,
            RowWatch rows,
            LeaseEnds ends,
            Consumer<RowWatch.Known> onPurge) {
        this.queue = queue;
        this.partition = partition;
        this.known = known;
        this.later = later;
        this.rows = rows;
        this.writer = ends.writer();
        this.ends = ends;
        this.onPurge = onPurge;
    }

    /**
     * Delivers loaded records: at once if they were leased with their append, or else after their leases are written.
     *
     * @param purgedMicros the last purge that was known when they were assigned
     */
    void add(List<Assignment> assigned, long purgedMicros, AppendLease appendLease) {
        if (isEmpty()
                && assigned.stream()
                        .allMatch(one -> appendLease.covers(one.job().offset(), purgedMicros) && needsNoWrite(one))) {
            start(assigned, List.of());
            send();
            return;
        }
        unwritten++;
        writer.lease(new WriteDraft.Leasing(
                assigned.stream().map(Assignment::job).toList(),
                leased -> {
                    unwritten--;
                    if (leased.purgedMicros() == purgedMicros) {
                        start(assigned, leased.again());
                    } else {
                        reread(assigned);
                    }
                },
                () -> {
                    unwritten--;
                    assigned.forEach(Assignment::cancel);
                }));
    }

    /**
     * A native worker times its lease from a ping that has to precede the lease. Credit that an uncommitted ack may have
     * freed has to wait for that ack.
     */
    private boolean needsNoWrite(Assignment one) {
        return one.worker().options().isListener()
                && !known.hasRow(one.job().offset())
                && one.worker().wanted() >= writer.settling();
    }

    boolean isEmpty() {
        return unwritten == 0 && !isRereading();
    }

    /** Whether records are about to return to the backlog, so that no later ones may be assigned. */
    boolean isRereading() {
        return rereads > 0;
    }

    /** Returns a counter that rises with each delivery. */
    long count() {
        return count;
    }

    /** Some of the records were purged after their assignment. The rows say which. */
    private void reread(List<Assignment> assigned) {
        List<Job> jobs = assigned.stream().map(Assignment::job).toList();
        assigned.forEach(Assignment::cancel);
        rereads++;
        rows.refresh(now -> {
            rereads--;
            jobs.forEach(job -> known.backlog().back(job, job.attempt(), job.failures(), queue.nanos()));
            onPurge.accept(now);
            queue.releaseUnused();
        });
    }

    /** @param again the rows of the records that have one, as committed in the log */
    private void start(List<Assignment> assigned, List<QueueRecord> again) {
        Map<Long, QueueRecord> standing = new HashMap<>();
        again.forEach(record -> standing.put(record.offset(), record));
        List<Settlement> undelivered = new ArrayList<>();
        long now = queue.nanos();
        long end = now + queue.leaseNanos();
        for (Assignment one : assigned) {
            QueueRecord row = standing.get(one.job().offset());
            if (row != null && row.state() != State.LEASED) {
                one.cancel();
                overtaken(one.job(), row);
                continue;
            }
            Lease lease = new Lease(one.job(), one.worker(), row == null ? 1 : row.attempt(), now, end);
            known.leases().add(lease);
            LogRecord record = one.record();
            String problem = record == null ? null : headerProblem(record);
            if (problem != null) {
                one.cancel();
                undelivered.add(Settlements.rejected(lease, "The header " + problem + "."));
            } else if (record != null && one.isWanted()) {
                commit(one, record, lease.attempt());
            } else {
                one.cancel();
                undelivered.add(
                        record == null
                                ? Settlements.rejected(lease, QueueRecord.UNREADABLE)
                                : Settlements.undelivered(lease));
            }
        }
        ends.write(undelivered);
    }

    /**
     * Returns why a record must not be delivered without an operator's decision, or null. A redriven record has a reason, and
     * is delivered. Share groups and AMQP queues deliver any record, because they may drop dead ones.
     */
    private @Nullable String headerProblem(LogRecord record) {
        String problem = ReservedHeaders.deliveryProblem(record.headers());
        return problem == null
                        || queue.isOfShareGroup()
                        || queue.isStrict()
                        || !known.reason(record.offset()).isEmpty()
                ? null
                : problem;
    }

    private void commit(Assignment one, LogRecord record, int attempt) {
        List<Delivery> deliveries = committed.get(one.worker());
        if (deliveries == null) {
            deliveries = new ArrayList<>();
            committed.put(one.worker(), deliveries);
            asOfPing.put(one.worker(), one.asOfPing());
        }
        deliveries.add(new Delivery(
                partition, record, attempt, one.job().failures(), known.reason(record.offset()), one.memory()));
        queue.counts().add(attempt);
    }

    /** Drops a job that was settled meanwhile, or that an operator has rescheduled or returned. */
    private void overtaken(Job job, QueueRecord row) {
        known.done(job);
        if (row.isLater()) {
            later.add(row);
        } else if (row.state() == State.READY) {
            known.add(row);
        }
    }

    /** Delivers the records whose leases have started, in one call for each worker. */
    void send() {
        for (Worker worker : List.copyOf(committed.keySet())) {
            count++;
            worker.deliver(
                    Objects.requireNonNull(asOfPing.remove(worker)), Objects.requireNonNull(committed.remove(worker)));
        }
    }
}
