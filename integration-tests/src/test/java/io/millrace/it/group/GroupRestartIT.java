package io.millrace.it.group;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewTopic;
import io.millrace.client.Producer;
import io.millrace.client.ProducerRecord;
import io.millrace.client.Subscription;
import io.millrace.it.cluster.ForkedBroker;
import io.millrace.it.cluster.ForkedCluster;
import io.millrace.testing.Nightly;
import io.millrace.testing.TestSize;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * All brokers are killed at one moment while a group reads a new topic: no checkpoint has the topic yet, so that every broker finds it in the metadata log after the groups have begun. The running subscription has to
 * continue. Prints how long the group got nothing: since the kill, and since the brokers had stored the next records.
 */
@Nightly
@Timeout(3600)
class GroupRestartIT {
    private static final int ROUNDS = TestSize.of(1, 3);
    private static final int PARTITIONS = 4;
    private static final Duration PATIENCE = Duration.ofSeconds(90);

    private final Set<String> handled = new ConcurrentSkipListSet<>();

    @Test
    void continuesAfterAStandaloneBrokerWasKilled(@TempDir Path directory) {
        ForkedBroker broker = ForkedBroker.in(directory).heap("384m").start();
        try (MillraceClient client = Millrace.connect(broker.bootstrap())) {
            for (int round = 0; round < ROUNDS; round++) {
                String topic = "alone" + round;
                client.admin().createTopic(NewTopic.of(topic, PARTITIONS));
                try (Subscription member = subscribe(client, topic)) {
                    publish(client, topic, "before");
                    awaitHandling(topic, "before");
                    long killed = System.nanoTime();
                    broker.kill();
                    broker = broker.restart();
                    publish(client, topic, "after");
                    long stored = System.nanoTime();
                    awaitHandling(topic, "after");
                    assertThat(member.parked()).isEmpty();
                    print("a standalone broker", round, killed, stored);
                }
            }
        } finally {
            broker.close();
        }
    }

    @Test
    void continuesAfterAllBrokersOfAClusterWereKilled(@TempDir Path directory) {
        try (ForkedCluster cluster = ForkedCluster.in(directory).start();
                MillraceClient client = Millrace.connect(cluster.bootstrap())) {
            for (int round = 0; round < ROUNDS; round++) {
                cluster.awaitHealthy();
                String topic = "cluster" + round;
                cluster.createTopic(NewTopic.of(topic, PARTITIONS).replicatedBy(3));
                try (Subscription member = subscribe(client, topic)) {
                    publish(client, topic, "before");
                    awaitHandling(topic, "before");
                    long killed = System.nanoTime();
                    cluster.ids().parallelStream().forEach(cluster::kill);
                    cluster.repair();
                    cluster.awaitHealthy(); // else a slow machine ends the producer's patience first
                    publish(client, topic, "after");
                    long stored = System.nanoTime();
                    awaitHandling(topic, "after");
                    assertThat(member.parked()).isEmpty();
                    print("three brokers", round, killed, stored);
                }
            }
        }
    }

    private Subscription subscribe(MillraceClient client, String topic) {
        return client.subscribe(topic)
                .group("readers-of-" + topic)
                .handle(record -> handled.add(topic + "/" + record.partition() + "/" + text(record.value())));
    }

    private static String text(byte @Nullable [] value) {
        return new String(Objects.requireNonNull(value), UTF_8);
    }

    /** A record to each partition. */
    private static void publish(MillraceClient client, String topic, String value) {
        AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
        try (Producer producer = client.newProducer()) {
            for (int partition = 0; partition < PARTITIONS; partition++) {
                producer.send(
                        ProducerRecord.of(topic, value.getBytes(UTF_8)).toPartition(partition),
                        (metadata, error) -> failure.compareAndSet(null, error));
            }
            producer.flush();
        }
        assertThat(failure.get()).isNull();
    }

    private void awaitHandling(String topic, String value) {
        for (int partition = 0; partition < PARTITIONS; partition++) {
            String record = topic + "/" + partition + "/" + value;
            await("handling of " + record).atMost(PATIENCE).until(() -> handled.contains(record));
        }
    }

    private static void print(String what, int round, long killed, long stored) {
        long now = System.nanoTime();
        System.out.printf(
                "group restart: %s killed, round %d: the group continued after %d ms, %d ms after the records were"
                        + " stored%n",
                what,
                round + 1,
                TimeUnit.NANOSECONDS.toMillis(now - killed),
                TimeUnit.NANOSECONDS.toMillis(now - stored));
    }
}
