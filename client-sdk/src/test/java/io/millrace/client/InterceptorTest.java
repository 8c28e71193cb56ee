package io.millrace.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.millrace.client.json.JsonCodec;
import io.millrace.client.metrics.ClientMetrics;
import io.millrace.v1.Placement;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanContext;
import io.opentelemetry.api.trace.TraceFlags;
import io.opentelemetry.api.trace.TraceState;
import io.opentelemetry.api.trace.propagation.W3CTraceContextPropagator;
import io.opentelemetry.context.Context;
import io.opentelemetry.context.Scope;
import io.opentelemetry.context.propagation.TextMapPropagator;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(30)
class InterceptorTest {
    private static final String TRACE = "0af7651916cd43dd8448eb211c80319c";

    private final FakeBroker broker = new FakeBroker();

    @AfterEach
    void stop() {
        broker.close();
    }

    record Order(String item) {}

    @Test
    @SuppressWarnings({"try", "MustBeClosedChecker"}) // the interceptor closes it
    void carriesTheTraceOfOpenTelemetryFromSendToHandler() {
        broker.topic("orders", 1, Placement.RANGES);
        TextMapPropagator w3c = W3CTraceContextPropagator.getInstance();
        Interceptor traces = new TraceHeaders(
                w3c.fields(),
                headers -> w3c.inject(Context.current(), headers, Map::put),
                headers -> w3c.extract(Context.current(), headers, Map::get).makeCurrent());
        Queue<String> seen = new ConcurrentLinkedQueue<>();
        try (MillraceClient client = Millrace.connect(ClientConfig.of(broker.address()), traces);
                Producer producer = client.newProducer()) {
            TypedProducer<String, Order> orders = producer.to("orders", Codec.utf8(), JsonCodec.of(Order.class));
            Span caller = Span.wrap(
                    SpanContext.create(TRACE, "b7ad6b7169203331", TraceFlags.getSampled(), TraceState.getDefault()));
            try (Scope scope = caller.makeCurrent()) {
                orders.send("k", new Order("tea")).join();
            }
            orders.send("k", new Order("milk")).join();
            client.subscribe("orders").handle(Codec.utf8(), JsonCodec.of(Order.class), record -> {
                Order order = record.value();
                seen.add((order == null ? "" : order.item()) + " "
                        + Span.current().getSpanContext().getTraceId());
            });
            await().until(() -> seen.size() == 2);
        }
        assertThat(seen).containsExactly("tea " + TRACE, "milk " + "0".repeat(32));
    }

    @Test
    void countsWhatIsSentAndHandled() {
        broker.topic("orders", 1, Placement.RANGES);
        SimpleMeterRegistry registry = new SimpleMeterRegistry();
        ClientMetrics metrics = new ClientMetrics(registry);
        try (MillraceClient client = Millrace.connect(ClientConfig.of(broker.address()), metrics);
                Producer producer = client.newProducer()) {
            for (int i = 0; i < 5; i++) {
                producer.send(ProducerRecord.of("orders", new byte[] {(byte) i}, new byte[0]))
                        .join();
            }
            Subscription subscription = client.subscribe("orders").attempts(1).handle(record -> {
                if (record.offset() == 2) {
                    throw new IllegalStateException("no");
                }
            });
            metrics.watch("billing", subscription);
            await().until(() -> registry.get("millrace.client.parked")
                            .tag("subscription", "billing")
                            .gauge()
                            .value()
                    == 1);
            await().until(() -> registry.get("millrace.client.handled")
                            .tag("outcome", "ok")
                            .timer()
                            .count()
                    == 4);
            assertThat(registry.get("millrace.client.handled")
                            .tag("outcome", "IllegalStateException")
                            .timer()
                            .count())
                    .isEqualTo(1);
            assertThat(registry.get("millrace.client.sent")
                            .tags("topic", "orders", "outcome", "ok")
                            .timer()
                            .count())
                    .isEqualTo(5);
        }
    }
}
