package io.millrace.client;

import java.time.Duration;

/**
 * Limits on a queue's waiting messages. Count and size limits apply per partition. Excess messages are removed lowest
 * priority first, then oldest first.
 *
 * @param timeToLive how long after its timestamp a message expires, at most 3,650 days; zero for no limit
 * @param maxMessages the maximum number of messages that await their first delivery; 0 for no limit
 * @param maxBytes the maximum size of those messages, estimated from the average record size; 0 for no limit
 * @param discard whether expired and excess messages are discarded instead of dead-lettered
 */
public record QueueLimits(Duration timeToLive, long maxMessages, long maxBytes, boolean discard) {
    /** No limits. */
    public static final QueueLimits NONE = new QueueLimits(Duration.ZERO, 0, 0, false);

    public QueueLimits withTimeToLive(Duration next) {
        return new QueueLimits(next, maxMessages, maxBytes, discard);
    }

    public QueueLimits withMaxMessages(long next) {
        return new QueueLimits(timeToLive, next, maxBytes, discard);
    }

    public QueueLimits withMaxBytes(long next) {
        return new QueueLimits(timeToLive, maxMessages, next, discard);
    }

    public QueueLimits withDiscard(boolean next) {
        return new QueueLimits(timeToLive, maxMessages, maxBytes, next);
    }
}
