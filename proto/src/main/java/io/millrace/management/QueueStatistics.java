package io.millrace.management;

/**
 * The messages and consumers of a queue, at all brokers.
 *
 * @param leader the broker that leads the queue's first partition
 * @param delivered includes redeliveries
 * @param dead the dead and expired messages that the queue keeps
 * @param oldestMillis the age of the oldest unfinished message; 0 if none is ready or unacked
 * @param heldMillis the age of the oldest message for which the topic's retention or compaction waits; 0: none
 */
public record QueueStatistics(
        int leader,
        long ready,
        long unacked,
        int consumers,
        Rate published,
        Rate delivered,
        Rate redelivered,
        Rate acked,
        long dead,
        long oldestMillis,
        long heldMillis) {
    public static final QueueStatistics ZERO =
            new QueueStatistics(0, 0, 0, 0, Rate.ZERO, Rate.ZERO, Rate.ZERO, Rate.ZERO, 0, 0, 0);

    /** Returns the sum of two queues, with the leader of this one. */
    public QueueStatistics plus(QueueStatistics other) {
        return new QueueStatistics(
                leader,
                ready + other.ready,
                unacked + other.unacked,
                consumers + other.consumers,
                published.plus(other.published),
                delivered.plus(other.delivered),
                redelivered.plus(other.redelivered),
                acked.plus(other.acked),
                dead + other.dead,
                Math.max(oldestMillis, other.oldestMillis),
                Math.max(heldMillis, other.heldMillis));
    }

    /** A counter of messages or bytes, and how fast it has recently grown. */
    public record Rate(long total, double perSecond) {
        public static final Rate ZERO = new Rate(0, 0);

        public Rate plus(Rate other) {
            return new Rate(total + other.total, perSecond + other.perSecond);
        }
    }
}
