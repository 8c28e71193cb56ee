package io.millrace.client.metrics;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.millrace.client.Consumer;
import io.millrace.client.ConsumerRecord;
import io.millrace.client.Interceptor;
import io.millrace.client.MillraceException;
import io.millrace.client.Producer;
import io.millrace.client.ProducerRecord;
import io.millrace.client.RecordHandler;
import io.millrace.client.Subscription;
import java.time.Duration;
import java.util.Map;
import java.util.function.ToDoubleFunction;
import org.jspecify.annotations.Nullable;

/**
 * Publishes metrics of a client to a Micrometer registry. Thread safe.
 *
 * <pre>{@code
 * ClientMetrics metrics = new ClientMetrics(registry);
 * MillraceClient client = Millrace.connect(config, metrics);
 * metrics.watch("billing", client.subscribe("orders").group("billing").handle(...));
 * }</pre>
 *
 * <p>{@code millrace.client.sent} and {@code millrace.client.handled} are timers with the tags {@code topic} and
 * {@code outcome} ({@code ok}, or the error's code or class). {@code millrace.client.in.flight}, {@code .parked} and
 * {@code .lag} are gauges with the tag {@code subscription}. {@code millrace.client.poll} times polls by {@code outcome}, and
 * {@code millrace.client.polled} counts their records by {@code topic}.
 */
public final class ClientMetrics implements Interceptor {
    private static final String OK = "ok";
    private final MeterRegistry registry;

    public ClientMetrics(MeterRegistry registry) {
        this.registry = registry;
    }

    /** Publishes the gauges of a subscription under the given name, until the subscription is garbage collected. */
    public void watch(String name, Subscription subscription) {
        gauge(
                "millrace.client.in.flight",
                name,
                subscription,
                "Records read but not yet processed",
                Subscription::inFlight);
        gauge(
                "millrace.client.parked",
                name,
                subscription,
                "Keys parked because a record failed permanently",
                each -> each.parked().size());
        gauge("millrace.client.lag", name, subscription, "Consumer lag, in offsets", Subscription::lag);
    }

    /** Publishes the gauge {@code millrace.client.consumer.lag} under the given name, until the consumer is garbage collected. */
    public void watch(String name, Consumer consumer) {
        Gauge.builder("millrace.client.consumer.lag", consumer, Consumer::knownLag)
                .tag("consumer", name)
                .description("Consumer lag, in offsets")
                .register(registry);
    }

    /**
     * Publishes the gauge {@code millrace.client.producer.buffered.bytes} and the counter {@code millrace.client.producer.retries}
     * under the given name, until the producer is garbage collected.
     */
    public void watch(String name, Producer producer) {
        Gauge.builder("millrace.client.producer.buffered.bytes", producer, Producer::bufferedBytes)
                .tag("producer", name)
                .description("Buffer memory of records that are not acknowledged yet")
                .register(registry);
        FunctionCounter.builder("millrace.client.producer.retries", producer, Producer::retries)
                .tag("producer", name)
                .description("Batches that were sent again")
                .register(registry);
    }

    private void gauge(
            String meter,
            String name,
            Subscription subscription,
            String meaning,
            ToDoubleFunction<Subscription> value) {
        Gauge.builder(meter, subscription, value)
                .tag("subscription", name)
                .description(meaning)
                .register(registry);
    }

    @Override
    public void onSent(ProducerRecord record, long nanos, @Nullable MillraceException error) {
        time(
                "millrace.client.sent",
                record.topic(),
                error == null ? OK : error.code().name(),
                nanos);
    }

    @Override
    public void onPoll(Map<String, Integer> records, long nanos, @Nullable MillraceException error) {
        registry.timer(
                        "millrace.client.poll",
                        "outcome",
                        error == null ? OK : error.code().name())
                .record(Duration.ofNanos(nanos));
        records.forEach((topic, count) ->
                registry.counter("millrace.client.polled", "topic", topic).increment(count));
    }

    @Override
    public void onHandle(ConsumerRecord record, RecordHandler next) throws Exception {
        long begin = registry.config().clock().monotonicTime();
        String outcome = "error";
        try {
            next.handle(record);
            outcome = OK;
        } catch (Exception e) {
            outcome = e.getClass().getSimpleName();
            throw e;
        } finally {
            time(
                    "millrace.client.handled",
                    record.topic(),
                    outcome,
                    registry.config().clock().monotonicTime() - begin);
        }
    }

    private void time(String timer, String topic, String outcome, long nanos) {
        registry.timer(timer, "topic", topic, "outcome", outcome).record(Duration.ofNanos(nanos));
    }
}
