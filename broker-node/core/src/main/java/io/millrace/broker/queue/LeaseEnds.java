package io.millrace.broker.queue;

import com.google.common.collect.Lists;
import io.millrace.broker.queue.source.FeedLog;
import io.millrace.broker.queue.worker.Settled;
import io.millrace.broker.queue.worker.Settling;
import io.millrace.broker.queue.worker.Worker;
import io.millrace.broker.queue.worker.WorkerListener;
import io.millrace.error.Fault;
import io.millrace.replication.state.queue.QueueChange.Kind;
import io.millrace.replication.state.queue.QueueChange.Settlement;
import io.millrace.replication.state.queue.QueueRecord;
import io.millrace.replication.state.queue.QueueRecord.State;
import io.millrace.replication.state.queue.QueueResult.Outcome;
import io.millrace.replication.state.queue.QueueResult.Verdict;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Ends or extends leases as workers settle them, and ends leases that expire. Runs on the queues' thread.
 *
 * @param resource the partition
 * @param onRefused called when {@link #takeBack} has to be called again later
 */
record LeaseEnds(
        LiveQueue queue, String resource, FeedLog log, KnownRecords known, QueueWriter writer, Runnable onRefused) {
    /** Maximum number of leases that one command ends or renews. */
    private static final int MAX_AT_ONCE = 500;

    /** Maximum number of settlements with a reason of this broker that fit into one command. */
    private static final int MAX_WITH_REASON = 400;

    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /** The pause between attempts to end a lease that an open transaction keeps. */
    private static final long TRANSACTION_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    /**
     * Settles messages for a worker.
     *
     * @param isAccepted whether a settlement can be written now
     * @param answer called with the results, in the order of {@code wanted}
     */
    void settle(Worker worker, List<Settling> wanted, Predicate<Settling> isAccepted, Consumer<List<Settled>> answer) {
        List<Settled> results = new ArrayList<>();
        List<Settlement> settlements = new ArrayList<>();
        List<Integer> places = new ArrayList<>();
        Settled notReady = Settled.failed(log.notReady());
        for (Settling one : wanted) {
            Lease lease = known.leases().get(one.offset());
            if (lease != null
                    && one.kind() == Kind.EXTEND
                    && one.attempt() == lease.attempt()
                    && !worker.isConsumer()) {
                lease.keep();
            }
            if (isAccepted.test(one)) {
                places.add(results.size());
                settlements.add(Settlements.wanted(one, lease, known::reason, queue.settings()));
            }
            results.add(notReady);
        }
        if (settlements.isEmpty()) {
            answer.accept(results);
            return;
        }
        write(
                settlements,
                worker,
                worker.options().isListener() ? Settlements.patienceNanos(wanted) : 0,
                outcomes -> {
                    for (int i = 0; i < outcomes.size(); i++) {
                        int at = places.get(i);
                        results.set(at, Settlements.answer(wanted.get(at), outcomes.get(i), resource));
                    }
                    answer.accept(results);
                },
                fault -> {
                    places.forEach(at -> results.set(at, Settled.failed(fault)));
                    answer.accept(results);
                });
    }

    /** Extends all leases of a bound worker, and reports the extended ones to it. */
    void renew(Worker worker, int partition, long asOfPing) {
        List<Settling> all = known.leases().of(worker).stream()
                .map(lease -> Settling.of(Kind.EXTEND, partition, lease.job().offset(), lease.attempt(), 0))
                .toList();
        WorkerListener line = worker.line();
        for (List<Settling> some : Lists.partition(all, MAX_AT_ONCE)) {
            settle(worker, some, any -> true, results -> {
                List<Settling> extended = IntStream.range(0, some.size())
                        .filter(i -> results.get(i).fault() == null)
                        .mapToObj(some::get)
                        .toList();
                if (!extended.isEmpty()) {
                    line.renewed(asOfPing, extended);
                }
            });
        }
    }

    /** Ends the leases that have expired. */
    void takeBack(long now) {
        write(known.leases().over(now, MAX_AT_ONCE).stream()
                .map(lease -> Settlements.overdue(lease, queue.settings()))
                .toList());
    }

    /** Writes settlements whose result no caller waits for. */
    void write(List<Settlement> settlements) {
        for (List<Settlement> some : Lists.partition(settlements, MAX_WITH_REASON)) {
            write(some, null, 0, outcomes -> {}, fault -> {});
        }
    }

    /** @param by the worker that holds the lease after an extension */
    private void write(
            List<Settlement> settlements,
            @Nullable Worker by,
            long patienceNanos,
            Consumer<List<Outcome>> then,
            Consumer<Fault> failed) {
        List<Lease> touched = new ArrayList<>();
        for (Settlement one : settlements) {
            known.leases().addTo(touched, one.from(), one.to());
        }
        touched.forEach(Lease::written);
        writer.settle(new WriteDraft.Request(
                settlements,
                by == null || by.options().isListener(),
                patienceNanos,
                outcomes -> {
                    for (int i = 0; i < settlements.size(); i++) {
                        apply(settlements.get(i), outcomes.get(i), by);
                    }
                    touched.forEach(lease -> {
                        lease.answered();
                        known.leases().lookAt(lease.endNanos());
                    });
                    then.accept(outcomes);
                },
                fault -> {
                    touched.forEach(Lease::answered);
                    // Some leases may have expired meanwhile, and were skipped. Check them after a pause, since the
                    // next write may fail as this one did.
                    known.leases().lookAt(queue.nanos() + PAUSE_NANOS);
                    onRefused.run();
                    failed.accept(fault);
                }));
    }

    private void apply(Settlement settlement, Outcome outcome, @Nullable Worker by) {
        if (settlement.to() == settlement.from() + 1) {
            apply(outcome, by);
        } else if (outcome.verdict() != Verdict.LEASE_EXPIRED) { // else the worker settles each by itself
            for (long offset = settlement.from(); offset < settlement.to(); offset++) {
                Lease lease = known.leases().remove(offset);
                if (lease != null) {
                    known.done(lease.job());
                }
            }
        }
    }

    private void apply(Outcome outcome, @Nullable Worker by) {
        QueueRecord record = outcome.record();
        Lease lease = known.leases().get(record.offset());
        // An outcome is older than the lease if that was refused at first.
        if (lease == null || (record.state() == State.READY && record.attempt() < lease.attempt())) {
            return;
        }
        if (record.state() == State.LEASED) {
            if (outcome.verdict() == Verdict.DONE && by != null) {
                known.leases().extend(lease, by, queue.nanos() + queue.leaseNanos());
            } else if (outcome.verdict() == Verdict.IN_TRANSACTION) {
                lease.holdUntil(queue.nanos() + TRANSACTION_NANOS);
            }
            return;
        }
        known.leases().remove(record.offset());
        if (record.state() == State.READY) {
            known.back(lease.job(), record);
        } else {
            known.done(lease.job());
            if (record.state() == State.DEAD) {
                queue.died();
            }
        }
    }
}
