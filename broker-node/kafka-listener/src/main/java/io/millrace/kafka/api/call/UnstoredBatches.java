package io.millrace.kafka.api.call;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.millrace.broker.name.TopicName;
import io.millrace.record.BatchHeader;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Semaphore;

/**
 * The batches of idempotent producers that one connection sent and that are not stored: they are unanswered, or were
 * refused and not sent again. A new producer has several batches in flight. If the first one is refused, the broker
 * must not store the second one, though Kafka lets an unknown producer begin at any sequence. Thread safe.
 */
public final class UnstoredBatches implements AutoCloseable {
    /** The approximate memory of one batch, if it is the only one of its producer. */
    public static final int BATCH_BYTES = 512;

    /** The batches that each connection may record without the shared quota. */
    private static final int FREE_BATCHES = 64;

    /** More than any client has in flight for one partition. */
    private static final int MAX_BATCHES = 100;

    private final Object lock = new Object();

    @GuardedBy("lock")
    private final Map<Key, Sent> producers = new HashMap<>();

    private final Semaphore quota;

    @GuardedBy("lock")
    private int batches;

    /** Whether a batch could not be recorded. No later one is then known to be the first. */
    @GuardedBy("lock")
    private boolean isIncomplete;

    /** @param quota of batches, shared by all connections */
    public UnstoredBatches(Semaphore quota) {
        this.quota = quota;
    }

    private record Key(String topic, int partition, long producer) {}

    /** @param sequences in the order in which the batches were sent first */
    private record Sent(short epoch, Set<Integer> sequences) {}

    /**
     * Records a batch. Returns whether it is the first one of its producer that is not stored.
     *
     * @param topic the name in the request, because this broker may not know the topic yet
     */
    public boolean send(String topic, int partition, BatchHeader batch) {
        if (topic.length() > TopicName.MAX_LENGTH) {
            return false; // no topic has this name, and the entry would be large
        }
        synchronized (lock) {
            Key key = new Key(topic, partition, batch.producerId());
            Sent sent = producers.get(key);
            if (sent != null && sent.epoch() != batch.producerEpoch()) {
                release(sent.sequences().size());
                producers.remove(key);
                sent = null;
            }
            if (sent == null
                    || (sent.sequences().size() < MAX_BATCHES
                            && !sent.sequences().contains(batch.baseSequence()))) {
                if (isIncomplete || (batches >= FREE_BATCHES && !quota.tryAcquire())) {
                    close();
                    return false;
                }
                batches++;
                sent = producers.computeIfAbsent(key, same -> new Sent(batch.producerEpoch(), new LinkedHashSet<>()));
                sent.sequences().add(batch.baseSequence());
            }
            return sent.sequences().iterator().next() == batch.baseSequence();
        }
    }

    @GuardedBy("lock")
    private void release(int count) {
        quota.release(Math.max(0, batches - Math.max(FREE_BATCHES, batches - count)));
        batches -= count;
    }

    /** Discards all batches, and records no more. */
    @Override
    public void close() {
        synchronized (lock) {
            isIncomplete = true;
            producers.clear();
            release(batches);
        }
    }

    /** Removes a stored batch and those sent before it, which the client may have sent again to another leader. */
    public void stored(String topic, int partition, BatchHeader batch) {
        synchronized (lock) {
            Key key = new Key(topic, partition, batch.producerId());
            Sent sent = producers.get(key);
            if (sent != null
                    && sent.epoch() == batch.producerEpoch()
                    && sent.sequences().contains(batch.baseSequence())) {
                Iterator<Integer> oldest = sent.sequences().iterator();
                int removed;
                do {
                    removed = oldest.next();
                    oldest.remove();
                    release(1);
                } while (removed != batch.baseSequence());
                if (sent.sequences().isEmpty()) {
                    producers.remove(key);
                }
            }
        }
    }
}
