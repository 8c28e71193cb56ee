package io.millrace.it.queue;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.millrace.broker.fixture.Failures;
import io.millrace.client.ClientConfig;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewTopic;
import io.millrace.client.PoisonException;
import io.millrace.client.Producer;
import io.millrace.client.ProducerRecord;
import io.millrace.client.QueueMessage;
import io.millrace.client.QueueSettings;
import io.millrace.client.QueueWorker;
import io.millrace.it.cluster.ForkedCluster;
import io.millrace.testing.Nightly;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Workers that reach one broker of three get the messages of all partitions. */
@Nightly
@Timeout(600)
final class ForwardedQueueIT {
    private static final Duration RECOVERY = Duration.ofSeconds(60);
    private static final int PARTITIONS = 6;
    private static final int BATCH = 120;

    private final Set<Integer> handled = ConcurrentHashMap.newKeySet();
    private ForkedCluster cluster;
    private MillraceClient client;
    private Producer producer;
    private int published;

    @BeforeEach
    void start(@TempDir Path directory) {
        cluster = ForkedCluster.in(directory).start();
        cluster.awaitHealthy();
        cluster.createTopic(NewTopic.of("jobs", PARTITIONS).replicatedBy(3));
        cluster.awaitLeadersInPlace();
        client = Millrace.connect(ClientConfig.builder()
                .bootstrap(cluster.bootstrap(1))
                .forward(true)
                .build());
        producer = client.newProducer();
    }

    @AfterEach
    void stop() {
        try {
            client.close();
        } finally {
            cluster.close();
        }
    }

    @Test
    void everyMessageIsDoneWhileTheOtherBrokersAreKilledAndFrozen() {
        client.queues().create("work", "jobs", true, QueueSettings.DEFAULT.withLease(Duration.ofSeconds(6)));
        try (QueueWorker _ = client.work("work").concurrency(4).handle(this::handle)) {
            publish(BATCH);
            awaitDone();

            publish(BATCH);
            cluster.kill(2);
            publish(BATCH);
            awaitDone();
            cluster.restart(2);
            cluster.awaitHealthy();

            publish(BATCH);
            cluster.pause(3);
            publish(BATCH);
            awaitDone();
        }
    }

    /** Each message dies after the one before was copied. A copy once a second would take a minute. */
    @Test
    void deadLettersAreCopiedWithoutWaitingForATimer() {
        int messages = 60;
        cluster.createTopic(NewTopic.of("letters", 1).replicatedBy(3));
        client.queues().create("work", "jobs", true, QueueSettings.DEFAULT.withDeadLetterTopic("letters"));
        client.queues().create("dead", "letters", true, QueueSettings.DEFAULT);
        try (QueueWorker _ = client.work("work").handle(message -> {
                    throw new PoisonException("never");
                });
                QueueWorker _ = client.work("dead").handle(message -> {
                    // A message may be copied twice while leaders change.
                    if (handled.add(number(message)) && number(message) + 1 < messages) {
                        send(number(message) + 1).join();
                    }
                })) {
            long begun = System.nanoTime();
            publish(1);
            await().atMost(Duration.ofSeconds(45))
                    .untilAsserted(() -> assertThat(handled).hasSize(messages));
            System.out.printf(
                    "forwarded: publish, reject and receive the dead letter: %d ms%n",
                    Duration.ofNanos(System.nanoTime() - begun).toMillis() / messages);
        }
    }

    private void handle(QueueMessage message) {
        handled.add(number(message));
    }

    private static int number(QueueMessage message) {
        return Integer.parseInt(new String(Objects.requireNonNull(message.value()), UTF_8));
    }

    private CompletableFuture<?> send(int number) {
        byte[] text = Integer.toString(number).getBytes(UTF_8);
        return producer.send(ProducerRecord.of("jobs", text, text));
    }

    private void publish(int count) {
        List<? extends CompletableFuture<?>> sent = IntStream.range(published, published + count)
                .mapToObj(this::send)
                .toList();
        published += count;
        sent.forEach(CompletableFuture::join);
    }

    private void awaitDone() {
        await().atMost(RECOVERY).ignoreExceptionsMatching(Failures::isRetriable).untilAsserted(() -> {
            assertThat(handled).hasSize(published);
            assertThat(client.queues().describe("work").partitions()).allMatch(one -> one.pending() == 0);
        });
    }
}
