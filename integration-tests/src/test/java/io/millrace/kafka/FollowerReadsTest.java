package io.millrace.kafka;

import static io.millrace.kafka.FetchRequests.append;
import static io.millrace.kafka.FetchRequests.partitions;
import static io.millrace.kafka.FetchRequests.request;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.millrace.broker.access.Caller;
import io.millrace.broker.core.Core;
import io.millrace.broker.fetch.Fetches;
import io.millrace.broker.fixture.PreferredLeaders;
import io.millrace.broker.fixture.Reassigner;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.broker.fixture.TestCluster;
import io.millrace.broker.fixture.UniqueName;
import io.millrace.client.Consumer;
import io.millrace.client.ConsumerConfig;
import io.millrace.client.FencedException;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.Replay;
import io.millrace.client.TopicPartition;
import io.millrace.error.FaultException;
import io.millrace.replication.apply.ShardMachine;
import io.millrace.replication.shard.Shard;
import io.millrace.testing.FullStage;
import io.millrace.v1.TopicDescription;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Reads from a follower in the client's rack. Each broker has a rack of its own. An overloaded machine can cause an
 * election at any time, so the waits restore the preferred leaders.
 */
@FullStage
@Timeout(180)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
final class FollowerReadsTest {
    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final String SERVED = "millrace_fetch_follower_bytes_total";

    @TempDir
    static Path directory;

    private static TestCluster cluster;

    /** A broker takes a blocked apply for a slow disk, and transfers its shards for a while. */
    private static boolean isDisturbed;

    private final TopicDescription topic;
    private final String name;
    private final int shard;
    private final TestBroker leader;
    private final TestBroker follower;
    private final String rack;

    @BeforeAll
    static void start() throws IOException {
        isDisturbed = false;
        cluster = TestCluster.of(
                Files.createTempDirectory(directory, "cluster"), 3, "kafka.port=0", "cluster.follower-reads=true");
        cluster.ids().stream()
                .map(id -> cluster.startLater(id, "cluster.rack=rack-" + id))
                .toList()
                .forEach(started -> cluster.adopt(started.join()));
        cluster.awaitReady();
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    FollowerReadsTest(@UniqueName String name) throws IOException {
        if (isDisturbed) {
            stop();
            start();
        }
        PreferredLeaders.elect(cluster);
        this.name = name;
        topic = cluster.createTopic(1, name, 1);
        shard = new Reassigner(cluster.broker(1)).shardOf(name, 0);
        leader = cluster.broker(preferredLeader(shard));
        follower = cluster.broker(leader.id() % 3 + 1);
        rack = "rack-" + follower.id();
        appendRecord();
        withPreferredLeaders(() -> {
            assertThat(fetch(leader, rack, 0).preferredReadReplica()).isEqualTo(follower.id());
            assertThat(hasRecords(fetch(follower, rack, 0))).isTrue();
        });
    }

    @Test
    void onlyAClientInTheRackOfAFollowerReadsThere() {
        for (String other : List.of("", "elsewhere", "rack-" + leader.id())) {
            withPreferredLeaders(() -> {
                assertThat(hasRecords(fetch(leader, other, 0))).isTrue();
                assertThat(error(fetch(follower, other, 0))).isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);
            });
        }
    }

    @Test
    void theLeaderServesAClientThatReturns() {
        withPreferredLeaders(() -> {
            try (GroupConnection connection = new GroupConnection(leader)) {
                assertThat(fetch(connection, rack, 0).preferredReadReplica()).isEqualTo(follower.id());
                assertThat(hasRecords(fetch(connection, rack, 0))).isTrue();
            }
        });
    }

    @Test
    void onlyARepeatedErrorNamesTheLeader() throws IOException {
        try (GroupConnection connection = new GroupConnection(follower)) {
            assertThat(fetch(connection, rack, 2).preferredReadReplica()).isEqualTo(-1);
            withPreferredLeaders(() -> assertThat(fetch(connection, rack, 2))
                    .returns(Errors.NOT_LEADER_OR_FOLLOWER, FollowerReadsTest::error)
                    .returns(leader.id(), PartitionData::preferredReadReplica));
        }
    }

    @Test
    @Order(Integer.MAX_VALUE)
    void aFollowerThatLagsSendsItsClientsToTheLeader() {
        whileApplyIsBlocked(follower, () -> {
            appendRecord();
            assertThat(hasRecords(fetch(follower, rack, 1))).isFalse();
            assertThat(error(fetch(follower, rack, 2))).isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);

            await().atMost(PATIENCE).until(() -> error(fetch(follower, rack, 0)) == Errors.NOT_LEADER_OR_FOLLOWER);
            await().atMost(PATIENCE).until(() -> hasRecords(fetch(currentLeader(), rack, 0)));
        });
        await().atMost(PATIENCE).until(() -> hasRecords(fetch(follower, rack, 1)));
    }

    @Test
    @Order(Integer.MAX_VALUE)
    void aLeaderThatAppliesAfterItsFollowerResetsNoOffset() {
        withPreferredLeaders(() -> assertThat(fetch(leader, rack, 2))
                .returns(Errors.OFFSET_OUT_OF_RANGE, FollowerReadsTest::error)
                .returns(1L, PartitionData::highWatermark));
        whileApplyIsBlocked(leader, () -> {
            var _ = CompletableFuture.runAsync(this::appendRecord);
            await().atMost(PATIENCE).until(() -> hasRecords(fetch(follower, rack, 1)));

            assertThat(error(fetch(leader, rack, 2))).isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);
            Core core = leader.broker.core();
            assertThatThrownBy(() -> core.fetches()
                            .find(
                                    Caller.BROKER,
                                    core.partitions().place(Caller.BROKER, null, name, 0),
                                    new Fetches.StartPoint.AtOffset(2)))
                    .isInstanceOfSatisfying(
                            FaultException.class,
                            e -> assertThat(e.fault().code().isRetryable()).isTrue());
        });
    }

    @Test
    void aFollowerServesNoOpenOrAbortedTransaction() {
        Map<String, Object> config = new HashMap<>(leader.kafkaConfig());
        config.putAll(Map.of("transactional.id", name, "client.rack", rack, "isolation.level", "read_committed"));
        try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
                var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
            producer.initTransactions();
            producer.beginTransaction();
            var _ = producer.send(new ProducerRecord<>(name, "aborted"));
            producer.flush();
            assertThat(hasRecords(await().atMost(PATIENCE)
                            .until(() -> fetch(follower, rack, 1), data -> data.highWatermark() == 2)))
                    .isFalse();
            producer.abortTransaction();
            await().atMost(PATIENCE).until(() -> fetch(follower, rack, 1).lastStableOffset() == 3);
            appendRecord();

            consumer.assign(List.of(new org.apache.kafka.common.TopicPartition(name, 0)));
            untilTheFollowerServes(() -> {
                consumer.assignment().forEach(partition -> consumer.seek(partition, 1));
                assertThat(consumer.poll(PATIENCE)).singleElement().matches(record -> record.offset() == 3);
            });
        }
    }

    @Test
    void theJavaClientFollowsAMoveAndIsFencedAtAFollower() {
        TopicPartition partition = new TopicPartition(name, 0);
        try (MillraceClient client = Millrace.connect("127.0.0.1:" + leader.port("grpc"));
                Consumer consumer = client.newConsumer(ConsumerConfig.fromProperties(Map.of("rack", rack)));
                Consumer successor = client.newConsumer()) {
            consumer.replay(Replay.of(name).partitions(0).group(name).follow());
            Runnable reread = () -> {
                consumer.seek(partition, 0);
                assertThat(consumer.poll(PATIENCE)).hasSize(1);
            };
            untilTheFollowerServes(reread);

            int third = follower.id() % 3 + 1;
            int target = cluster.describe(1).getShardsList().stream()
                    .filter(other -> other.getId() != 0 && preferredLeader(other.getId()) == third)
                    .findAny()
                    .orElseThrow()
                    .getId();
            new Reassigner(leader).move(name, 0, target);
            untilTheFollowerServes(reread);

            successor.replay(Replay.of(name).partitions(0).group(name).follow());
            assertThatThrownBy(() -> consumer.poll(PATIENCE)).isInstanceOf(FencedException.class);
        }
    }

    private static void withPreferredLeaders(ThrowingRunnable assertions) {
        await().atMost(PATIENCE).pollInSameThread().untilAsserted(() -> {
            PreferredLeaders.elect(cluster);
            assertions.run();
        });
    }

    private static int preferredLeader(int shard) {
        var shards = cluster.broker(1).broker.core().partitions().image().shards();
        return Objects.requireNonNull(shards.get(shard)).replicas().get(0);
    }

    private TestBroker currentLeader() {
        return await().atMost(PATIENCE)
                .pollDelay(Duration.ZERO)
                .until(
                        () -> cluster.brokers().stream()
                                .filter(broker -> replica(broker).leadership().leading())
                                .findAny(),
                        Optional::isPresent)
                .orElseThrow();
    }

    private Shard replica(TestBroker broker) {
        return Objects.requireNonNull(broker.broker.core().partitions().replica(shard));
    }

    private void appendRecord() {
        append(currentLeader(), name, 0, 10);
    }

    private void untilTheFollowerServes(Runnable read) {
        double before = follower.metric(SERVED);
        await().atMost(PATIENCE).pollInSameThread().until(() -> {
            PreferredLeaders.elect(cluster);
            read.run();
            return follower.metric(SERVED) > before;
        });
    }

    private void whileApplyIsBlocked(TestBroker broker, Runnable action) {
        isDisturbed = true;
        ((ShardMachine) replica(broker).machine()).amend(rows -> action.run());
    }

    private PartitionData fetch(TestBroker broker, String clientRack, long offset) {
        try (GroupConnection connection = new GroupConnection(broker)) {
            return fetch(connection, clientRack, offset);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private PartitionData fetch(GroupConnection connection, String clientRack, long offset) {
        return partitions((FetchResponseData) connection.ask(
                        11, request(topic, offset, 0).setRackId(clientRack).setIsolationLevel((byte) 1)))
                .get(0);
    }

    private static boolean hasRecords(PartitionData data) {
        return data.records().sizeInBytes() > 0;
    }

    private static Errors error(PartitionData data) {
        return Errors.forCode(data.errorCode());
    }
}
