package io.millrace.broker.queue.worker;

import io.millrace.replication.state.queue.QueueChange.Kind;

/**
 * A worker's request to settle a message, or a range of messages.
 *
 * @param to the first offset after the range; more than one message only with ACK and attempt 1
 * @param delayMillis delay before the next attempt; -1: the queue's setting. For a listener's ack, it is how long
 *     the leader may wait for another write with which the ack can share an entry
 */
public record Settling(Kind kind, int partition, long offset, long to, int attempt, long delayMillis, String reason) {
    /** Maximum number of messages in one ack. */
    public static final int MOST = 10_000;

    /** The longest time for which an ack waits for another write. */
    public static final long ACK_PATIENCE_MILLIS = 2;

    /** Creates the settlement of one message. */
    public static Settling of(Kind kind, int partition, long offset, int attempt, long delayMillis) {
        return new Settling(kind, partition, offset, offset + 1, attempt, delayMillis, "");
    }

    public boolean isRun() {
        return to > offset + 1;
    }
}
