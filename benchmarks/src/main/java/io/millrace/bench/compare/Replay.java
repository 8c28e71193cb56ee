package io.millrace.bench.compare;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/** Reads a {@link History} from its start, and fails unless it has the expected number of records. Used once. */
final class Replay implements AutoCloseable {
    private static final long MAX_SILENCE_NANOS = Duration.ofSeconds(30).toNanos();

    private final Client.Reader reader;
    private final long expectedRecords;
    private final LongSupplier nanos;
    private long records;
    private long bytes;

    Replay(Client.Reader reader, long expectedRecords, LongSupplier nanos) {
        this.reader = reader;
        this.expectedRecords = expectedRecords;
        this.nanos = nanos;
    }

    /** Runs replays at the same time, and closes them. Returns their sums, and the time of the slowest. */
    static Map<String, Double> together(List<Replay> replays) {
        try {
            List<CompletableFuture<Map<String, Double>>> running = replays.stream()
                    .map(replay -> CompletableFuture.supplyAsync(replay::once, Workloads.NEW_THREAD))
                    .toList();
            Map<String, Double> total = new HashMap<>();
            for (CompletableFuture<Map<String, Double>> each : running) {
                each.join()
                        .forEach((name, value) ->
                                total.merge(name, value, name.equals("seconds") ? Math::max : Double::sum));
            }
            return total;
        } finally {
            replays.forEach(Replay::close);
        }
    }

    private Map<String, Double> once() {
        long start = nanos.getAsLong();
        pass(() -> false);
        return Map.of("seconds", (nanos.getAsLong() - start) / 1e9, "records", (double) records, "mb", bytes / 1e6);
    }

    /** Replays repeatedly while another workload runs, and adds the rate to the figures of that workload. */
    Map<String, Double> beside(Supplier<Map<String, Double>> workload) {
        long start = nanos.getAsLong();
        var other = CompletableFuture.supplyAsync(workload, Workloads.NEW_THREAD);
        while (!other.isDone()) {
            pass(other::isDone);
        }
        Map<String, Double> figures = new HashMap<>(other.join());
        figures.put("mb", bytes / 1e6);
        figures.put("mb_per_s", bytes * 1e3 / (nanos.getAsLong() - start));
        return figures;
    }

    private void pass(BooleanSupplier isCancelled) {
        records = 0;
        reader.start();
        long progress = nanos.getAsLong();
        while (records < expectedRecords && nanos.getAsLong() - progress < MAX_SILENCE_NANOS) {
            if (isCancelled.getAsBoolean()) {
                return;
            }
            long before = records;
            reader.poll(value -> {
                records++;
                bytes += value.length;
            });
            if (records > before) {
                progress = nanos.getAsLong();
            }
        }
        if (records != expectedRecords) {
            throw new IllegalStateException("The replay returned " + records + " of " + expectedRecords + " records");
        }
    }

    /** Closes in the background, because Kafka's consumer first waits for its last fetch to expire. */
    @Override
    public void close() {
        Workloads.NEW_THREAD.execute(reader::close);
    }
}
