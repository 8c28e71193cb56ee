package io.millrace.bench.measure;

import static io.millrace.bench.measure.Figures.print;
import static io.millrace.bench.measure.Figures.scaled;
import static io.millrace.bench.measure.Figures.secondsSince;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.Consumer;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewTopic;
import io.millrace.client.Producer;
import io.millrace.client.ProducerRecord;
import io.millrace.client.Replay;
import io.millrace.it.cluster.ForkedCluster;
import io.millrace.it.cluster.ProcessCost;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Compares a bounded replay with assign and poll, and measures its memory. The broker is another process. */
@Timeout(1_800)
final class ReplayMeasurement {
    private static final int RECORD_BYTES = 1_000;
    private static final int RECORDS_PER_GB = scaled(1_000_000);
    private static final int ROUNDS = 3;

    @Test
    void rateAndMemory(@TempDir Path directory) {
        try (ForkedCluster cluster =
                        ForkedCluster.in(directory).brokers(1).onLoopback().start();
                MillraceClient client = Millrace.connect(cluster.bootstrap())) {
            write(client, "long", 6, 10 * RECORDS_PER_GB);
            compare(client, "long", RECORDS_PER_GB);
            printMemory(client, "long", RECORDS_PER_GB, 9.9 * RECORDS_PER_GB);
            client.admin().deleteTopic("long");
            write(client, "wide", scaled(10_000), RECORDS_PER_GB / 2);
            compare(client, "wide", RECORDS_PER_GB / 2);
            printMemory(client, "wide", 0.1 * RECORDS_PER_GB, 0.4 * RECORDS_PER_GB);
        }
    }

    static void write(MillraceClient client, String topic, int partitions, int records) {
        client.admin().createTopic(NewTopic.of(topic, partitions));
        byte[] value = new byte[RECORD_BYTES];
        try (Producer producer = client.newProducer()) {
            for (int i = 0; i < records; i++) {
                var unused = producer.send(ProducerRecord.of(topic, value).toPartition(i / 50 % partitions));
            }
        }
    }

    private static void compare(MillraceClient client, String topic, int records) {
        double[][] rates = new double[2][ROUNDS];
        for (int turn = 0; turn < 2 * ROUNDS; turn++) {
            boolean isReplay = turn % 2 == 1;
            long start = System.nanoTime();
            try (Consumer consumer = client.newConsumer()) {
                if (isReplay) {
                    consumer.replay(Replay.of(topic));
                } else {
                    consumer.assign(topic);
                }
                for (int read = 0;
                        read < records;
                        read += consumer.poll(Duration.ofSeconds(1)).size()) {
                    assertThat(isReplay && consumer.progress().isCaughtUp()).isFalse();
                }
            }
            rates[turn % 2][turn / 2] = 1e-6 * records * RECORD_BYTES / secondsSince(start);
        }
        Arrays.stream(rates).forEach(Arrays::sort);
        print(
                "topic %s: assign and poll %.0f MB/s; replay %.0f MB/s",
                topic, rates[0][ROUNDS / 2], rates[1][ROUNDS / 2]);
    }

    private static void printMemory(MillraceClient client, String topic, double... afterRecords) {
        try (Consumer consumer = client.newConsumer()) {
            consumer.replay(Replay.of(topic));
            for (double records : afterRecords) {
                while (consumer.progress().done() < records) {
                    consumer.poll(Duration.ofSeconds(1));
                }
                print(
                        "topic %s with %,d partitions, after %.1f GB: the client's live heap has %d MiB",
                        topic,
                        consumer.assignment().size(),
                        records * RECORD_BYTES / 1e9,
                        ProcessCost.liveHeapBytes(ProcessHandle.current().pid()) >> 20);
            }
        }
    }
}
