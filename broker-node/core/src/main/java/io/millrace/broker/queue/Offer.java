package io.millrace.broker.queue;

import io.millrace.broker.queue.state.Job;
import io.millrace.broker.queue.worker.Reservation;
import io.millrace.broker.queue.worker.Worker;
import io.millrace.record.LogRecord;
import org.jspecify.annotations.Nullable;

/**
 * A record that is delivered to a worker once its lease is in the log.
 *
 * @param worker null: the record cannot be read, and becomes a dead message
 * @param record null also while it is being loaded
 * @param asOfPing the worker's last ping that was read before the offer
 * @param period the period of the worker's credit: see {@link Worker#period}
 */
record Offer(
        Job job, @Nullable Worker worker, @Nullable LogRecord record, Reservation memory, long asOfPing, int period) {
    /** Creates an offer and takes its size from the worker's credit. */
    static Offer to(Worker worker, Job job, @Nullable LogRecord record, Reservation memory) {
        worker.take(job.wireBytes());
        return new Offer(job, worker, record, memory, worker.lastPing(), worker.period());
    }

    /** Returns the offer with its record. Without one, the delivery is cancelled. */
    Offer loaded(@Nullable LogRecord found) {
        if (found != null) {
            return new Offer(job, worker, found, memory, asOfPing, period);
        }
        takeBack();
        return new Offer(job, null, null, Reservation.NONE, 0, 0);
    }

    /** Cancels the delivery, and returns its memory and the worker's credit. */
    void takeBack() {
        memory.close();
        if (worker != null) {
            worker.giveBack(job.wireBytes(), period);
        }
    }
}
