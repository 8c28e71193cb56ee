package io.millrace.it.mirror;

import static io.millrace.it.mirror.KafkaClients.get;
import static io.millrace.it.mirror.Migration.eventually;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.testing.ApacheKafka;
import io.millrace.testing.Nightly;
import io.millrace.testing.Release;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The clients of the last release read a mirror. */
@Nightly
@Timeout(900)
final class ReleasedReadersIT {
    private static final String TOPIC = "output";
    private static final List<String> VALUES =
            IntStream.range(0, 21).mapToObj(Integer::toString).toList();

    /** The last offset of each partition has no batch, and the first partition has no transaction. */
    @Test
    void eachReaderPassesAbortedAndErasedRecords(@TempDir Path directory) throws IOException {
        try (Migration migration = Migration.start(directory)) {
            fill(migration.source);
            migration.link(TOPIC);
            migration.awaitCopied(TOPIC);
            var _ = migration.cluster.admin().eraseKey(TOPIC, "erased".getBytes(UTF_8), progress -> {});

            assertThat(migration.target().read(TOPIC, ConsumerRecord::value))
                    .containsExactlyInAnyOrderElementsOf(VALUES);
            String output = runReaders(migration, Release.LATEST.lib(), "readers");
            for (String reader : List.of("consumer ", "Subscribe ", "group ", "worker ")) {
                assertThat(output.lines().filter(line -> line.startsWith(reader)))
                        .map(line -> line.substring(reader.length()))
                        .hasSameElementsAs(VALUES);
            }
        }
    }

    private static void fill(KafkaClients source) {
        source.createTopic(TOPIC, 2);
        source.write(TOPIC, 0, 20);
        try (var producer = source.transactionalProducer(TOPIC)) {
            producer.beginTransaction();
            get(producer.send(KafkaClients.numbered(TOPIC, 1, 20)));
            producer.commitTransaction();
            producer.beginTransaction();
            get(producer.send(KafkaClients.numbered(TOPIC, 1, -1)));
            producer.abortTransaction();
        }
        // Kafka writes a marker after it has responded.
        eventually("the markers").until(() -> source.ends(TOPIC).equals(List.of(10L, 14L)));
        source.write(2, partition -> new ProducerRecord<>(TOPIC, partition, "erased", "erased"));
    }

    private static String runReaders(Migration migration, Path lib, String name) {
        List<String> command = new ArrayList<>(List.of(System.getProperty("java.home") + "/bin/java"));
        command.addAll(ApacheKafka.SMALL_JVM);
        command.addAll(List.of("-cp", lib + "/*", "outside/released/ReleasedReaders.java"));
        command.addAll(List.of(migration.cluster.bootstrap(), name));
        return Migration.finish(migration.startProgram(command));
    }
}
