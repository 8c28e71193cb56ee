package io.millrace.broker.queue.worker;

/** Counts this broker's deliveries of one queue. Used on the queues' thread. */
public final class DeliveryCounts {
    private long delivered;
    private long redelivered;

    public void add(int attempt) {
        delivered++;
        redelivered += attempt > 1 ? 1 : 0;
    }

    public QueueStats stats(int consumers) {
        return new QueueStats(0, 0, consumers, delivered, redelivered, 0);
    }
}
