package io.millrace.kafka;

import static io.millrace.kafka.TransactionClients.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.common.io.Closer;
import io.millrace.broker.fixture.Shared;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.replication.state.queue.QueueChange;
import io.millrace.testing.FullStage;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.GroupIdNotFoundException;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareFetchRequestData.AcknowledgementBatch;
import org.apache.kafka.common.message.ShareFetchRequestData.FetchPartition;
import org.apache.kafka.common.message.ShareFetchRequestData.FetchTopic;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.message.ShareFetchResponseData.PartitionData;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ShareGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Single requests of share groups, including those that Kafka's clients do not send. */
@FullStage
class ShareRequestsTest {
    private static TestBroker broker;

    @BeforeAll
    static void borrow(@Shared TestBroker shared) {
        broker = shared;
    }

    private static ShareFetchRequestData request(String group, String member, int epoch) {
        return new ShareFetchRequestData().setGroupId(group).setMemberId(member).setShareSessionEpoch(epoch);
    }

    private static ShareFetchRequestData request(
            ShareClients group, int epoch, int partition, AcknowledgementBatch... batches) {
        FetchTopic topic = new FetchTopic().setTopicId(group.topicId);
        topic.partitions()
                .add(new FetchPartition().setPartitionIndex(partition).setAcknowledgementBatches(List.of(batches)));
        ShareFetchRequestData request = request(group.name, "m", epoch)
                .setMaxRecords(batches.length == 0 ? 100 : 0)
                .setMaxWaitMs(30_000);
        request.topics().add(topic);
        return request;
    }

    private static AcknowledgementBatch batch(long first, long last, int... types) {
        return new AcknowledgementBatch()
                .setFirstOffset(first)
                .setLastOffset(last)
                .setAcknowledgeTypes(
                        IntStream.of(types).mapToObj(type -> (byte) type).toList());
    }

    private static Errors error(GroupConnection connection, ShareFetchRequestData request) {
        return Errors.forCode(((ShareFetchResponseData) connection.ask(2, request)).errorCode());
    }

    private static PartitionData partition(GroupConnection connection, ShareFetchRequestData request) {
        var response = (ShareFetchResponseData) connection.ask(1, request);
        List<PartitionData> all = response.responses().iterator().next().partitions();
        assertThat(all).hasSize(1);
        return all.get(0);
    }

    private static ShareGroupHeartbeatResponseData join(GroupConnection connection, String group) {
        return (ShareGroupHeartbeatResponseData) connection.ask(
                1,
                new ShareGroupHeartbeatRequestData()
                        .setGroupId(group)
                        .setMemberId("m")
                        .setSubscribedTopicNames(List.of(group)));
    }

    @Test
    void aSessionChecksItsEpochsAndAcknowledgements() throws Exception {
        try (var group = new ShareClients(broker.kafkaConfig(), 2);
                var next = new GroupConnection(broker)) {
            group.send(6);
            try (var connection = new GroupConnection(broker)) {
                assertThat(error(connection, request(group, 1, 1))).isEqualTo(Errors.SHARE_SESSION_NOT_FOUND);
                assertThat(error(connection, request(group, 0, -1))).isEqualTo(Errors.INVALID_REQUEST);
                assertThat(error(connection, request(group, 0, 1, batch(0, 0, 1))))
                        .isEqualTo(Errors.INVALID_REQUEST);
                assertThat(partition(connection, request(group, 0, 9)).errorCode())
                        .isEqualTo(Errors.UNKNOWN_TOPIC_OR_PARTITION.code());
                assertThat(partition(connection, request(group, 0, 1)).errorCode())
                        .as("no queue yet")
                        .isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER.code());
                group.reset(1, 0);
                assertThat(partition(connection, request(group, 0, 1)).acquiredRecords())
                        .containsExactly(acquired(0, 2, 1));
                assertThat(error(connection, request(group, 2, 1))).isEqualTo(Errors.INVALID_SHARE_SESSION_EPOCH);
                int epoch = 1;
                for (var invalid : List.of(
                        batch(1, 0, 1), batch(0, 2, 1, 1), batch(0, 0, 5), batch(0, 0), batch(0, Long.MAX_VALUE, 1))) {
                    assertThat(partition(connection, request(group, epoch++, 1, invalid))
                                    .acknowledgeErrorCode())
                            .isEqualTo(Errors.INVALID_REQUEST.code());
                }
                assertThat(partition(connection, request(group, epoch++, 1, batch(0, 1L << 60, 2)))
                                .acknowledgeErrorCode())
                        .isEqualTo(Errors.INVALID_RECORD_STATE.code());
                assertThat(partition(connection, request(group, epoch, 1, batch(0, 1, 1, 3)))
                                .acknowledgeErrorCode())
                        .isZero();
            }
            assertThat(partition(next, request(group, 0, 1)).acquiredRecords())
                    .as("after a broken connection")
                    .containsExactly(acquired(2, 2, 2));
            assertThat(partition(next, request(group, 0, 0)).acquiredRecords())
                    .as("the partition that no session had")
                    .containsExactly(acquired(0, 2, 1));
        }
    }

    @Test
    void aSessionContinuesOnAnotherConnectionUntilItsOwnCloses() throws Exception {
        try (var group = new ShareClients(broker.kafkaConfig(), 1);
                var other = new GroupConnection(broker)) {
            group.send(3);
            group.reset(0, 0);
            try (var own = new GroupConnection(broker)) {
                assertThat(partition(own, request(group, 0, 0)).acquiredRecords())
                        .containsExactly(acquired(0, 2, 1));
                assertThat(partition(other, request(group, 1, 0, batch(0, 0, 1)))
                                .acknowledgeErrorCode())
                        .isZero();

                // The acknowledgement is out of sequence until the fetch has arrived, and then ends its wait.
                var waiting = CompletableFuture.supplyAsync(() -> error(own, request(group, 2, 0)));
                await().until(() -> error(other, request(group, 3, 0, batch(1, 1, 1))) == Errors.NONE);
                assertThat(waiting.get(20, TimeUnit.SECONDS)).isEqualTo(Errors.NONE);
            }
            await().until(() -> error(other, request(group, 99, 0)) == Errors.SHARE_SESSION_NOT_FOUND);
            assertThat(partition(other, request(group, 0, 0)).acquiredRecords()).containsExactly(acquired(2, 2, 2));
        }
    }

    @Test
    void anExpiredLockPassesItsRecordToAnotherSession() throws Exception {
        try (var group = new ShareClients(broker.kafkaConfig(), 1);
                var slow = new GroupConnection(broker);
                var next = new GroupConnection(broker)) {
            group.send(1);
            group.reset(0, 0);
            group.set("share.record.lock.duration.ms", "1000");
            assertThat(((ShareFetchResponseData) slow.ask(2, request(group, 0, 0))).acquisitionLockTimeoutMs())
                    .isEqualTo(1_000);
            assertThat(partition(next, request(group, 0, 0)).acquiredRecords())
                    .singleElement()
                    .matches(one -> one.deliveryCount() > 1);
            assertThat(partition(slow, request(group, 1, 0, batch(0, 0, 1))).acknowledgeErrorCode())
                    .isEqualTo(Errors.INVALID_RECORD_STATE.code());
        }
    }

    /** Kafka's client cannot be the holder here, because its background thread may fetch the record again. */
    @Test
    void locksEndWithTheirFeed() throws Exception {
        try (var group = new ShareClients(broker.kafkaConfig(), 1);
                var holder = new GroupConnection(broker);
                var next = new GroupConnection(broker)) {
            group.set("share.record.lock.duration.ms", "3600000");
            group.send(1);
            group.reset(0, 0);
            assertThat(partition(holder, request(group, 0, 0)).acquiredRecords())
                    .hasSize(1);
            var queue = ShareRulesTest.queueOf(broker, group);
            broker.core()
                    .queues()
                    .dispatch()
                    .rewrite(
                            broker.core().partitions().place(queue.topic(), 0),
                            queue.queue().id(),
                            QueueChange.Lease.NOTHING,
                            System.nanoTime() + TimeUnit.MINUTES.toNanos(1))
                    .get();
            assertThat(partition(next, request(group, 0, 0)).acquiredRecords()).hasSize(1);
        }
    }

    @Test
    void aRecordThatCrashesItsConsumersDiesAlone() throws Exception {
        try (var group = new ShareClients(broker.kafkaConfig(), 1)) {
            group.set("share.delivery.count.limit", "3");
            group.send(2);
            group.reset(0, 0);
            for (var expected : List.of(acquired(0, 1, 1), acquired(0, 1, 2), acquired(0, 0, 3), acquired(1, 1, 3))) {
                try (var crashing = new GroupConnection(broker)) {
                    assertThat(partition(crashing, request(group, 0, 0)).acquiredRecords())
                            .containsExactly(expected);
                }
            }
        }
    }

    /** Each fetch is limited by its record count or by the connection's memory, and is acknowledged separately. */
    @ParameterizedTest
    @CsvSource({"1, 1, 60", "500, 600000, 30"})
    void topicsAndPartitionsTakeTurns(int maxRecords, int valueBytes, int backlog) throws Exception {
        try (var group = new ShareClients(broker.kafkaConfig(), 2);
                var other = new ShareClients(broker.kafkaConfig(), 2);
                var producer =
                        new KafkaProducer<>(broker.kafkaConfig(), new StringSerializer(), new StringSerializer());
                var connection = new GroupConnection(broker)) {
            ShareFetchRequestData fetch =
                    request(group.name, "m", 0).setMaxRecords(maxRecords).setMaxWaitMs(30_000);
            for (ShareClients one : List.of(group, other)) {
                FetchTopic topic = new FetchTopic().setTopicId(one.topicId);
                fetch.topics().add(topic);
                IntStream.range(0, 2)
                        .forEach(number -> topic.partitions().add(new FetchPartition().setPartitionIndex(number)));
                for (int i = 0; i < 2 * backlog; i++) {
                    producer.send(new ProducerRecord<>(one.name, i % 2, "k", "v".repeat(valueBytes)))
                            .get();
                }
                group.admin
                        .alterShareGroupOffsets(group.name, Map.of(new TopicPartition(one.name, 0), 0L))
                        .all()
                        .get();
            }
            Set<String> served = new HashSet<>();
            for (int epoch = 0; served.size() < 4; epoch += 2) {
                var response = (ShareFetchResponseData) connection.ask(2, fetch.setShareSessionEpoch(epoch));
                ShareFetchRequestData accepts = request(group.name, "m", epoch + 1);
                for (var topic : response.responses()) {
                    FetchTopic accepted = new FetchTopic().setTopicId(topic.topicId());
                    accepts.topics().add(accepted);
                    for (PartitionData one : topic.partitions()) {
                        FetchPartition ranges = new FetchPartition().setPartitionIndex(one.partitionIndex());
                        accepted.partitions().add(ranges);
                        for (var range : one.acquiredRecords()) {
                            assertThat(range.lastOffset())
                                    .as("while only %s were served", served)
                                    .isLessThan(backlog - 1);
                            served.add(topic.topicId() + "/" + one.partitionIndex());
                            ranges.acknowledgementBatches().add(batch(range.firstOffset(), range.lastOffset(), 1));
                        }
                    }
                }
                assertThat(error(connection, accepts)).isEqualTo(Errors.NONE);
            }
        }
    }

    @Test
    void theGroupsConfigsDecideWhatIsDeliveredAndRenewed() throws Exception {
        try (var group = new ShareClients(broker.kafkaConfig(), 1);
                var producer = new TransactionClients(broker.kafkaConfig()).producer(group.name);
                var connection = new GroupConnection(broker)) {
            group.set("share.auto.offset.reset", "by_duration:PT1H");
            group.set("share.isolation.level", "read_uncommitted");
            group.set("share.partition.max.record.locks", "2");
            producer.beginTransaction();
            producer.send(new ProducerRecord<>(group.name, 0, 1_000L, "k", "old"))
                    .get();
            producer.commitTransaction();
            TransactionClients.begin(producer, group.name, "a", "b", "c");
            await().atMost(PATIENCE)
                    .until(() -> assigned(join(connection, group.name)).equals(List.of(0)));
            assertThat(partition(connection, request(group, 0, 0)).acquiredRecords())
                    .containsExactly(acquired(2, 3, 1));
            assertThat(partition(connection, request(group, 1, 0, batch(2, 2, 4)))
                            .acknowledgeErrorCode())
                    .isZero();
            group.set("share.renew.acknowledge.enable", "false");
            assertThat(partition(connection, request(group, 2, 0, batch(2, 2, 4)))
                            .acknowledgeErrorCode())
                    .isEqualTo(Errors.INVALID_RECORD_STATE.code());
            assertThat(partition(connection, request(group, 3, 0, batch(2, 2, 1)))
                            .acknowledgeErrorCode())
                    .isZero();
            assertThat(partition(connection, request(group, 4, 0)).acquiredRecords())
                    .containsExactly(acquired(4, 4, 1));
            producer.abortTransaction();
        }
    }

    @Test
    void addedPartitionsAreAssignedAfterTheAssignmentInterval() throws Exception {
        try (var group = new ShareClients(broker.kafkaConfig(), 2);
                var connection = new GroupConnection(broker)) {
            group.set("share.assignment.interval.ms", "60000");
            Callable<Integer> count =
                    () -> assigned(join(connection, group.name)).size();
            await().atMost(PATIENCE).until(count, size -> size == 2);
            group.admin
                    .createPartitions(Map.of(group.name, NewPartitions.increaseTo(3)))
                    .all()
                    .get();
            await().atMost(PATIENCE).during(Duration.ofMillis(500)).until(count, size -> size == 2);
            group.set("share.assignment.interval.ms", null);
            await().atMost(PATIENCE).until(count, size -> size == 3);
            assertThat(group.admin
                            .describeShareGroups(List.of(group.name))
                            .all()
                            .get()
                            .values())
                    .flatMap(one -> one.members())
                    .singleElement()
                    .satisfies(member ->
                            assertThat(member.assignment().topicPartitions()).hasSize(3));
        }
    }

    private static List<Integer> assigned(ShareGroupHeartbeatResponseData response) {
        return response.assignment().topicPartitions().stream()
                .flatMap(topic -> topic.partitions().stream())
                .toList();
    }

    private static ShareFetchResponseData.AcquiredRecords acquired(long first, long last, int count) {
        return new ShareFetchResponseData.AcquiredRecords()
                .setFirstOffset(first)
                .setLastOffset(last)
                .setDeliveryCount((short) count);
    }

    @Test
    void aNameBelongsToOneKindOfGroup() throws Exception {
        try (var group = new ShareClients(broker.kafkaConfig(), 1);
                var connection = new GroupConnection(broker)) {
            group.reset(0, 0);
            assertThat(connection.ask(GroupConnection.joining(group.name, 1)).errorCode())
                    .isEqualTo(Errors.INCONSISTENT_GROUP_PROTOCOL.code());
            assertThat(connection.commit(GroupConnection.outsider(group.name), group.name, 0))
                    .isEqualTo(Errors.GROUP_ID_NOT_FOUND);
            var consumer = new ConsumerGroupHeartbeatRequestData()
                    .setGroupId(group.name)
                    .setMemberId("c")
                    .setRebalanceTimeoutMs(1)
                    .setSubscribedTopicNames(List.of())
                    .setTopicPartitions(List.of());
            assertThat(((ConsumerGroupHeartbeatResponseData) connection.ask(1, consumer)).errorCode())
                    .isEqualTo(Errors.GROUP_ID_NOT_FOUND.code());
            assertThatThrownBy(() -> group.admin
                            .describeConsumerGroups(List.of(group.name))
                            .all()
                            .get())
                    .hasCauseInstanceOf(GroupIdNotFoundException.class);

            assertThat(connection.delete(group.name)).containsExactly(Errors.NONE);
            assertThat(connection.commit(GroupConnection.outsider(group.name), group.name, 0))
                    .isEqualTo(Errors.NONE);
            connection.ask(1, consumer.setGroupId("with-members"));
            for (String taken : List.of(group.name, "with-members")) {
                assertThat(join(connection, taken).errorCode()).isEqualTo(Errors.GROUP_ID_NOT_FOUND.code());
            }
            assertThat(join(connection, "g".repeat(250)).errorCode()).isEqualTo(Errors.INVALID_GROUP_ID.code());
        }
    }

    @Test
    void theGroupsTimingAppliesToItsMembers() throws Exception {
        try (var group = new ShareClients(broker.kafkaConfig(), 1);
                var connection = new GroupConnection(broker)) {
            group.set("share.heartbeat.interval.ms", "321");
            await().atMost(PATIENCE).until(() -> join(connection, group.name).heartbeatIntervalMs() == 321);
            group.set("share.session.timeout.ms", "1000");
            join(connection, group.name);
            await().atMost(Duration.ofSeconds(30))
                    .until(() -> connection.delete(group.name).contains(Errors.NONE));
        }
    }

    @Test
    void sessionsAreLimitedAndEndWithTheirConnection(@TempDir Path directory) throws Exception {
        try (var own = TestBroker.startWithKafka(directory, "limits.bytes-in-flight=64MiB");
                var late = new GroupConnection(own)) {
            try (Closer connections = Closer.create()) {
                for (int i = 0; i < 100; i++) {
                    var connection = new GroupConnection(own);
                    connections.register(connection::close);
                    for (int member = 0; member <= 100; member++) {
                        assertThat(error(connection, request("g", "m" + member, 0)))
                                .isEqualTo(member < 100 ? Errors.NONE : Errors.SHARE_SESSION_LIMIT_REACHED);
                    }
                    assertThat(error(connection, request("g", "m0", -1))).isEqualTo(Errors.NONE);
                    assertThat(error(connection, request("g", "next", 0))).isEqualTo(Errors.NONE);
                }
                assertThat(error(late, request("g", "m", 0))).isEqualTo(Errors.SHARE_SESSION_LIMIT_REACHED);
            }
            await().atMost(PATIENCE).until(() -> error(late, request("g", "m", 0)) == Errors.NONE);
        }
    }
}
