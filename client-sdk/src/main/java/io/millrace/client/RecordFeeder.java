package io.millrace.client;

import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads records while the {@link WorkQueue} has capacity. Owned by the subscription's reader thread, which alone uses
 * the consumer; other threads send it {@linkplain #order orders}.
 */
final class RecordFeeder {
    private static final Logger LOG = LoggerFactory.getLogger(RecordFeeder.class);

    private final Consumer consumer;
    private final WorkQueue queue;
    private final int maxParked;

    /** Partitions that are paused because they have too many records behind parked keys. */
    private final Set<TopicPartition> paused = new HashSet<>();

    private final Queue<Runnable> orders = new ConcurrentLinkedQueue<>();

    /** @param maxParked reading of a partition pauses when it has this many records behind parked keys */
    RecordFeeder(Consumer consumer, WorkQueue queue, int maxParked) {
        this.consumer = consumer;
        this.queue = queue;
        this.maxParked = maxParked;
    }

    /** Runs a task on the reader's thread soon. Any thread may call it. */
    void order(Runnable action) {
        orders.add(action);
        wakeup();
    }

    /** Interrupts the wait of {@link #read}. Any thread may call it. */
    void wakeup() {
        queue.callOff();
        consumer.wakeup();
    }

    void runOrders() {
        for (Runnable each = orders.poll(); each != null; each = orders.poll()) {
            each.run();
        }
    }

    /** Reads as many records as the queue accepts. Waits for capacity and for records, at most for the timeout each. */
    void read(long timeoutNanos) {
        int room = queue.awaitRoom(timeoutNanos);
        if (room > 0) {
            List<ConsumerRecord> records = consumer.poll(Duration.ofNanos(timeoutNanos), room);
            queue.add(records);
            paused.retainAll(consumer.assignment());
            records.stream().map(ConsumerRecord::topicPartition).distinct().forEach(this::holdBack);
        }
    }

    private void holdBack(TopicPartition partition) {
        boolean isFull = queue.left(partition) >= maxParked;
        if (isFull && paused.add(partition)) {
            LOG.warn(
                    "Paused partition {}: {} records are blocked by parked keys. Retry or skip some keys to"
                            + " resume",
                    partition,
                    maxParked);
            consumer.pause(Set.of(partition));
        } else if (!isFull && paused.remove(partition)) {
            consumer.resume(Set.of(partition));
        }
    }

    /** Resumes a parked key: its records are read again. */
    void resume(ParkedKey key, boolean skip) {
        TopicPartition partition = key.topicPartition();
        OptionalLong from = queue.resume(partition, key.offset(), skip);
        if (from.isPresent() && from.getAsLong() < consumer.position(partition)) {
            consumer.seek(partition, from.getAsLong());
        }
        if (paused.contains(partition)) {
            holdBack(partition);
        }
    }

    void close() {
        consumer.close();
    }
}
