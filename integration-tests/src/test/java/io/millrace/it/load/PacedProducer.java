package io.millrace.it.load;

import io.millrace.client.MillraceClient;
import io.millrace.client.MillraceException;
import io.millrace.client.Producer;
import io.millrace.client.ProducerConfig;
import io.millrace.client.ProducerRecord;
import io.millrace.client.RecordMetadata;
import io.millrace.error.Effect;
import io.millrace.it.check.History;
import io.millrace.it.check.History.Fate;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** One producer that sends at a rate, to partitions and under keys in turn, and notes what became of each send. The partition of a key is fixed. */
final class PacedProducer extends Worker {
    /** Large values lie on both sides of 128 KiB, the maximum payload that travels in a Raft append request. */
    private static final int LARGE_MIN_BYTES = 100 << 10;

    private static final int LARGE_MAX_BYTES = 300 << 10;

    private final String topic;
    private final int id;
    private final Workload.Size size;
    private final History history;
    private final Gaps gaps;
    private final AckTimes times;
    private final SplittableRandom random;

    PacedProducer(
            MillraceClient client,
            String topic,
            int id,
            Workload.Size size,
            History history,
            Gaps gaps,
            AckTimes times) {
        super(client, "producer-" + id);
        this.topic = topic;
        this.id = id;
        this.size = size;
        this.history = history;
        this.gaps = gaps;
        this.times = times;
        this.random = new SplittableRandom(id);
    }

    @Override
    void work(MillraceClient with) throws InterruptedException {
        ProducerConfig config = ProducerConfig.builder()
                .deliveryTimeout(Duration.ofSeconds(60))
                .maxBlock(Duration.ofSeconds(60))
                .build();
        try (Producer producer = with.newProducer(config)) {
            long begin = System.nanoTime();
            for (long sequence = 0; !isEnding(); sequence++) {
                send(producer, sequence);
                long ahead = begin + sequence * TimeUnit.SECONDS.toNanos(1) / size.rate() - System.nanoTime();
                if (ahead > 0) {
                    TimeUnit.NANOSECONDS.sleep(ahead);
                }
            }
        }
    }

    private void send(Producer producer, long sequence) {
        int key = (int) (sequence % size.keys());
        int partition = key % size.partitions();
        ProducerRecord record = new ProducerRecord(
                topic,
                partition,
                null,
                Values.key(id, key),
                Values.value(id, sequence, key, nextValueBytes()),
                List.of());
        long now = System.nanoTime();
        try {
            producer.send(record, (metadata, error) -> settle(sequence, key, partition, now, metadata, error));
        } catch (MillraceException e) {
            // It was never taken: the buffer is full while the cluster is away.
            history.sent(new History.Send(id, sequence, key, partition, Fate.REFUSED, -1));
        }
    }

    private int nextValueBytes() {
        boolean isLarge = random.nextInt(size.rate()) < size.largeRate();
        return isLarge ? random.nextInt(LARGE_MIN_BYTES, LARGE_MAX_BYTES) : size.valueBytes();
    }

    private void settle(
            long sequence,
            int key,
            int partition,
            long sentNanos,
            @Nullable RecordMetadata metadata,
            @Nullable MillraceException error) {
        if (metadata != null) {
            gaps.acknowledged(partition);
            times.acknowledged(sentNanos);
            history.sent(new History.Send(id, sequence, key, partition, Fate.ACKNOWLEDGED, metadata.offset()));
        } else {
            boolean refused = error != null && error.effect() == Effect.NOT_WRITTEN;
            history.sent(new History.Send(id, sequence, key, partition, refused ? Fate.REFUSED : Fate.UNKNOWN, -1));
        }
    }
}
