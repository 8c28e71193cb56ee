package io.millrace.it.mirror;

import static io.millrace.it.mirror.KafkaClients.get;
import static io.millrace.it.mirror.Migration.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.testing.Nightly;
import io.millrace.testing.TestSize;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.config.ConfigResource;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A link copies every kind of log that Kafka has, and follows the changes of its topics. */
@Nightly
@Timeout(1200)
final class KafkaHistoryIT {
    private static final int RECORDS = TestSize.of(2_000, 20_000);
    private static final List<String> CODECS = List.of("none", "gzip", "snappy", "lz4", "zstd");

    @TempDir
    static Path directory;

    private static Migration migration;
    private static KafkaClients source;

    @BeforeAll
    static void start() throws IOException {
        migration = Migration.start(directory);
        source = migration.source;
    }

    @AfterAll
    static void stop() {
        migration.close();
    }

    @Test
    void consumersReadTheSameHistoryInBothClusters() {
        List<String> topics = new ArrayList<>();
        for (String codec : CODECS) {
            topics.add(filled("history-" + codec, 3, RECORDS, "compression.type=" + codec));
        }
        topics.addAll(List.of(
                stampedByTheBroker(), compacted(), trimmedInsideABatch(), emptied(), randomlyAborted(), largeAbort()));

        migration.link("history");
        topics.forEach(migration::awaitCopied);

        topics.forEach(migration::assertEqualRecords);
        // kafkajs has no other codec than gzip.
        for (String kind : List.of("gzip", "stamped", "compacted", "trimmed", "copier", "aborted")) {
            String topic = "history-" + kind;
            int count = source.content(topic).size();
            assertThat(kafkajs(migration.target(), topic, count)).isEqualTo(kafkajs(source, topic, count));
        }
        for (int time : List.of(-1, -2)) {
            assertThat(offsets(migration.target(), time))
                    .contains("history-empty:0:500")
                    .isEqualTo(offsets(source, time));
        }
        migration.millrace("mirror", "verify", "history");
        migration.millrace("verify", "--deep");
        assertThat(migration.mirrors().describe("history").topics())
                .hasSameSizeAs(topics)
                .allSatisfy(topic -> assertThat(topic.problem()).isEmpty());
    }

    /** The key of a commit marker has the same bytes as the integer 1. */
    @Test
    void theIntegerKeyOneSurvivesCompaction() {
        String one = "\0\0\0\1";
        String two = "\0\0\0\2";
        source.createTopic("integers", 1, "cleanup.policy=compact", "max.compaction.lag.ms=5000");
        try (var producer = source.transactionalProducer("integers")) {
            producer.beginTransaction();
            get(producer.send(new ProducerRecord<>("integers", one, "one")));
            get(producer.send(new ProducerRecord<>("integers", two, "replaced")));
            get(producer.send(new ProducerRecord<>("integers", two, "two")));
            producer.commitTransaction();
        }

        migration.link("integers");
        migration.awaitCopied("integers");

        migration.await(
                "the compaction",
                () -> assertThat(migration.target().read("integers", ConsumerRecord::value))
                        .containsExactly("one", "two"));
        assertThat(migration.mirrors().verify("integers", "integers").differences())
                .isEmpty();
    }

    @Test
    void theMirrorFollowsChangesOfTheSource() {
        migration.link("follow");

        source.createTopic("follow", 1);
        source.write("follow", 0, 100);
        migration.awaitCopied("follow");
        assertThat(retention()).as("Kafka's default").isEqualTo("604800000");

        get(source.admin
                .createPartitions(Map.of("follow", NewPartitions.increaseTo(3)))
                .all());
        eventually("the partitions").until(() -> source.partitions("follow").size() == 3);
        source.write("follow", 100, 100);
        migration.awaitCopied("follow");

        source.trim("follow", 50);
        migration.awaitCopied("follow");

        var change = new AlterConfigOp(new ConfigEntry("retention.ms", "3600000"), AlterConfigOp.OpType.SET);
        var topic = new ConfigResource(ConfigResource.Type.TOPIC, "follow");
        get(source.admin.incrementalAlterConfigs(Map.of(topic, List.of(change))).all());
        migration.await("the setting", () -> assertThat(retention()).isEqualTo("3600000"));

        assertThat(migration.assertEqualRecords("follow")).isEqualTo(150);
    }

    private static @Nullable String retention() {
        return migration
                .cluster
                .admin()
                .describeTopic("follow")
                .effectiveConfig()
                .get("retention.millis");
    }

    private static String filled(String topic, int partitions, int records, String... producerSettings) {
        source.createTopic(topic, partitions);
        source.write(topic, 0, records, producerSettings);
        return topic;
    }

    private static String stampedByTheBroker() {
        String topic = "history-stamped";
        source.createTopic(topic, 3, "message.timestamp.type=LogAppendTime");
        source.write(topic, 0, RECORDS);
        return topic;
    }

    /** Returns when Kafka has left each key once, so that the mirror's own compaction changes nothing. */
    private static String compacted() {
        String topic = "history-compacted";
        source.createTopic(topic, 1, "cleanup.policy=compact", "segment.ms=100", "min.cleanable.dirty.ratio=0");
        SplittableRandom random = new SplittableRandom(1);
        source.write(
                RECORDS,
                i -> new ProducerRecord<>(topic, "k" + random.nextInt(RECORDS), i % 10 == 0 ? null : "v" + i),
                "compression.type=gzip");
        AtomicInteger fillers = new AtomicInteger();
        eventually("Kafka's compaction").pollInterval(Duration.ofSeconds(1)).until(() -> {
            // Only an append ends a segment.
            source.write(topic, fillers.getAndIncrement(), 1);
            List<String> keys = source.read(topic, ConsumerRecord::key);
            return Set.copyOf(keys).size() == keys.size();
        });
        return topic;
    }

    private static String trimmedInsideABatch() {
        String topic = filled("history-trimmed", 1, 1_000, "linger.ms=60000", "batch.size=1000000");
        source.trim(topic, 333);
        return topic;
    }

    private static String emptied() {
        String topic = filled("history-empty", 1, 500);
        source.trim(topic, 500);
        return topic;
    }

    private static String randomlyAborted() {
        String topic = "history-copier";
        filled("input", 1, RECORDS);
        source.createTopic(topic, 1);
        Migration.finish(migration.startTool(
                "org.apache.kafka.tools.TransactionalMessageCopier",
                "--broker-list " + source.bootstrap + " --input-topic input --input-partition 0 --output-topic " + topic
                        + " --consumer-group copier --transactional-id copier --enable-random-aborts"
                        + " --transaction-size " + Math.min(200, RECORDS / 40)));
        assertThat(source.content(topic)).hasSize(RECORDS);
        assertThat(source.ends(topic).get(0)).as("with aborted records").isGreaterThan(RECORDS * 11L / 10);
        return topic;
    }

    /** An aborted transaction of 5 or 100 MB, between committed records. */
    private static String largeAbort() {
        String topic = filled("history-aborted", 1, 10);
        String value = "x".repeat(100_000);
        try (var producer = source.transactionalProducer("large")) {
            producer.beginTransaction();
            for (int i = 0; i < TestSize.of(50, 1_000); i++) {
                get(producer.send(new ProducerRecord<>(topic, value)));
            }
            producer.abortTransaction();
        }
        source.write(topic, 10, 10);
        return topic;
    }

    private static String kafkajs(KafkaClients cluster, String topic, int records) {
        // kafkajs sets a negative timeout. Node's warning has the process ID, so no two outputs would be equal.
        List<String> command = List.of(
                "node",
                "--disable-warning=TimeoutNegativeWarning",
                "clients/kafka/kafkajs_digest.js",
                cluster.bootstrap,
                topic,
                Integer.toString(records));
        return Migration.finish(migration.startProgram(command));
    }

    private static List<String> offsets(KafkaClients cluster, int time) {
        String arguments = "--bootstrap-server " + cluster.bootstrap + " --topic history-.* --time " + time;
        return Migration.finish(migration.startTool("org.apache.kafka.tools.GetOffsetShell", arguments))
                .lines()
                .toList();
    }
}
