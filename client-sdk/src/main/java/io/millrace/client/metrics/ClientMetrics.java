package io.millrace.client.metrics;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.millrace.client.ConsumerRecord;
import io.millrace.client.Interceptor;
import io.millrace.client.MillraceException;
import io.millrace.client.ProducerRecord;
import io.millrace.client.RecordHandler;
import io.millrace.client.Subscription;
import java.time.Duration;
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
 * {@code .lag} are gauges with the tag {@code subscription}.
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
