package io.millrace.broker.queue.source;

import io.millrace.broker.metadata.image.Topic;

/**
 * Topics whose work queues are strict. The highest priority always goes first, without a turn for the oldest message. The
 * maximum size holds for the exact size of the waiting values. What a worker has credit for does not count as waiting.
 * After its last worker, a queue stays active until its next messages have expired, if they have a time to live.
 * A purge leaves the messages that workers have alone.
 */
public final class StrictQueues {
    private StrictQueues() {}

    public static boolean areOn(Topic topic) {
        return topic.queueConfig().isStrict();
    }
}
