package io.millrace.broker.queue.worker;

import io.millrace.broker.queue.state.Job;
import io.millrace.record.LogRecord;
import org.jspecify.annotations.Nullable;

/**
 * A record that is delivered to a worker once its lease is committed.
 *
 * @param line the worker's stream at the time of the assignment
 * @param record null: it is not loaded yet, or cannot be read
 * @param asOfPing the worker's last ping that was read before the assignment
 * @param period the period of the worker's credit: see {@link Worker#period}
 */
public record Assignment(
        Job job,
        Worker worker,
        WorkerListener line,
        @Nullable LogRecord record,
        Reservation memory,
        long asOfPing,
        int period) {
    /** Assigns a record, and takes its size from the worker's credit. */
    public static Assignment to(Worker worker, Job job, Reservation memory) {
        worker.take(job.wireBytes());
        return new Assignment(job, worker, worker.line(), null, memory, worker.lastPing(), worker.period());
    }

    public Assignment with(@Nullable LogRecord loaded) {
        return new Assignment(job, worker, line, loaded, memory, asOfPing, period);
    }

    /** Whether the worker can still take the record. The credit of a listener holds for one stream only. */
    @SuppressWarnings("ReferenceEquality") // A listener object stands for one stream.
    public boolean isWanted() {
        return worker.isConnected()
                && (worker.line() == line || !worker.options().isListener());
    }

    /** Cancels the delivery, and returns its memory and the worker's credit. */
    public void cancel() {
        memory.close();
        worker.giveBack(job.wireBytes(), period);
    }
}
