package io.millrace.broker.queue.worker;

import io.millrace.v1.QueueMessageCounts;

/**
 * The message counts of a queue at its leader.
 *
 * @param ready messages that wait for a worker
 * @param unacked messages that are leased
 * @param delivered deliveries by this broker since it started, including the {@code redelivered} ones
 * @param acked since the queue was created
 * @param readyBytes the size of the ready messages; complete only if the queue is strict and has a limit in bytes
 */
public record QueueStats(
        long ready, long unacked, int consumers, long delivered, long redelivered, long acked, long readyBytes) {
    public static final QueueStats NONE = new QueueStats(0, 0, 0, 0, 0, 0);

    /** Creates counts without a size. */
    public QueueStats(long ready, long unacked, int consumers, long delivered, long redelivered, long acked) {
        this(ready, unacked, consumers, delivered, redelivered, acked, 0);
    }

    public static QueueStats of(QueueMessageCounts wire) {
        return new QueueStats(
                wire.getReady(),
                wire.getUnacked(),
                wire.getConsumers(),
                wire.getDelivered(),
                wire.getRedelivered(),
                wire.getAcked(),
                wire.getReadyBytes());
    }

    public QueueMessageCounts toWire() {
        return QueueMessageCounts.newBuilder()
                .setReady(ready)
                .setUnacked(unacked)
                .setConsumers(consumers)
                .setDelivered(delivered)
                .setRedelivered(redelivered)
                .setAcked(acked)
                .setReadyBytes(readyBytes)
                .build();
    }

    public QueueStats plus(QueueStats other) {
        return new QueueStats(
                ready + other.ready,
                unacked + other.unacked,
                consumers + other.consumers,
                delivered + other.delivered,
                redelivered + other.redelivered,
                acked + other.acked,
                readyBytes + other.readyBytes);
    }
}
