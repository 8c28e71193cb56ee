package io.millrace.client.queue;

/**
 * Settings of a queue worker.
 *
 * @param concurrency number of concurrent handlers
 * @param batch maximum number of messages per call of a handler
 * @param drainNanos how long handlers may run after the worker was stopped
 * @param isTransactional whether handlers ack their messages in a transaction before they return
 */
public record JobSettings(
        String queue,
        String topic,
        String clientId,
        int concurrency,
        int batch,
        long leaseNanos,
        long drainNanos,
        boolean isTransactional) {
    /** The maximum credit that brokers accept. */
    private static final int MOST = 10_000;

    /** Returns how many messages can be processed concurrently. */
    int capacity() {
        return (int) Math.min(MOST, (long) concurrency * batch);
    }
}
