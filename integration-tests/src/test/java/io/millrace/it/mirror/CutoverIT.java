package io.millrace.it.mirror;

import static io.millrace.it.mirror.KafkaClients.get;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.admin.ClusterDescription;
import io.millrace.it.load.Program;
import io.millrace.testing.Nightly;
import io.millrace.testing.TestSize;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.ProducerState;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Consumers and producers move from a Kafka whose leader epochs are above the terms of Millrace. */
@Nightly
@Timeout(900)
final class CutoverIT {
    private static final String TOPIC = "cutover";
    private static final String PAYMENTS = "cutover-payments";
    private static final int RECORDS = TestSize.of(1_000, 10_000);
    private static final Pattern VERIFIABLE = Pattern.compile("\"name\":\"record_data\".*\"value\":\"(\\d+)\"");
    private static final Pattern KCAT = Pattern.compile("(?m)^value (\\d+)$");

    @Test
    void clientsMoveWithoutLossRepeatOrReset(@TempDir Path directory) throws IOException {
        try (Migration migration = Migration.start(directory);
                var transactional = migration.target().transactionalProducer("local");
                var local = migration.target().producer();
                var moving = migration.source.producer()) {
            KafkaClients source = migration.source;
            source.createTopic(TOPIC, 2);
            source.createTopic(PAYMENTS, 1);
            send(moving, 0, 3);
            var payments = new TopicPartition(PAYMENTS, 0);
            assertThat(get(source.admin.describeProducers(List.of(payments)).partitionResult(payments))
                            .activeProducers())
                    .map(ProducerState::producerId)
                    .containsExactly(0L);
            raiseEpochs(migration);
            migration.link(TOPIC);

            moveConsumers(migration);

            // A batch that shares the id, the epoch and the sequence of an earlier one would pass as a duplicate.
            transactional.beginTransaction();
            send(transactional, 3, 5);
            transactional.commitTransaction();
            send(local, 8, 5);
            takeOverKafkasAddress(migration);
            send(moving, 13, 5);
            assertThat(migration.target().read(PAYMENTS, record -> Integer.valueOf(record.value())))
                    .isEqualTo(IntStream.range(0, 18).boxed().toList());
        }
    }

    private static void raiseEpochs(Migration migration) {
        long term = migration.cluster.awaitDescription().shards().stream()
                .mapToLong(ClusterDescription.Shard::term)
                .max()
                .orElseThrow();
        int epoch;
        do {
            migration.kafka.kill(1);
            migration.kafka.restart(1);
            var partition = new TopicPartition(TOPIC, 0);
            var end = migration.source.admin.listOffsets(Map.of(partition, OffsetSpec.latest()));
            epoch = get(end.partitionResult(partition)).leaderEpoch().orElseThrow();
        } while (epoch <= term);
    }

    /** Each group reads a third at Kafka, a third at the mirror, and a third that is written after the promotion. */
    private static void moveConsumers(Migration migration) {
        KafkaClients source = migration.source;
        KafkaClients target = migration.target();
        source.write(TOPIC, 0, RECORDS);
        String java = Migration.finish(verifiableConsumer(migration, source, RECORDS, "earliest"));
        String kcat = Migration.finish(kcat(migration, source, RECORDS, "earliest"));
        source.write(TOPIC, RECORDS, RECORDS);
        migration.awaitCopied(TOPIC);
        migration.awaitCommitted("cutover-java", TOPIC);
        migration.awaitCommitted("cutover-kcat", TOPIC);

        // Both fail if they have to reset an offset.
        try (Program movedJava = verifiableConsumer(migration, target, 2 * RECORDS, "none");
                Program movedKcat = kcat(migration, target, 2 * RECORDS, "error")) {
            movedJava.awaitOutput("\"value\":\"" + (2 * RECORDS - 1) + "\"");
            movedKcat.awaitOutput("value " + (2 * RECORDS - 1));
            migration.millrace("mirror", "promote", TOPIC, "--all", "--wait", "2m");
            target.write(TOPIC, 2 * RECORDS, RECORDS);

            assertEachOnce(VERIFIABLE, java + Migration.finish(movedJava));
            assertEachOnce(KCAT, kcat + Migration.finish(movedKcat));
        }
    }

    /** As a change of the name in DNS would. */
    private static void takeOverKafkasAddress(Migration migration) {
        String address = migration.kafka.bootstrap();
        migration.kafka.kill(1);
        migration.cluster.stop(1);
        migration.cluster.configure("kafka.outside-port=" + address.substring(address.indexOf(':') + 1));
        migration.cluster.restart(1);
        migration.cluster.awaitHealthy();
    }

    /** Sends each record as a batch of its own. */
    private static void send(KafkaProducer<String, String> producer, int first, int count) {
        IntStream.range(first, first + count).forEach(i -> get(producer.send(KafkaClients.numbered(PAYMENTS, 0, i))));
    }

    private static Program verifiableConsumer(Migration migration, KafkaClients cluster, int records, String reset) {
        return migration.startTool(
                "org.apache.kafka.tools.VerifiableConsumer",
                "--bootstrap-server %s --topic %s --group-id cutover-java --verbose --max-messages %s --reset-policy %s"
                        .formatted(cluster.bootstrap, TOPIC, records, reset));
    }

    private static Program kcat(Migration migration, KafkaClients cluster, int records, String reset) {
        List<String> command = new ArrayList<>(List.of("kcat", "-b", cluster.bootstrap, "-q", "-u"));
        command.addAll(List.of("-c", Integer.toString(records), "-X", "auto.offset.reset=" + reset));
        command.addAll(List.of("-f", "value %s\n", "-G", "cutover-kcat", TOPIC));
        return migration.startProgram(command);
    }

    private static void assertEachOnce(Pattern value, String output) {
        assertThat(value.matcher(output)
                        .results()
                        .map(found -> Integer.valueOf(found.group(1)))
                        .sorted()
                        .toList())
                .isEqualTo(IntStream.range(0, 3 * RECORDS).boxed().toList());
    }
}
