package io.millrace.broker.queue.worker;

/**
 * How a worker takes messages on one stream.
 *
 * @param isPolling the worker only asks for single messages, and does not count as a consumer
 * @param isBound pings extend the worker's leases, and the end of its stream ends them
 * @param leasesAhead messages are leased before the worker has credit for them: see {@link LeasesAhead}
 */
public record WorkerOptions(boolean isPolling, boolean isBound, boolean leasesAhead) {
    public static final WorkerOptions DEFAULT = polling(false);

    public static WorkerOptions polling(boolean isPolling) {
        return new WorkerOptions(isPolling, false, false);
    }
}
