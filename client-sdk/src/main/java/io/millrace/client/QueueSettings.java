package io.millrace.client;

import java.time.Duration;

/**
 * The configuration of a work queue.
 *
 * @param lease the lease duration, from 1 s to 12 h; it cannot be changed later. {@link QueueWorker} renews leases
 *     automatically
 * @param maxFailures the number of failures after which a message is dead-lettered; 0 retries indefinitely
 * @param keyed whether messages with the same key are delivered one at a time, in order
 * @param retryDelay the delay before the first retry
 * @param maxRetryDelay the maximum retry delay
 * @param paused whether delivery is suspended
 * @param lookAhead the number of ready messages per partition that the broker reads ahead, from 1 to 100,000;
 *     priorities apply only within this window
 * @param limits limits on the age, number and size of waiting messages
 * @param deadLetterTopic the topic to which dead-lettered messages are moved, with the reason in their headers; if
 *     empty, they stay in the queue
 */
public record QueueSettings(
        Duration lease,
        int maxFailures,
        boolean keyed,
        Backoff backoff,
        Duration retryDelay,
        Duration maxRetryDelay,
        boolean paused,
        int lookAhead,
        QueueLimits limits,
        String deadLetterTopic) {

    /** A keyed queue with a 1-minute lease, at most 20 failures, and exponential backoff from 1 s to 1 minute. */
    public static final QueueSettings DEFAULT = new QueueSettings(
            Duration.ofMinutes(1),
            20,
            true,
            Backoff.EXPONENTIAL,
            Duration.ofSeconds(1),
            Duration.ofMinutes(1),
            false,
            1_000,
            QueueLimits.NONE,
            "");

    /** How the retry delay grows with each failure. */
    public enum Backoff {
        FIXED,
        LINEAR,
        EXPONENTIAL
    }

    public QueueSettings withLease(Duration to) {
        return new QueueSettings(
                to, maxFailures, keyed, backoff, retryDelay, maxRetryDelay, paused, lookAhead, limits, deadLetterTopic);
    }

    public QueueSettings withMaxFailures(int to) {
        return new QueueSettings(
                lease, to, keyed, backoff, retryDelay, maxRetryDelay, paused, lookAhead, limits, deadLetterTopic);
    }

    public QueueSettings withKeyed(boolean to) {
        return new QueueSettings(
                lease, maxFailures, to, backoff, retryDelay, maxRetryDelay, paused, lookAhead, limits, deadLetterTopic);
    }

    public QueueSettings withRetries(Backoff kind, Duration first, Duration longest) {
        return new QueueSettings(
                lease, maxFailures, keyed, kind, first, longest, paused, lookAhead, limits, deadLetterTopic);
    }

    public QueueSettings withPaused(boolean to) {
        return new QueueSettings(
                lease, maxFailures, keyed, backoff, retryDelay, maxRetryDelay, to, lookAhead, limits, deadLetterTopic);
    }

    public QueueSettings withLookAhead(int to) {
        return new QueueSettings(
                lease, maxFailures, keyed, backoff, retryDelay, maxRetryDelay, paused, to, limits, deadLetterTopic);
    }

    public QueueSettings withLimits(QueueLimits to) {
        return new QueueSettings(
                lease, maxFailures, keyed, backoff, retryDelay, maxRetryDelay, paused, lookAhead, to, deadLetterTopic);
    }

    /** Returns a copy with this dead-letter topic, or with none if it is empty. */
    public QueueSettings withDeadLetterTopic(String to) {
        return new QueueSettings(
                lease, maxFailures, keyed, backoff, retryDelay, maxRetryDelay, paused, lookAhead, limits, to);
    }
}
