package io.millrace.broker.queue.worker;

/**
 * How a worker takes messages on one stream.
 *
 * @param isPolling the worker only asks for single messages, and does not count as a consumer
 * @param isBound pings extend the worker's leases, and the end of its stream ends them
 * @param isListener the stream serves a client of a protocol listener. Its calls wait until this broker has loaded the
 *     queue, and it ends when the broker unloads the queue
 * @param priority the worker gets messages only while no worker with a higher one can take them
 * @param isExclusive the worker must be the only consumer
 */
public record WorkerOptions(boolean isPolling, boolean isBound, boolean isListener, int priority, boolean isExclusive) {
    public static final WorkerOptions DEFAULT = new WorkerOptions(false, false, false, 0, false);

    /** For a listener's session that pulls single messages, or only settles. */
    public static final WorkerOptions POLLING_LISTENER = new WorkerOptions(true, false, true, 0, false);

    /** Returns the options of a listener's consumer. */
    public static WorkerOptions consumer(int priority, boolean isExclusive) {
        return new WorkerOptions(false, false, true, priority, isExclusive);
    }
}
