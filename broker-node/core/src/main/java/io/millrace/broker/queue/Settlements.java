package io.millrace.broker.queue;

import io.millrace.broker.metadata.image.QueueEntry;
import io.millrace.broker.queue.state.Job;
import io.millrace.broker.queue.worker.Settled;
import io.millrace.broker.queue.worker.Settling;
import io.millrace.broker.queue.worker.Worker;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.replication.state.queue.QueueChange.Kind;
import io.millrace.replication.state.queue.QueueChange.Settlement;
import io.millrace.replication.state.queue.QueueRecord;
import io.millrace.replication.state.queue.QueueResult.Outcome;
import io.millrace.replication.state.queue.QueueResult.Verdict;
import io.millrace.replication.state.queue.RecordFacts;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/** Builds the settlement that is written when a lease ends, by request of the worker or by expiry. Stateless. */
final class Settlements {
    private Settlements() {}

    /**
     * @param lease null: it has ended already, or is not known here
     * @param lastReasons by offset
     */
    static Settlement wanted(
            Settling wanted, @Nullable Lease lease, LongFunction<String> lastReasons, QueueEntry.Settings settings) {
        if (wanted.kind() == Kind.ACK) { // no fields of an acked message are kept
            return new Settlement(Kind.ACK, wanted.offset(), wanted.to(), wanted.attempt(), 0, "", RecordFacts.NONE);
        }
        int failures = lease == null ? 1 : lease.job().failures() + 1;
        // An empty reason keeps the last one, but a message that a worker returns is no longer unreadable.
        boolean isRepaired = wanted.kind() != Kind.EXTEND
                && lastReasons.apply(wanted.offset()).equals(QueueRecord.UNREADABLE);
        long usualDelay = wanted.kind() == Kind.RETRY ? settings.retryDelayMillis(failures) : 0;
        return of(
                wanted.kind(),
                wanted.offset(),
                wanted.attempt(),
                wanted.delayMillis() >= 0 ? wanted.delayMillis() : usualDelay,
                isRepaired && wanted.reason().isEmpty() ? "No reason given." : reasonOf(wanted),
                lease == null ? RecordFacts.NONE : lease.job().facts());
    }

    /** Returns how long a listener's settlements may wait to share an entry with another write. Only acks can wait. */
    static long patienceNanos(List<Settling> wanted) {
        long millis = Settling.ACK_PATIENCE_MILLIS;
        for (Settling one : wanted) {
            millis = Math.min(millis, one.kind() == Kind.ACK ? one.delayMillis() : 0);
        }
        return TimeUnit.MILLISECONDS.toNanos(Math.max(0, millis));
    }

    /** Quotes a reason that would mark the record as {@link QueueRecord#isUnreadable unreadable}. */
    private static String reasonOf(Settling wanted) {
        return wanted.reason().equals(QueueRecord.UNREADABLE) ? '"' + wanted.reason() + '"' : wanted.reason();
    }

    /**
     * Settles a lease that has expired. If an earlier leader granted it, or if it is unclaimed, this is not a failure:
     * the record may have reached no worker. The end of a bound worker's stream is no failure either.
     */
    static Settlement overdue(Lease lease, QueueEntry.Settings settings) {
        Job job = lease.job();
        Worker holder = lease.holder();
        if (holder == null || (holder.isBound() && !holder.isConnected())) {
            return undelivered(lease);
        }
        return of(
                Kind.EXPIRE,
                job.offset(),
                lease.attempt(),
                settings.retryDelayMillis(job.failures() + 1),
                holder.isConnected() ? "The worker did not settle it in time." : "The worker went away.",
                job.facts());
    }

    /** Settles a lease whose worker disconnected before the delivery: no worker has the record. */
    static Settlement undelivered(Lease lease) {
        return of(
                Kind.LOSE,
                lease.job().offset(),
                lease.attempt(),
                0,
                "",
                lease.job().facts());
    }

    /** Makes a record dead before any worker has received it. */
    static Settlement rejected(Lease lease, String reason) {
        return of(
                Kind.REJECT,
                lease.job().offset(),
                lease.attempt(),
                0,
                reason,
                lease.job().facts());
    }

    private static Settlement of(
            Kind kind, long offset, int attempt, long delayMillis, String reason, RecordFacts facts) {
        return new Settlement(
                kind, offset, offset + 1, attempt, TimeUnit.MILLISECONDS.toMicros(delayMillis), reason, facts);
    }

    /** @param resource the partition */
    static Settled answer(Settling wanted, Outcome outcome, String resource) {
        if (outcome.verdict() == Verdict.IN_TRANSACTION) {
            return Settled.failed(Fault.of(
                    ErrorCode.TRANSACTION_NOT_READY,
                    resource,
                    "An open transaction has acked the message. Try again when it has ended."));
        }
        if (outcome.verdict() != Verdict.LEASE_EXPIRED) {
            return new Settled(null, outcome.verdict() == Verdict.ALREADY, outcome.record());
        }
        Fault fault = Fault.of(
                ErrorCode.LEASE_EXPIRED,
                resource,
                "Attempt " + wanted.attempt() + " of the message at offset " + wanted.offset()
                        + " has ended. The message is now "
                        + outcome.record().state() + ", attempt "
                        + outcome.record().attempt() + ".");
        return new Settled(fault, false, outcome.record());
    }
}
