package io.millrace.client;

/**
 * Processes the records of a {@link Subscription}. Returning normally marks a record as processed. If the handler
 * throws, the record is retried after a backoff, up to the configured number of attempts. An interrupt means that the
 * subscription is closing and its drain timeout has expired.
 *
 * <p>With several workers, the handler is called concurrently, but never concurrently for the same key.
 */
@FunctionalInterface
public interface RecordHandler {
    void handle(ConsumerRecord record) throws Exception;
}
