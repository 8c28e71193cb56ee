package io.millrace.kafka.metrics;

import io.millrace.broker.ops.Metrics;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Counts the requests of each API, and the time until their responses were ready. Thread safe. */
public final class ApiTimes {
    private final Metrics metrics;
    private final LongSupplier nanos;
    private final ConcurrentMap<String, Times> byApi = new ConcurrentHashMap<>();

    private record Times(LongAdder requests, LongAdder nanos) {}

    public ApiTimes(Metrics metrics, LongSupplier nanos) {
        this.metrics = metrics;
        this.nanos = nanos;
    }

    /** Runs a request of an API. */
    public <T extends @Nullable Object> CompletableFuture<? extends T> measure(
            String api, Supplier<CompletableFuture<? extends T>> work) {
        Times times = byApi.computeIfAbsent(api, this::publish);
        long begin = nanos.getAsLong();
        return work.get().whenComplete((response, failure) -> {
            times.requests().increment();
            times.nanos().add(nanos.getAsLong() - begin);
        });
    }

    private Times publish(String api) {
        Times times = new Times(new LongAdder(), new LongAdder());
        metrics.counter("millrace.kafka.api.requests", "Kafka requests, by API", "api", api, times.requests()::sum);
        metrics.counter(
                "millrace.kafka.api.seconds",
                "Total time to process Kafka requests, including waits for records and group members",
                "api",
                api,
                () -> times.nanos().sum() / 1e9);
        return times;
    }
}
