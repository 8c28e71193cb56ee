package io.millrace.client.lanes;

import io.millrace.time.Backoff;

/**
 * How failed records are retried.
 *
 * @param attempts maximum number of attempts, including the first
 * @param parkedNanos after this time a parked key is retried; 0: never
 */
public record Retries(int attempts, Backoff backoff, long parkedNanos) {
    public Retries(int attempts, Backoff backoff) {
        this(attempts, backoff, 0);
    }
}
