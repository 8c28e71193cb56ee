package io.millrace.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.millrace.v1.Placement;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Flow;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(30)
class PublisherTest {
    private FakeBroker broker;
    private MillraceClient client;

    @BeforeEach
    void connect() {
        broker = new FakeBroker();
        broker.topic("t", 1, Placement.RANGES);
        client = Millrace.connect(broker.address());
        try (Producer producer = client.newProducer()) {
            for (int i = 0; i < 10; i++) {
                producer.send(
                        ProducerRecord.of("t", new byte[] {(byte) (i % 2)}, new byte[] {(byte) i}),
                        (metadata, error) -> {});
            }
        }
    }

    @AfterEach
    void disconnect() {
        client.close();
        broker.close();
    }

    /** Keeps what it gets; asks for nothing by itself. */
    private static final class Collector implements Flow.Subscriber<Delivery> {
        private final CompletableFuture<Flow.Subscription> subscription = new CompletableFuture<>();
        private final Queue<Delivery> deliveries = new ConcurrentLinkedQueue<>();
        private final CompletableFuture<@Nullable Void> end = new CompletableFuture<>();

        @Override
        public void onSubscribe(Flow.Subscription given) {
            subscription.complete(given);
        }

        @Override
        public void onNext(Delivery delivery) {
            deliveries.add(delivery);
        }

        @Override
        public void onError(Throwable error) {
            end.completeExceptionally(error);
        }

        @Override
        public void onComplete() {
            end.complete(null);
        }

        List<Long> offsets() {
            return deliveries.stream().map(each -> each.record().offset()).toList();
        }
    }

    @Test
    void givesWhatIsAskedForAndOneOfAKeyAtATime() {
        Collector collector = new Collector();
        client.subscribe("t").group("g").publish().subscribe(collector);
        Flow.Subscription subscription = collector.subscription.join();
        subscription.request(1);
        await().until(() -> collector.offsets().equals(List.of(0L)));
        subscription.request(100);
        await().until(() -> collector.offsets().equals(List.of(0L, 1L)));
        collector.deliveries.remove().finish();
        await().until(() -> collector.offsets().equals(List.of(1L, 2L)));
        collector.deliveries.remove().fail(new IllegalStateException("once"));
        await().until(() -> collector.offsets().equals(List.of(2L, 1L)));

        // Without the copy, the loop could also finish the deliveries that it causes.
        List.copyOf(collector.deliveries).forEach(Delivery::finish);
        await().until(() -> collector.offsets().equals(List.of(2L, 1L, 4L, 3L))
                || collector.offsets().equals(List.of(2L, 1L, 3L, 4L)));
        subscription.cancel();
        await().until(() -> {
            collector.deliveries.forEach(Delivery::finish);
            return client.admin().positions("g", "t").get(0).position() >= 5;
        });
        assertThat(collector.end).isNotDone();
    }

    @Test
    void completesWhenTheClientClosesAndFailsWhereItCannotRead() {
        Collector collector = new Collector();
        client.subscribe("t").publish().subscribe(collector);
        Collector lost = new Collector();
        client.subscribe("nope").publish().subscribe(lost);
        assertThat(lost.end).isCompletedExceptionally();
        Collector greedy = new Collector();
        client.subscribe("t").publish().subscribe(greedy);
        greedy.subscription.join().request(0);
        await().until(greedy.end::isCompletedExceptionally);
        assertThat(collector.end).isNotDone();
        client.close();
        assertThat(collector.end).succeedsWithin(java.time.Duration.ofSeconds(10));
    }
}
