package io.millrace.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.millrace.v1.Placement;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
class OpenResourcesTest {
    @Test
    void aClientKeepsNoMemoryForWhatIsClosed() throws Exception {
        try (FakeBroker broker = new FakeBroker();
                MillraceClient client = Millrace.connect(broker.address())) {
            broker.topic(FakeQueue.TOPIC, 1, Placement.RANGES);
            List<WeakReference<?>> closed = List.of(
                    close(client.newProducer()),
                    close(client.newConsumer()),
                    close(client.subscribe(FakeQueue.TOPIC).group("g").handle(record -> {})),
                    close(client.work("q").drainTimeout(Duration.ZERO).handle(message -> {})));

            await().atMost(Duration.ofMinutes(1)).until(() -> {
                System.gc();
                return closed.stream().allMatch(each -> each.refersTo(null));
            });
        }
    }

    private static WeakReference<?> close(AutoCloseable resource) throws Exception {
        resource.close();
        return new WeakReference<>(resource);
    }

    @Test
    void allHandlersStopBeforeAnyIsAwaitedAndBeforeTheProducersClose() {
        OpenResources resources = new OpenResources();
        List<String> calls = new ArrayList<>();
        for (String name : List.of("a", "b")) {
            resources.addHandlers(
                    () -> calls.add("stop " + name), () -> calls.add("close " + name), new CompletableFuture<>());
        }
        resources.add(() -> calls.add("close producer"), new CompletableFuture<>());

        resources.close();

        assertThat(calls).containsExactly("stop b", "stop a", "close b", "close a", "close producer");
    }

    @Test
    void aClosedClientHasClosedItsProducersAndOpensNothing() {
        try (FakeBroker broker = new FakeBroker()) {
            MillraceClient client = Millrace.connect(broker.address());
            Producer producer = client.newProducer();
            client.close();

            Stream.<Runnable>of(
                            () -> producer.send(ProducerRecord.of("t", new byte[1]), (a, b) -> {}), client::newConsumer)
                    .forEach(use -> assertThatThrownBy(use::run)
                            .isInstanceOf(IllegalStateException.class)
                            .hasMessageContaining("is closed"));
        }
    }
}
