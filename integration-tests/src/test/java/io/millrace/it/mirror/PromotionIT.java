package io.millrace.it.mirror;

import static io.millrace.it.mirror.KafkaClients.get;
import static io.millrace.it.mirror.Migration.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.broker.fixture.Failures;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.admin.MirrorTopic;
import io.millrace.client.admin.Mirrors;
import io.millrace.client.admin.NewLink;
import io.millrace.it.cluster.Breakpoint;
import io.millrace.it.cluster.ForkedCluster;
import io.millrace.it.load.Meanwhile;
import io.millrace.testing.FreePorts;
import io.millrace.testing.Nightly;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.ListShareGroupOffsetsSpec;
import org.apache.kafka.clients.admin.SharePartitionOffsetInfo;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.ApiException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Promotions of Kafka's topics in a cluster of three brokers. */
@Nightly
@Timeout(600)
final class PromotionIT {
    private static final String PROMOTION = "io.millrace.mirror.control.Promotion";
    private static final String PARTITION_STEPS = "io.millrace.broker.metadata.topic.PartitionSteps";
    private static final int PARTITIONS = 3;

    @TempDir
    static Path directory;

    private static List<Integer> debugPorts;
    private static Migration migration;
    private static KafkaClients source;

    /** The method with which a step begins, and whether the promotion is decided by then. */
    enum Step {
        COPY_OFFSETS(PROMOTION, "copyFinalState", false),
        DECIDE(PROMOTION, "commitPromoting", false),
        AWAIT_SHARDS(PROMOTION, "awaitPromoted", true),
        SET_WRITE_MODE(PARTITION_STEPS, "write", true),
        CONFIRM(PARTITION_STEPS, "confirm", true);

        final String type;
        final String method;
        final boolean isDecided;

        Step(String type, String method, boolean isDecided) {
            this.type = type;
            this.method = method;
            this.isDecided = isDecided;
        }
    }

    @BeforeAll
    static void start() throws IOException {
        debugPorts = FreePorts.take(3);
        migration = new Migration(
                directory,
                3,
                kafka -> kafka.with(
                        "share.coordinator.state.topic.replication.factor=1",
                        "share.coordinator.state.topic.min.isr=1",
                        "share.coordinator.state.topic.num.partitions=1"));
        source = migration.source;
        for (int id = 1; id <= 3; id++) {
            migration.cluster.runUnder(id, Breakpoint.wrapper(debugPorts.get(id - 1)));
        }
        migration.startBrokers();
    }

    @AfterAll
    static void stop() {
        migration.close();
    }

    @Test
    void isRefusedWhileTheSourceIsInUseAndReportsLateWrites() {
        String name = "refusals";
        mirror(name);

        migration.pause(name);
        source.write(name, 0, 30);
        assertRefused(name, "lag", "behind");
        var _ = migration.mirrors().resume(name);
        migration.awaitCopied(name);

        try (var producer = source.producer("linger.ms=50");
                Meanwhile writes = Meanwhile.run("writes", goesOn -> {
                    while (goesOn.getAsBoolean()) {
                        get(producer.send(KafkaClients.numbered(name, 0, 0)));
                    }
                })) {
            assertRefused(name, "a running producer", "producers");
            writes.finish();
        }

        try (var producer = source.transactionalProducer(name)) {
            producer.beginTransaction();
            get(producer.send(KafkaClients.numbered(name, 1, 0)));
            assertRefused(name, "an open transaction", "transaction");
            producer.commitTransaction();
        }

        try (var member = source.consumer("group.id=" + name + "-readers")) {
            member.subscribe(List.of(name));
            eventually("the assignment")
                    .until(() -> !member.poll(Duration.ofMillis(100)).isEmpty());
            assertRefused(name, "a live member", name + "-readers");
        }

        assertThatThrownBy(() -> migration.target().write(name, 0, 1)).hasMessageContaining("PolicyViolationException");
        migration.promote(name, name);
        migration.assertEqualRecords(name);

        long end = source.ends(name).get(0);
        source.write(5, i -> KafkaClients.numbered(name, 0, i));
        migration.await(
                "the late writes",
                () -> assertThat(migration.mirrors().describe(name, name).problem())
                        .contains(end + "-" + (end + 4)));
        assertThat(migration.partitions(name).get(0).logEnd()).isEqualTo(end);
    }

    @Test
    void unreadRecordsBeyondTheRetentionBlockButOtherGroupsDoNot() {
        String name = "unread";
        source.createTopic(name, 1, "retention.bytes=1024");
        var _ = migration
                .mirrors()
                .create(NewLink.of(name, Migration.SOURCE).topics(name).groups("*"));
        for (int first = 0; first < 400; first += 200) {
            source.write(name, first, 200);
            migration.awaitCopied(name);
        }
        source.commit("", name, List.of(400L));
        source.commit("slow", name, List.of(0L));
        TopicPartition partition = new TopicPartition(name, 0);
        eventually("the share group")
                // The source is Apache Kafka, whose share coordinator starts on demand.
                .ignoreExceptionsMatching(Failures.retriableOr(ApiException.class))
                .untilAsserted(() -> get(source.admin
                        .alterShareGroupOffsets("workers", Map.of(partition, 399L))
                        .all()));
        assertRefused(name, "unread records", "group slow is at offset 0 of partition 0 here, and retention");

        source.commit("slow", name, List.of(400L));
        migration.promote(name, name);
        var copied = migration.target().admin.listShareGroupOffsets(Map.of("workers", new ListShareGroupOffsetsSpec()));
        assertThat(get(copied.partitionsToOffsetInfo("workers")).values())
                .map(SharePartitionOffsetInfo::startOffset)
                .containsExactly(399L);
    }

    @ParameterizedTest
    @EnumSource
    void completesAfterAKill(Step step) {
        String name = step.name().toLowerCase(Locale.ROOT);
        ForkedCluster cluster = migration.cluster;
        mirror(name);
        List<Long> ends = source.ends(name);
        source.commit(name, name, ends);

        killDuring(step, name);

        if (!step.isDecided) {
            migration.promote(name, name);
        }
        assertThat(migration.awaitState(name, name, MirrorTopic.State.PROMOTED).partitions())
                .map(partition -> partition.promotionOffset().orElseThrow())
                .isEqualTo(ends);
        cluster.repair();
        cluster.awaitHealthy();
        assertThat(migration.target().committed(name, name)).isEqualTo(ends);
        migration.assertEqualRecords(name);
        migration.target().write(name, 0, PARTITIONS);
        assertThat(migration.target().ends(name))
                .isEqualTo(ends.stream().map(end -> end + 1).toList());
    }

    /** The operator's client ends before the kill, so that it repeats nothing. */
    private static void killDuring(Step step, String name) {
        ForkedCluster cluster = migration.cluster;
        cluster.awaitLeadersInPlace();
        try (Breakpoint breakpoint = new Breakpoint(debugPorts, step.type, step.method)) {
            try (MillraceClient operator = Millrace.connect(cluster.bootstrap());
                    Meanwhile command = Meanwhile.run("promote", goesOn -> {
                        while (goesOn.getAsBoolean()) {
                            var _ = operator.admin().mirrors().promote(name, List.of(name));
                        }
                    })) {
                eventually(step.method).failFast(command::check).until(breakpoint::isReached);
            }
            cluster.kill(step.type.equals(PROMOTION) ? migration.metadataLeader() : cluster.awaitLeader(name, 0));
        }
    }

    private static void mirror(String name) {
        migration.cluster.repair();
        migration.cluster.awaitHealthy();
        source.createTopic(name, PARTITIONS);
        source.write(name, 0, 300);
        migration.link(name);
        migration.awaitCopied(name);
    }

    /** Other reasons may come first, but no attempt may succeed. */
    private static void assertRefused(String name, String cause, String words) {
        eventually("a refusal that has '" + words + "'")
                .until(
                        () -> {
                            Mirrors.Promotion result = migration.mirrors().promote(name, List.of(name));
                            assertThat(result.promoted()).as("with " + cause).isEmpty();
                            return result.blockers().stream()
                                    .map(Mirrors.Blocker::reason)
                                    .collect(Collectors.joining(" "));
                        },
                        text -> text.toLowerCase(Locale.ROOT).contains(words));
        assertThat(migration.mirrors().describe(name, name).state()).isEqualTo(MirrorTopic.State.MIRRORING);
    }
}
