package io.millrace.bench.compare;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;

/** The workloads on one topic. Records have 1 KiB of random bytes. A workload fails if a record is not acknowledged. */
final class Workloads {
    private static final int RECORD_BYTES = 1024;
    private static final long NANOS_BETWEEN_PACED_RECORDS = 1_000_000;
    private static final long MAX_DRAIN_NANOS = Duration.ofMinutes(1).toNanos();

    private final Client client;
    private final String topic;
    private final LongSupplier nanos;
    private final byte[] value = new byte[RECORD_BYTES];
    private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
    private final AtomicLong stored = new AtomicLong();

    Workloads(Client client, String topic, LongSupplier nanos) {
        this.client = client;
        this.topic = topic;
        this.nanos = nanos;
        new SplittableRandom(1).nextBytes(value);
    }

    /** Sends as fast as the client accepts records. The time includes the wait for the last acknowledgement. */
    Map<String, Double> produce(Duration time) {
        long start = nanos.getAsLong();
        long before = stored.get();
        while (nanos.getAsLong() - start < time.toNanos()) {
            send(null, start, () -> {});
        }
        flush();
        return throughput(stored.get() - before, start);
    }

    /** Reads the topic from its start, repeatedly if the time allows. */
    Map<String, Double> replay(Duration time) {
        long start = nanos.getAsLong();
        AtomicLong read = new AtomicLong();
        while (nanos.getAsLong() - start < time.toNanos()) {
            long end = read.get() + stored.get();
            try (Client.Reader reader = client.read(topic, true)) {
                while (read.get() < end && nanos.getAsLong() - start < time.toNanos()) {
                    reader.poll(record -> read.incrementAndGet());
                }
            }
        }
        return throughput(read.get(), start);
    }

    /** Sends each record after the acknowledgement of the previous one. */
    Map<String, Double> oneAtATime(Duration time) {
        Histogram latency = new Histogram(3);
        long start = nanos.getAsLong();
        for (long now = start; now - start < time.toNanos(); now = nanos.getAsLong()) {
            send(0, now, () -> {});
            flush();
            latency.recordValue(nanos.getAsLong() - now);
        }
        return percentiles(latency);
    }

    /** Sends 1,000 records a second, and measures from the time when each was due until a consumer has it. */
    Map<String, Double> endToEnd(Duration time) {
        Histogram latency = new Histogram(3);
        try (Client.Reader reader = client.read(topic, false)) {
            reader.poll(record -> {});
            long deadline = nanos.getAsLong() + time.toNanos() + MAX_DRAIN_NANOS;
            var sending = CompletableFuture.runAsync(() -> paced(time, due -> send(null, due, () -> {})));
            while (latency.getTotalCount() < time.toNanos() / NANOS_BETWEEN_PACED_RECORDS) {
                if (nanos.getAsLong() - deadline > 0) {
                    throw new IllegalStateException("The consumer did not receive all records", failure.get());
                }
                reader.poll(record -> latency.recordValue(
                        nanos.getAsLong() - ByteBuffer.wrap(record).getLong()));
            }
            sending.join();
        }
        return percentiles(latency);
    }

    /** Sends 1,000 records a second to one partition, runs {@code kill} meanwhile, and measures the longest pause between acknowledgements. */
    Map<String, Double> failover(Runnable kill) {
        AtomicLong last = new AtomicLong(nanos.getAsLong());
        AtomicLong longest = new AtomicLong();
        LongConsumer sender = due -> send(0, due, () -> {
            long now = nanos.getAsLong();
            longest.accumulateAndGet(now - last.getAndSet(now), Math::max);
        });
        paced(Duration.ofSeconds(1), sender);
        longest.set(0);
        kill.run();
        paced(Duration.ofSeconds(2), sender);
        flush();
        return Map.of("pause_s", longest.get() / 1e9);
    }

    private void paced(Duration time, LongConsumer sender) {
        long start = nanos.getAsLong();
        for (long number = 0; number < time.toNanos() / NANOS_BETWEEN_PACED_RECORDS; number++) {
            long due = start + number * NANOS_BETWEEN_PACED_RECORDS;
            for (long wait = due - nanos.getAsLong(); wait > 0; wait = due - nanos.getAsLong()) {
                LockSupport.parkNanos(wait);
            }
            sender.accept(due);
        }
    }

    private void send(@Nullable Integer partition, long stamp, Runnable onAck) {
        ByteBuffer.wrap(value).putLong(stamp);
        client.send(topic, partition, value, error -> {
            if (error == null) {
                stored.incrementAndGet();
                onAck.run();
            } else {
                failure.set(error);
            }
        });
    }

    private void flush() {
        client.flush();
        Throwable error = failure.get();
        if (error != null) {
            throw new IllegalStateException("A record was not acknowledged", error);
        }
    }

    private Map<String, Double> throughput(long records, long start) {
        double megabytes = records * RECORD_BYTES / 1e6;
        return Map.of("mb", megabytes, "mb_per_s", megabytes / ((nanos.getAsLong() - start) / 1e9));
    }

    private static Map<String, Double> percentiles(Histogram nanos) {
        return Map.of(
                "median_ms", nanos.getValueAtPercentile(50) / 1e6, "p99_ms", nanos.getValueAtPercentile(99) / 1e6);
    }
}
