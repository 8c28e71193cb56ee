package io.millrace.cli.bench;

import io.millrace.client.MillraceClient;
import io.millrace.client.MillraceException;
import io.millrace.client.Producer;
import io.millrace.client.ProducerConfig;
import io.millrace.client.ProducerRecord;
import io.millrace.common.Threads;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Producers that send until {@link #close}, each with its own thread and connection. The first failed record ends the
 * load of its producer; {@link #failure} returns the error.
 */
public final class ProducerLoad implements AutoCloseable {
    private static final Duration LAST_ACKS = Duration.ofSeconds(10);

    /** All producers share the buffer memory of one producer, but each has at least this much, for some batches. */
    private static final long MIN_BUFFER_BYTES = 4 << 20;

    /** @param perSecond records of all producers together; 0: no limit */
    public record Shape(String topic, int producers, int recordBytes, double perSecond) {}

    private final Shape shape;
    private final Supplier<MillraceClient> connections;
    private final Meter meter;
    private final LongSupplier nanos;
    private final Runnable onFailure;
    private final AtomicReference<@Nullable MillraceException> failure = new AtomicReference<>();
    private final List<Thread> threads = new ArrayList<>();
    private volatile boolean isClosed;

    /** @param onFailure called once for each producer that fails, on the producer's or a network thread */
    public ProducerLoad(
            Shape shape, Supplier<MillraceClient> connections, Meter meter, LongSupplier nanos, Runnable onFailure) {
        this.shape = shape;
        this.connections = connections;
        this.meter = meter;
        this.nanos = nanos;
        this.onFailure = onFailure;
    }

    public void start() {
        for (int i = 1; i <= shape.producers(); i++) {
            Thread thread = Threads.daemon("bench-producer-" + i, this::run);
            threads.add(thread);
            thread.start();
        }
    }

    /** Returns the first error; null if all records were stored so far. */
    public @Nullable MillraceException failure() {
        return failure.get();
    }

    private void run() {
        ProducerConfig defaults = ProducerConfig.defaults();
        ProducerConfig config = defaults.toBuilder()
                .bufferBytes(Math.max(MIN_BUFFER_BYTES, defaults.bufferBytes() / shape.producers()))
                .build();
        try (MillraceClient client = connections.get();
                Producer producer = client.newProducer(config)) {
            send(producer);
            producer.close(LAST_ACKS);
        } catch (MillraceException e) {
            failed(e);
        }
    }

    private void send(Producer producer) {
        Payloads payloads = new Payloads(shape.recordBytes());
        Pace pace = new Pace(shape.perSecond() / shape.producers(), nanos.getAsLong());
        while (!isClosed && failure.get() == null) {
            long due = pace.next(nanos.getAsLong());
            for (long left = due - nanos.getAsLong(); left > 0 && !isClosed; left = due - nanos.getAsLong()) {
                LockSupport.parkNanos(left);
            }
            producer.send(ProducerRecord.of(shape.topic(), payloads.next(due)), (metadata, error) -> {
                if (error == null) {
                    meter.count(shape.recordBytes(), nanos.getAsLong() - due);
                } else {
                    failed(error);
                }
            });
        }
    }

    private void failed(MillraceException error) {
        if (!isClosed && failure.compareAndSet(null, error)) {
            onFailure.run();
        }
    }

    /** Stops sending, and waits some seconds for acknowledgements. */
    @Override
    public void close() {
        isClosed = true;
        threads.forEach(thread -> Threads.join(thread, 2 * LAST_ACKS.toMillis()));
    }
}
