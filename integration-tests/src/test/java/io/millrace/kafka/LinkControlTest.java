package io.millrace.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.broker.fixture.Failures;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.broker.fixture.TestCluster;
import io.millrace.client.Consumer;
import io.millrace.client.GroupPosition;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewTopic;
import io.millrace.client.Producer;
import io.millrace.client.ProducerRecord;
import io.millrace.client.Replay;
import io.millrace.client.TopicPartition;
import io.millrace.client.admin.Backups;
import io.millrace.client.admin.MirrorTopic;
import io.millrace.client.admin.Mirrors;
import io.millrace.client.admin.NewLink;
import io.millrace.client.admin.Restore;
import io.millrace.error.ErrorCode;
import io.millrace.replication.state.row.OffsetGaps;
import io.millrace.testing.FullStage;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A link outlives the broker that controls it, and the cluster that it was backed up from. */
@FullStage
@Timeout(400)
class LinkControlTest {
    private static final TopicPartition ORDERS = new TopicPartition("orders", 0);
    private static final NewLink LINK = NewLink.of("old", "west").topics("*").groups("*");
    private static final String SHARDS = "storage.shards=1";

    @TempDir
    private Path directory;

    private Path sources;
    private TestBroker source;
    private MillraceClient west;

    @BeforeEach
    void start() throws IOException {
        source = TestBroker.startWithKafka(directory.resolve("west"), SHARDS);
        sources = Files.createDirectory(directory.resolve("sources"));
        point("west", source);
        west = connect(source);
        west.admin().createTopic(NewTopic.of("orders", 2));
        send(west, 3);
        commit(west, 2);
    }

    @AfterEach
    void stop() {
        west.close();
        source.close();
    }

    @Test
    void theNextLeaderOfTheMetadataContinuesALinkAndPromotesItsTopic() {
        try (TestCluster cluster =
                TestCluster.start(directory.resolve("east"), 3, SHARDS, "mirror.sources=" + sources)) {
            int leader = cluster.describe(1).getShards(0).getLeader();
            try (MillraceClient east = connect(cluster.broker(leader % 3 + 1))) {
                Mirrors mirrors = east.admin().mirrors();
                mirrors.create(LINK);
                awaitLogEnd(mirrors, 3);

                cluster.stop(leader);
                send(west, 2);
                west.admin().addPartitions("orders", 3);
                soon().until(() -> mirrors.describe("old", "orders").partitionCount() == 3);
                assertThat(mirrors.promoteAll("old").blockers())
                        .singleElement()
                        .asString()
                        .contains("orders");

                commit(west, 4);
                west.admin().setReadOnly("orders", true);
                soon().untilAsserted(() ->
                        assertThat(mirrors.promoteAll("old").promoted()).hasSize(1));

                assertThat(positions(east)).containsExactly(4L);
                assertThat(send(east, 1)).isEqualTo(5);
                mirrors.delete("old");
                assertThat(mirrors.list()).isEmpty();
            }
        }
    }

    @Test
    void aRestoredLinkIsPausedAndContinuesAtTheRestoredLogEnd() throws IOException {
        String[] settings = {
            SHARDS,
            "mirror.sources=" + sources,
            "backup.interval=1d",
            "object-store.url=" + Files.createDirectory(directory.resolve("store"))
        };
        try (TestBroker lost = TestBroker.start(directory.resolve("lost"), settings);
                MillraceClient client = connect(lost)) {
            client.admin().mirrors().create(LINK);
            awaitLogEnd(client.admin().mirrors(), 3);
            awaitRepository(client);
            client.admin().backups().create();

            restore(client, Restore.topic("orders", "copy"));
            assertThat(client.admin().describeTopic("copy").readOnly()).isTrue();
        }
        send(west, 2);

        try (TestBroker restored = TestBroker.start(directory.resolve("restored"), settings);
                MillraceClient client = connect(restored)) {
            Mirrors mirrors = client.admin().mirrors();
            awaitRepository(client);
            restore(client, Restore.cluster());
            assertThat(mirrors.describe("old").link().paused()).isTrue();
            assertThatThrownBy(() -> send(client, 1)).hasMessageContaining("mirror");

            mirrors.resume("old");
            awaitLogEnd(mirrors, 5);
            assertThat(mirrors.verify("old", "orders").differences()).isEmpty();
            soon().until(() -> mirrors.failOverAll("old").isComplete());
            assertThat(send(client, 1)).isEqualTo(OffsetGaps.SIZE + 5);
        }
    }

    @Test
    void aLinkCopiesOnlyFromTheClusterThatItWasCreatedFor() throws IOException {
        try (TestBroker target =
                        TestBroker.startWithKafka(directory.resolve("east"), SHARDS, "mirror.sources=" + sources);
                MillraceClient east = connect(target)) {
            Mirrors mirrors = east.admin().mirrors();
            point("self", target);
            assertThatThrownBy(() -> mirrors.create(NewLink.of("loop", "self").topics("*")))
                    .hasMessageContaining("is this cluster");
            mirrors.create(LINK);
            awaitLogEnd(mirrors, 3);
            assertThatThrownBy(() -> mirrors.delete("old")).hasMessageContaining("still mirrors topic orders");

            east.admin().createTopic(NewTopic.of("taken", 1));
            west.admin().createTopic(NewTopic.of("taken", 1));
            soon().untilAsserted(() -> assertThat(mirrors.promoteAll("old").blockers())
                    .anyMatch(one -> one.topic().equals("taken") && one.reason().contains("already exists")));

            point("west", target);
            soon().untilAsserted(() -> {
                assertThat(mirrors.describe("old").link().paused()).isTrue();
                assertThat(mirrors.describe("old").problem()).contains("is now cluster");
            });

            point("west", source);
            mirrors.resume("old");
            send(west, 2);
            awaitLogEnd(mirrors, 5);
        }
    }

    @Test
    void topicsBeyondTheLimitAreDescribedInPagesAndNamedByAFailover() throws Exception {
        try (Admin admin = Admin.create(source.kafkaConfig())) {
            admin.createTopics(IntStream.range(1_000, 2_010)
                            .mapToObj(i -> new org.apache.kafka.clients.admin.NewTopic("t" + i, 1, (short) 1))
                            .toList())
                    .all()
                    .get();
        }
        try (TestBroker target = TestBroker.start(
                        directory.resolve("east"), SHARDS, "mirror.sources=" + sources, "limits.partitions=3");
                MillraceClient east = connect(target)) {
            Mirrors mirrors = east.admin().mirrors();
            mirrors.create(LINK);
            awaitLogEnd(mirrors, 3);
            west.admin().addPartitions("orders", 3);
            soon().untilAsserted(() ->
                    assertThat(mirrors.describe("old", "orders").problem()).contains("limits.partitions allows 3"));

            List<MirrorTopic> topics = mirrors.describe("old").topics();
            assertThat(topics).map(MirrorTopic::name).hasSize(1_011).isSorted().doesNotHaveDuplicates();
            assertThat(topics.get(1_010).problem()).contains("limits.partitions allows 3");

            Mirrors.Promotion failover = mirrors.failOverAll("old");
            assertThat(failover.warnings())
                    .hasSize(101)
                    .anyMatch(one -> one.startsWith("topic t1001 of the source is not mirrored"))
                    .anyMatch(one -> one.startsWith("909 more"));
        }
    }

    private void point(String name, TestBroker broker) throws IOException {
        Files.writeString(sources.resolve(name + ".properties"), "bootstrap.servers=127.0.0.1:" + broker.kafkaPort());
    }

    private static MillraceClient connect(TestBroker broker) {
        return Millrace.connect("127.0.0.1:" + broker.broker.grpcPort());
    }

    private static ConditionFactory soon() {
        return Awaitility.await()
                .atMost(Duration.ofSeconds(90))
                .pollInterval(Duration.ofMillis(200))
                .ignoreExceptionsMatching(Failures.retriableOr(ErrorCode.UNKNOWN_TOPIC, ErrorCode.SOURCE_UNAVAILABLE));
    }

    private static void awaitLogEnd(Mirrors mirrors, long end) {
        soon().untilAsserted(() -> {
            MirrorTopic topic = mirrors.describe("old", "orders");
            assertThat(topic.partitions()).as("%s", topic).isNotEmpty();
            assertThat(topic.partitions().get(0).logEnd()).as("%s", topic).hasValue(end);
        });
    }

    private static void awaitRepository(MillraceClient client) {
        soon().until(() -> client.admin().backups().status().state() == Backups.State.ACTIVE);
    }

    private static void restore(MillraceClient client, Restore restore) {
        assertThat(client.admin()
                        .backups()
                        .restore(restore, plan -> {}, progress -> {})
                        .state())
                .isEqualTo(Restore.State.DONE);
    }

    /** Returns the offset of the last record. */
    private static long send(MillraceClient client, int count) {
        long offset = -1;
        try (Producer producer = client.newProducer()) {
            for (int i = 0; i < count; i++) {
                offset = producer.send(ProducerRecord.of("orders", "v".getBytes(StandardCharsets.UTF_8))
                                .toPartition(0))
                        .join()
                        .offset();
            }
        }
        return offset;
    }

    private static void commit(MillraceClient client, long offset) {
        try (Consumer consumer = client.newConsumer()) {
            consumer.replay(Replay.of("orders")
                    .partitions(ORDERS.partition())
                    .group("billing")
                    .follow());
            consumer.commit(Map.of(ORDERS, offset));
        }
    }

    private static List<Long> positions(MillraceClient client) {
        return client.admin().positions("billing", "orders").stream()
                .filter(one -> one.topicPartition().equals(ORDERS))
                .map(GroupPosition::position)
                .toList();
    }
}
