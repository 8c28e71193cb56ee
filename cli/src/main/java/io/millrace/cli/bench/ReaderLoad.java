package io.millrace.cli.bench;

import io.millrace.client.Consumer;
import io.millrace.client.ConsumerRecord;
import io.millrace.client.MillraceClient;
import io.millrace.client.MillraceException;
import io.millrace.client.Replay;
import io.millrace.client.TopicPartition;
import io.millrace.common.Threads;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Readers that each read all partitions of a topic until {@link #close}, each with its own thread and connection. */
public final class ReaderLoad implements AutoCloseable {
    public enum From {
        /** Reads up to the log ends at the start of the benchmark. */
        START,
        /** Reads what a {@link ProducerLoad} of this process sends meanwhile, and measures the end-to-end latency. */
        END
    }

    private static final Duration POLL = Duration.ofMillis(100);

    private final List<TopicPartition> partitions;
    private final From from;
    private final int readers;
    private final Supplier<MillraceClient> connections;
    private final Meter meter;
    private final LongSupplier nanos;
    private final Runnable onEnd;
    private final AtomicInteger reading;
    private final AtomicReference<@Nullable MillraceException> failure = new AtomicReference<>();
    private final List<Thread> threads = new ArrayList<>();
    private volatile boolean isClosed;

    /** @param onEnd called when all readers have reached the end, or one has failed */
    public ReaderLoad(
            List<TopicPartition> partitions,
            From from,
            int readers,
            Supplier<MillraceClient> connections,
            Meter meter,
            LongSupplier nanos,
            Runnable onEnd) {
        this.partitions = List.copyOf(partitions);
        this.from = from;
        this.readers = readers;
        this.connections = connections;
        this.meter = meter;
        this.nanos = nanos;
        this.onEnd = onEnd;
        this.reading = new AtomicInteger(readers);
    }

    public void start() {
        for (int i = 1; i <= readers; i++) {
            Thread thread = Threads.daemon("bench-reader-" + i, this::run);
            threads.add(thread);
            thread.start();
        }
    }

    public @Nullable MillraceException failure() {
        return failure.get();
    }

    private void run() {
        try (MillraceClient client = connections.get();
                Consumer consumer = client.newConsumer()) {
            if (from == From.START) {
                replay(consumer);
            } else {
                consumer.assign(partitions);
                consumer.seekToEnd(partitions);
                tail(consumer);
            }
            if (reading.decrementAndGet() == 0) {
                onEnd.run();
            }
        } catch (MillraceException e) {
            if (!isClosed && failure.compareAndSet(null, e)) {
                onEnd.run();
            }
        }
    }

    private void replay(Consumer consumer) {
        consumer.replay(Replay.of(partitions.get(0).topic()));
        while (!isClosed && !consumer.progress().isCaughtUp()) {
            for (ConsumerRecord record : consumer.poll(POLL)) {
                byte[] value = record.value();
                meter.count(value == null ? 0 : value.length);
            }
        }
    }

    private void tail(Consumer consumer) {
        while (!isClosed) {
            for (ConsumerRecord record : consumer.poll(POLL)) {
                byte[] value = record.value();
                if (value != null) {
                    meter.count(value.length, nanos.getAsLong() - Payloads.dueNanos(value));
                }
            }
        }
    }

    @Override
    public void close() {
        isClosed = true;
        threads.forEach(thread -> Threads.join(thread, 10 * POLL.toMillis()));
    }
}
