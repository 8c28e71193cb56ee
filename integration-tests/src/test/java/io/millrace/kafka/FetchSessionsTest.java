package io.millrace.kafka;

import static io.millrace.kafka.FetchRequests.append;
import static io.millrace.kafka.FetchRequests.partitions;
import static io.millrace.kafka.FetchRequests.request;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.millrace.broker.fixture.FetchCall;
import io.millrace.broker.fixture.SecuredBroker;
import io.millrace.broker.fixture.Shared;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.broker.fixture.TestCluster;
import io.millrace.broker.fixture.UniqueName;
import io.millrace.client.Consumer;
import io.millrace.client.ConsumerConfig;
import io.millrace.client.ConsumerRecord;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.TopicPartition;
import io.millrace.client.admin.Access;
import io.millrace.testing.FullStage;
import io.millrace.v1.DeleteTopicRequest;
import io.millrace.v1.FetchPart;
import io.millrace.v1.FetchRequest;
import io.millrace.v1.FetchSessionStep;
import io.millrace.v1.TopicDescription;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Incremental fetch sessions, in Kafka's protocol and in the Java client. */
@Timeout(120)
@FullStage
final class FetchSessionsTest {
    private static final String INCREMENTAL = "millrace_fetch_incremental_total{protocol=\"grpc\"}";

    @ParameterizedTest
    @ValueSource(ints = {7, 12, 17})
    void aSessionFollowsKafkasProtocol(int version, @Shared TestBroker broker, @UniqueName String name)
            throws IOException {
        TopicDescription topic = broker.createTopic(name, 4);
        try (GroupConnection owner = new GroupConnection(broker);
                GroupConnection other = new GroupConnection(broker)) {
            FetchResponseData full = fetch(owner, version, request(topic, 0, 0, 1, 2), 0, 0);
            int id = full.sessionId();
            assertThat(id).isPositive();
            assertThat(partitions(full)).hasSize(3);

            append(broker, name, 1, 10);
            append(broker, name, 2, 10);
            FetchResponseData changed = fetch(owner, version, forgetting(request(topic, 0, 3), topic, 2), id, 1);
            assertThat(changed.sessionId()).isEqualTo(id);
            assertThat(partitions(changed))
                    .extracting(PartitionData::partitionIndex)
                    .containsExactlyInAnyOrder(1, 3);
            assertThat(partitions(fetch(owner, version, request(topic, 1, 1), id, 2)))
                    .isEmpty();

            assertThat(error(fetch(owner, version, request(topic, 0), id, 2)))
                    .isEqualTo(Errors.INVALID_FETCH_SESSION_EPOCH);
            assertThat(error(fetch(owner, version < 13 ? 13 : 12, request(topic, 0), id, 3)))
                    .isEqualTo(Errors.FETCH_SESSION_TOPIC_ID_ERROR);
            assertThat(error(fetch(other, version, request(topic, 0), id, 3)))
                    .isEqualTo(Errors.FETCH_SESSION_ID_NOT_FOUND);

            broker.admin()
                    .deleteTopic(DeleteTopicRequest.newBuilder().setName(name).build());
            for (int epoch = 3; epoch <= 4; epoch++) {
                assertThat(partitions(fetch(owner, version, request(topic, 0), id, epoch)))
                        .hasSize(3)
                        .extracting(each -> Errors.forCode(each.errorCode()))
                        .containsOnly(version < 13 ? Errors.UNKNOWN_TOPIC_OR_PARTITION : Errors.UNKNOWN_TOPIC_ID);
            }
            assertThat(fetch(owner, version, forgetting(request(topic, 0), topic, 0, 1, 3), id, 5))
                    .returns(Errors.NONE, FetchSessionsTest::error)
                    .returns(0, FetchResponseData::sessionId);

            int second = fetch(owner, version, request(topic, 0, 0), 0, 0).sessionId();
            assertThat(fetch(owner, version, request(topic, 0), second, -1).sessionId())
                    .isZero();
            assertThat(error(fetch(owner, version, request(topic, 0), second, 1)))
                    .isEqualTo(Errors.FETCH_SESSION_ID_NOT_FOUND);
            assertThat(fetch(owner, version, request(topic, 0, 0), 0, 0).sessionId())
                    .isPositive();
        }
        await().atMost(Duration.ofSeconds(30))
                .until(() -> broker.metric("millrace_inflight_bytes{lane=\"session\"}") == 0);
    }

    @Test
    void aPartitionJoinsTheWaitingSessionOfTheJavaClient(@Shared TestBroker broker, @UniqueName String name) {
        broker.createTopic(name, 2);
        TopicPartition joining = new TopicPartition(name, 1);
        // A poll ends before the wait of the session.
        ConsumerConfig config =
                ConsumerConfig.builder().maxWait(Duration.ofMinutes(1)).build();
        try (MillraceClient client = Millrace.connect("127.0.0.1:" + broker.port("grpc"));
                Consumer consumer = client.newConsumer(config)) {
            consumer.assign(name);
            append(broker, name, 1, 10);
            assertNext(consumer, joining, 0);
            consumer.pause(List.of(joining));
            append(broker, name, 0, 10);
            assertNext(consumer, new TopicPartition(name, 0), 0);

            consumer.resume(List.of(joining));
            append(broker, name, 1, 10);
            assertNext(consumer, joining, 1);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {64 << 10, 4 << 20})
    void idleBrokersLeaveRoomInASmallPrefetchBuffer(int bytes, @Shared TestCluster cluster, @UniqueName String name) {
        TopicDescription topic = cluster.createTopic(1, name, 6);
        ConsumerConfig config = ConsumerConfig.builder()
                .prefetchBytes(bytes)
                .maxWait(Duration.ofMillis(100))
                .build();
        try (MillraceClient client =
                        Millrace.connect("127.0.0.1:" + cluster.broker(1).port("grpc"));
                Consumer consumer = client.newConsumer(config)) {
            consumer.assign(name);
            for (int number = 0; number < 6; number++) {
                TopicPartition partition = new TopicPartition(name, number);
                append(cluster.broker(cluster.leader(1, topic, number)), name, number, 10);
                assertNext(consumer, partition, 0);
                consumer.seek(partition, 0);
                assertNext(consumer, partition, 0);
            }
        }
    }

    @Test
    void aSessionOfTheJavaClientFollowsSeeksAndLargeBatches(@Shared TestBroker broker, @UniqueName String name) {
        broker.createTopic(name, 200);
        try (MillraceClient client = Millrace.connect("127.0.0.1:" + broker.port("grpc"));
                Consumer consumer = client.newConsumer()) {
            consumer.assign(name);
            double before = broker.metric(INCREMENTAL);
            while (broker.metric(INCREMENTAL) == before) {
                assertThat(consumer.poll(Duration.ofMillis(50))).isEmpty();
            }
            for (int number = 0; number < 200; number += 20) {
                TopicPartition partition = new TopicPartition(name, number);
                append(broker, name, number, 10);
                assertNext(consumer, partition, 0);
                consumer.seek(partition, 0);
                assertNext(consumer, partition, 0);
                append(broker, name, number, 2 << 18);
                assertNext(consumer, partition, 1);
            }
        }
        await().atMost(Duration.ofSeconds(30)).until(() -> broker.metric("millrace_fetch_sessions") == 0);
    }

    @Test
    void aClientEndsTheWaitOfItsSession(@Shared TestBroker broker, @UniqueName String name) {
        broker.createTopic(name, 2);
        append(broker, name, 1, 10);
        FetchRequest.Builder request = FetchRequest.newBuilder().setMaxWaitMillis(600_000);
        try (FetchCall call = new FetchCall(broker)) {
            assertThat(call.send(request.setSession(FetchSessionStep.SESSION_UPDATE)
                                    .build())
                            .getInSession())
                    .isFalse();
            call.sendOnly(request.setSession(FetchSessionStep.SESSION_OPEN)
                    .addParts(FetchPart.newBuilder().setTopic(name))
                    .build());
            assertThat(call.send(FetchRequest.newBuilder()
                                    .setSession(FetchSessionStep.SESSION_END_WAIT)
                                    .build())
                            .getInSession())
                    .isTrue();

            request.setSession(FetchSessionStep.SESSION_UPDATE)
                    .getPartsBuilder(0)
                    .setPartition(1)
                    .setSlot(7);
            assertThat(call.send(request.build()).getResultsList())
                    .singleElement()
                    .matches(result ->
                            result.getPart() == 7 && !result.getBatches().isEmpty());
        }
    }

    @Test
    void theJavaClientStarvesNoPartitionWhileItsPrefetchIsFull(@Shared TestBroker broker, @UniqueName String name) {
        broker.createTopic(name, 6);
        IntStream.range(0, 36).forEach(i -> append(broker, name, i % 6, 40_000));
        ConsumerConfig config = ConsumerConfig.builder()
                .prefetchBytes(64 << 10)
                .fetchBytes(64 << 10)
                .maxPollRecords(1)
                .build();
        try (MillraceClient client = Millrace.connect("127.0.0.1:" + broker.port("grpc"));
                Consumer consumer = client.newConsumer(config)) {
            consumer.assign(name);
            for (int number = 0; number < 6; number++) {
                assertNext(consumer, new TopicPartition(name, number), 0);
            }
        }
    }

    @Test
    void aSessionKeepsToTheQuotaAndLosesAnIdlePartitionWithItsRule(@TempDir Path directory) throws Exception {
        try (SecuredBroker secured = SecuredBroker.startWithKafka(directory)) {
            secured.user("ann", true);
            secured.user("bob", false);
            var rules = List.of(SecuredBroker.rule("bob", Access.Operation.READ, Access.Kind.TOPIC, "t"));
            secured.access().addRules(rules);
            Map<String, Object> config = secured.kafkaConfig("PLAIN", "bob", SecuredBroker.PASSWORD);
            config.putAll(Map.of("auto.offset.reset", "earliest", "fetch.max.wait.ms", 20));
            try (Admin admin = Admin.create(secured.kafkaConfig("PLAIN", "ann", SecuredBroker.PASSWORD));
                    var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
                admin.createTopics(List.of(new NewTopic("t", 1, (short) 1)))
                        .all()
                        .get();
                var quota = new ClientQuotaAlteration.Op("consumer_byte_rate", 100_000.0);
                admin.alterClientQuotas(List.of(new ClientQuotaAlteration(
                                new ClientQuotaEntity(Map.of("user", "bob")), List.of(quota))))
                        .all()
                        .get();
                IntStream.range(0, 2).forEach(i -> append(secured.broker, "t", 0, i == 0 ? 300_000 : 10));
                consumer.assign(List.of(new org.apache.kafka.common.TopicPartition("t", 0)));
                List<Long> offsets = new ArrayList<>();
                while (offsets.size() < 2) {
                    consumer.poll(Duration.ofSeconds(1)).forEach(record -> offsets.add(record.offset()));
                }
                assertThat(offsets).containsExactly(0L, 1L);
                assertThat(consumer.metrics().values())
                        .anyMatch(metric -> metric.metricName().name().equals("fetch-throttle-time-max")
                                && (double) metric.metricValue() > 0);
                assertThat(consumer.poll(Duration.ofSeconds(1))).isEmpty();

                secured.access()
                        .addRules(
                                List.of(SecuredBroker.rule("bob", Access.Operation.DESCRIBE, Access.Kind.TOPIC, "t")));
                secured.access().removeRules(rules);

                assertThatThrownBy(() -> consumer.poll(Duration.ofSeconds(60)))
                        .isInstanceOf(TopicAuthorizationException.class);
            }
        }
    }

    private static void assertNext(Consumer consumer, TopicPartition partition, long offset) {
        assertThat(consumer.poll(Duration.ofSeconds(30)))
                .singleElement()
                .returns(partition, ConsumerRecord::topicPartition)
                .returns(offset, ConsumerRecord::offset);
    }

    private static FetchRequestData forgetting(FetchRequestData request, TopicDescription topic, Integer... numbers) {
        return request.setForgottenTopicsData(List.of(new FetchRequestData.ForgottenTopic()
                .setTopic(topic.getName())
                .setTopicId(FetchRequests.id(topic))
                .setPartitions(List.of(numbers))));
    }

    private static FetchResponseData fetch(
            GroupConnection connection, int version, FetchRequestData request, int id, int epoch) {
        return (FetchResponseData)
                connection.ask(version, request.setSessionId(id).setSessionEpoch(epoch));
    }

    private static Errors error(FetchResponseData response) {
        return Errors.forCode(response.errorCode());
    }
}
