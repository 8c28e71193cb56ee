package io.millrace.broker.queue;

import io.millrace.broker.queue.source.DelayedRecords;
import io.millrace.broker.queue.state.Job;
import io.millrace.broker.queue.worker.Delivery;
import io.millrace.broker.queue.worker.Worker;
import io.millrace.record.LogRecord;
import io.millrace.replication.state.queue.QueueChange.Settlement;
import io.millrace.replication.state.queue.QueueRecord;
import io.millrace.replication.state.queue.QueueRecord.State;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** Delivers offered records to workers, once the log contains their leases. Runs on the queues' thread. */
final class LeaseStarter {
    private final LiveQueue queue;
    private final int partition;
    private final KnownRecords known;
    private final DelayedRecords later;
    private long count;

    LeaseStarter(LiveQueue queue, int partition, KnownRecords known, DelayedRecords later) {
        this.queue = queue;
        this.partition = partition;
        this.known = known;
        this.later = later;
    }

    /** Returns a counter that rises with each delivery. */
    long count() {
        return count;
    }

    /**
     * Starts the leases of the offered records, and delivers the records.
     *
     * @param again the rows of the records that have one, as committed in the log
     * @return settlements that end at once the leases of records that reached no worker
     */
    List<Settlement> deliver(List<Offer> offers, List<QueueRecord> again) {
        Map<Long, QueueRecord> standing = new HashMap<>();
        again.forEach(record -> standing.put(record.offset(), record));
        Map<Worker, List<Delivery>> deliveries = new LinkedHashMap<>();
        Map<Worker, Long> asOf = new HashMap<>();
        List<Settlement> undelivered = new ArrayList<>();
        Worker last = null;
        List<Delivery> ofLast = new ArrayList<>();
        long end = queue.nanos() + queue.leaseNanos();
        for (Offer offer : offers) {
            QueueRecord row = standing.get(offer.job().offset());
            if (row != null && row.state() != State.LEASED) {
                offer.takeBack();
                overtaken(offer.job(), row);
                continue;
            }
            Lease lease = new Lease(offer.job(), offer.worker(), row == null ? 1 : row.attempt(), end);
            known.leases().add(lease);
            if (offer.worker() == null) {
                undelivered.add(Settlements.unreadable(lease));
            } else if (!offer.worker().isConnected()) {
                offer.takeBack();
                undelivered.add(Settlements.undelivered(lease));
            } else {
                if (offer.worker() != last) {
                    last = offer.worker();
                    ofLast = deliveries.computeIfAbsent(last, any -> new ArrayList<>());
                    asOf.putIfAbsent(last, offer.asOfPing());
                }
                ofLast.add(delivery(lease, offer));
            }
        }
        count += deliveries.size();
        deliveries.forEach((worker, some) -> worker.deliver(asOf.getOrDefault(worker, 0L), some));
        return undelivered;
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

    private Delivery delivery(Lease lease, Offer offer) {
        LogRecord record = Objects.requireNonNull(offer.record());
        return new Delivery(
                partition,
                record,
                lease.attempt(),
                lease.job().failures(),
                known.reason(record.offset()),
                offer.memory());
    }
}
