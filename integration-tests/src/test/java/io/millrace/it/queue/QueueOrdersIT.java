package io.millrace.it.queue;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewTopic;
import io.millrace.client.Producer;
import io.millrace.client.ProducerRecord;
import io.millrace.client.QueueDescription;
import io.millrace.client.QueueMessage;
import io.millrace.client.QueueSettings;
import io.millrace.client.QueueWorker;
import io.millrace.client.StartAt;
import io.millrace.it.cluster.ForkedCluster;
import io.millrace.testing.Nightly;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What people order of a queue over three brokers, of which one dies meanwhile: a rewind goes on under the next leaders, a purge holds. */
@Nightly
@Timeout(300)
class QueueOrdersIT {
    private static final int JOBS = 1_500;
    private static final Duration SOON = Duration.ofMinutes(1);

    /** How often each message was done, by its number. */
    private final AtomicIntegerArray done = new AtomicIntegerArray(2 * JOBS);

    @Test
    void rewindsAndPurgesOutliveTheirLeaders(@TempDir Path directory) throws Exception {
        try (ForkedCluster cluster = ForkedCluster.in(directory).start();
                MillraceClient client = Millrace.connect(cluster.bootstrap())) {
            cluster.awaitHealthy();
            cluster.createTopic(NewTopic.of("jobs", 6).replicatedBy(3));
            QueueSettings settings = QueueSettings.DEFAULT.withLease(Duration.ofSeconds(2));
            client.queues().create("q", "jobs", true, settings);
            publish(client, 0, JOBS);
            Iterator<Integer> brokers = List.copyOf(cluster.ids()).iterator();
            try (QueueWorker _ = client.work("q").concurrency(8).handle(this::handle)) {
                awaitEach(0, JOBS, 1);

                client.queues().rewind("q", StartAt.start());
                await().atMost(SOON).until(() -> sum(0, JOBS) > JOBS + JOBS / 5);
                cluster.kill(brokers.next());
                awaitEach(0, JOBS, 2);
                cluster.repair();
                cluster.awaitHealthy();

                client.queues().alter("q", settings.withPaused(true));
                await().atMost(SOON).until(() -> pending(client) == 0);
                publish(client, JOBS, JOBS + 200);
                assertThat(client.queues().purge("q", StartAt.end())).isEqualTo(200);
                cluster.kill(brokers.next());
                publish(client, JOBS + 200, JOBS + 300);
                client.queues().alter("q", settings);
                awaitEach(JOBS + 200, JOBS + 300, 1);
                assertThat(sum(JOBS, JOBS + 200)).as("what was purged").isZero();
            }
        }
    }

    private void handle(QueueMessage message) {
        done.incrementAndGet(Integer.parseInt(new String(Objects.requireNonNull(message.value()), UTF_8)));
    }

    private int sum(int from, int to) {
        return IntStream.range(from, to).map(done::get).sum();
    }

    private void awaitEach(int from, int to, int times) {
        await().atMost(SOON)
                .untilAsserted(() -> assertThat(IntStream.range(from, to).filter(number -> done.get(number) < times))
                        .isEmpty());
    }

    private static long pending(MillraceClient client) {
        return client.queues().describe("q").partitions().stream()
                .mapToLong(QueueDescription.Partition::pending)
                .sum();
    }

    private static void publish(MillraceClient client, int from, int to) {
        try (Producer producer = client.newProducer()) {
            List<CompletableFuture<?>> sent = new ArrayList<>();
            for (int number = from; number < to; number++) {
                sent.add(producer.send(ProducerRecord.of(
                        "jobs",
                        ("key-" + number % 50).getBytes(UTF_8),
                        Integer.toString(number).getBytes(UTF_8))));
            }
            sent.forEach(CompletableFuture::join);
        }
    }
}
