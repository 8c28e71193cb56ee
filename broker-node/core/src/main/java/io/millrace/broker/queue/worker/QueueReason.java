package io.millrace.broker.queue.worker;

/** Why messages of a partition are not delivered. The first reason that applies is reported. */
public enum QueueReason {
    LED_ELSEWHERE("Another broker leads the partition, or it has no leader."),
    MIRRORED("The queue is a copy from another cluster, and delivers nothing until its topic is promoted."),
    QUEUE_PAUSED("The queue is paused. Run 'millrace queue resume' to resume it."),
    STORE_UNREADABLE(
            "The queue waits for messages that cannot be read from the object store, and continues when they can."),
    NO_WORKERS("The queue has no consumers: no worker is connected to the broker that leads the partition."),
    BEGINNING("The partition's new leader is loading the queue."),
    ALL_DONE("All messages have been processed."),
    ALL_LEASED(
            "All deliverable messages are leased to workers, or are waiting behind a leased message with the same key."),
    PARENT_UNFINISHED("The partition was added, and its parent has unfinished messages with the same keys."),
    NOT_DUE("The remaining messages are not due yet: they are waiting for a retry, or were published with a delay."),
    KEYS_PARKED("The remaining messages have parked keys. Run 'millrace queue unpark' to resume their delivery."),
    WORKERS_BUSY("All workers are busy: none is requesting more messages."),
    BEING_DELIVERED("Messages are being delivered.");

    private final String sentence;

    QueueReason(String sentence) {
        this.sentence = sentence;
    }

    public String sentence() {
        return sentence;
    }

    /**
     * The delivery status of one partition.
     *
     * @param waiting records in memory that wait; the log may contain more
     * @param leased records with workers, as far as is known
     * @param consumers workers that wait for messages: see {@link Worker#isConsumer}
     * @param dueInMillis time until the next message is due, if the reason is NOT_DUE
     * @param detail sentences with the figures behind the reason; empty: none
     */
    public record Standing(
            int partition,
            QueueReason reason,
            long waiting,
            long leased,
            int consumers,
            long dueInMillis,
            String detail) {
        public static Standing of(int partition, QueueReason reason) {
            return new Standing(partition, reason, 0, 0, 0, 0, "");
        }

        /** Returns the same figures with a reason that takes precedence. */
        public Standing but(QueueReason first) {
            return new Standing(partition, first, waiting, leased, consumers, 0, "");
        }

        public Standing withConsumers(int count) {
            return new Standing(partition, reason, waiting, leased, count, dueInMillis, detail);
        }

        /** Returns the text that is shown to operators. */
        public String message() {
            return detail.isEmpty() ? reason.sentence() : reason.sentence() + " " + detail;
        }
    }
}
