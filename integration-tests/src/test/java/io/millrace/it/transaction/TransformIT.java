package io.millrace.it.transaction;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.millrace.client.Consumer;
import io.millrace.client.ConsumerRecord;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewTopic;
import io.millrace.client.Producer;
import io.millrace.client.ProducerRecord;
import io.millrace.client.TopicPartition;
import io.millrace.it.cluster.ForkedCluster;
import io.millrace.it.load.ClientProcess;
import io.millrace.it.load.Transformer;
import io.millrace.testing.Nightly;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Processes read records, and write what comes of them together with their position. One after the other is killed in the middle, and now and then a broker: each record comes out exactly once, in its
 * order.
 */
@Nightly
@Timeout(1800)
class TransformIT {
    private static final int PARTITIONS = 4;
    private static final int RECORDS = 600;
    private static final int KILLS = 6;

    /** So many processes die for each broker. */
    private static final int KILLS_OF_A_BROKER = 5;

    @TempDir
    Path directory;

    @Test
    void eachRecordComesOutOnceWhoeverIsKilled() throws Exception {
        SplittableRandom random = new SplittableRandom(20261217);
        try (ForkedCluster cluster =
                        ForkedCluster.in(directory.resolve("cluster")).start();
                MillraceClient client = Millrace.connect(cluster.bootstrap());
                Producer producer = client.newProducer()) {
            cluster.awaitHealthy();
            cluster.createTopic(NewTopic.of("in", PARTITIONS).replicatedBy(3));
            cluster.createTopic(NewTopic.beside("in", "out").replicatedBy(3));
            long begin = System.nanoTime();
            int sent = 0;
            int brokers = 0;
            for (int life = 0; life < KILLS; life++) {
                Process process = start(cluster, life);
                boolean isBrokersTurn = life % KILLS_OF_A_BROKER == KILLS_OF_A_BROKER - 1;
                int broker = life % 3 + 1;
                for (int until = (int) ((long) RECORDS * (life + 1) / KILLS); sent < until; sent++) {
                    producer.send(
                            ProducerRecord.of("in", ("k" + sent % 97).getBytes(UTF_8), ("v" + sent).getBytes(UTF_8)),
                            (metadata, error) -> {});
                }
                if (isBrokersTurn) {
                    cluster.kill(broker);
                    brokers++;
                }
                assertThat(process.waitFor(random.nextInt(isBrokersTurn ? 2_000 : 60), TimeUnit.MILLISECONDS))
                        .as("life %d ended by itself", life)
                        .isFalse();
                process.destroyForcibly().waitFor();
                cluster.repair();
            }
            producer.flush();
            Process last = start(cluster, KILLS);
            Map<TopicPartition, Long> ends = ends(client, "in");
            await().atMost(Duration.ofSeconds(90))
                    .until(() -> ends(client, "out").values().stream()
                                    .mapToLong(Long::longValue)
                                    .sum()
                            >= RECORDS);
            last.destroyForcibly().waitFor();
            assertThat(ends.values().stream().mapToLong(Long::longValue).sum()).isEqualTo(RECORDS);
            assertThat(read(client, "out")).isEqualTo(read(client, "in"));
            System.out.printf(
                    "transform: %,d records exactly once over %d kills of processes and %d of brokers, %d s%n",
                    RECORDS,
                    KILLS,
                    brokers,
                    Duration.ofNanos(System.nanoTime() - begin).toSeconds());
        }
    }

    /** One that reads. */
    private Process start(ForkedCluster cluster, int life) throws IOException {
        Path said = directory.resolve("said-" + life);
        Process process =
                ClientProcess.start(Transformer.class, said, cluster.bootstrap(), Integer.toString(PARTITIONS));

        await().atMost(Duration.ofSeconds(60))
                .pollInterval(Duration.ofMillis(10))
                .failFast("it ended: " + said, () -> !process.isAlive())
                .until(() -> Files.readAllLines(said).contains(Transformer.READS));
        return process;
    }

    private static Map<TopicPartition, Long> ends(MillraceClient client, String topic) {
        try (Consumer consumer = client.newConsumer()) {
            consumer.assign(topic);
            return consumer.endOffsets(consumer.assignment());
        }
    }

    /** All values, by partition. */
    private static Map<Integer, List<String>> read(MillraceClient client, String topic) {
        Map<Integer, List<String>> values = new TreeMap<>();
        try (Consumer consumer = client.newConsumer()) {
            consumer.assign(topic);
            long left = consumer.endOffsets(consumer.assignment()).values().stream()
                    .mapToLong(Long::longValue)
                    .sum();
            while (left > 0) {
                for (ConsumerRecord record : consumer.poll(Duration.ofSeconds(5))) {
                    values.computeIfAbsent(record.partition(), partition -> new ArrayList<>())
                            .add(new String(Objects.requireNonNull(record.value()), UTF_8));
                    left--;
                }
            }
        }
        return values;
    }
}
