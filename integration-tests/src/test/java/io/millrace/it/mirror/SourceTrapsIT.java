package io.millrace.it.mirror;

import static io.millrace.it.mirror.KafkaClients.get;
import static io.millrace.it.mirror.Migration.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.fixture.Failures;
import io.millrace.client.admin.MirrorTopic;
import io.millrace.testing.ApacheKafka;
import io.millrace.testing.Nightly;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.ElectionNotNeededException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Two Kafka brokers lose or replace records. Each link also has a second topic, which must not be affected. */
@Nightly
@Timeout(600)
final class SourceTrapsIT {
    private static final String OTHER = "-other";

    @TempDir
    static Path directory;

    private static Migration migration;
    private static KafkaClients source;

    @BeforeAll
    static void start() throws IOException {
        migration = new Migration(directory, 1, kafka -> kafka.brokers(2)).startBrokers();
        source = migration.source;
    }

    @AfterAll
    static void stop() {
        migration.close();
    }

    @Test
    void aRecreatedTopicFailsAndKeepsItsRecords() {
        String name = "recreated";
        source.createTopic(name, 1);
        mirror(name);
        List<String> records = source.content(name);

        whilePaused(name, () -> {
            get(source.admin.deleteTopics(List.of(name)).all());
            source.createTopic(name, 1);
            source.write(name, 1_000, 300);
        });

        assertFails(name, "created again", records);
        migration.cluster.admin().deleteTopic(name);
        migration.awaitCopied(name);
        assertThat(migration.assertEqualRecords(name)).isEqualTo(300);
    }

    @Test
    void anUncleanElectionFailsTheTopicAndKeepsItsRecords() {
        String name = "unclean";
        ApacheKafka kafka = migration.kafka;
        source.createTopic(new NewTopic(name, Map.of(0, List.of(2, 1))));
        mirror(name);
        kafka.stop(1);
        source.write(name, 100, 50, "enable.idempotence=false");
        migration.awaitCopied(name);
        List<String> records = source.content(name);

        kafka.kill(2);
        migration.await(
                "the problem of the link",
                () -> assertThat(migration.mirrors().describe(name).problem()).contains("127.0.0.1"));
        whilePaused(name, () -> {
            kafka.restart(1);
            var partition = Set.of(new TopicPartition(name, 0));
            eventually("the election")
                    .ignoreExceptionsMatching(Failures.retriableOr(ElectionNotNeededException.class))
                    .untilAsserted(() -> get(source.admin
                            .electLeaders(ElectionType.UNCLEAN, partition)
                            .all()));
            // The end alone no longer shows the truncation.
            source.write(name, 1_000, 80);
            kafka.restart(2);
        });

        assertThat(source.ends(name)).containsExactly(180L);
        assertThat(assertFails(name, "diverged", records).problem()).contains("100-149");
    }

    @Test
    void aTrimPastAPausedLinkIsReportedAsLost() {
        String name = "overtaken";
        source.createTopic(name, 1);
        mirror(name);

        whilePaused(name, () -> {
            source.write(name, 100, 200);
            source.trim(name, 250);
            assertThat(migration.copied(name)).isEqualTo(100);
        });

        migration.awaitCopied(name);
        assertThat(migration.assertEqualRecords(name)).isEqualTo(50);
        migration.await("the lost offsets", () -> {
            assertThat(migration.cluster.metrics(1).sum("millrace_mirror_lost_offsets_total"))
                    .isEqualTo(150);
            assertThat(migration.mirrors().describe(name, name).problem()).contains("150");
        });
        migration.awaitState(name, name, MirrorTopic.State.MIRRORING);
        assertOtherContinues(name);
    }

    @Test
    void aTombstoneThatExpiresDuringAPauseStillDeletesItsKey() {
        String name = "tombstone";
        String key = "key-7";
        source.createTopic(
                name,
                1,
                "cleanup.policy=compact",
                "delete.retention.ms=4000",
                "segment.ms=100",
                "min.cleanable.dirty.ratio=0");
        mirror(name);

        whilePaused(name, () -> {
            source.write(1, any -> new ProducerRecord<>(name, key, null));
            AtomicInteger fillers = new AtomicInteger(100);
            eventually("the expiry").pollInterval(Duration.ofSeconds(1)).until(() -> {
                // Only an append ends a segment.
                source.write(name, fillers.getAndIncrement(), 1);
                return !source.read(name, ConsumerRecord::key).contains(key);
            });
            assertThat(migration.copied(name)).isEqualTo(100);
        });

        migration.awaitCopied(name);
        migration.await(
                "the sweep",
                () -> assertThat(migration.target().read(name, ConsumerRecord::key))
                        .doesNotContain(key));
        migration.assertEqualRecords(name);
        assertOtherContinues(name);
    }

    private static void mirror(String name) {
        source.createTopic(name + OTHER, 1);
        source.write(name, 0, 100);
        migration.link(name);
        migration.awaitCopied(name);
        migration.awaitCopied(name + OTHER);
    }

    private static void whilePaused(String link, Runnable changes) {
        migration.pause(link);
        changes.run();
        migration.millrace("mirror", "resume", link);
    }

    private static MirrorTopic assertFails(String name, String cause, List<String> records) {
        MirrorTopic topic = migration.awaitState(name, name, MirrorTopic.State.FAILED);
        assertThat(migration.millrace("mirror", "describe", name)).contains(cause);
        assertOtherContinues(name);
        assertThat(migration.target().content(name)).isEqualTo(records);
        assertThat(migration.mirrors().promote(name, List.of(name)).promoted()).isEmpty();
        return topic;
    }

    private static void assertOtherContinues(String name) {
        source.write(name + OTHER, 0, 10);
        migration.awaitCopied(name + OTHER);
        assertThat(migration.assertEqualRecords(name + OTHER)).isEqualTo(10);
    }
}
