package io.millrace.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.millrace.broker.fixture.TestBroker;
import io.millrace.client.GroupScope;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.StartAt;
import io.millrace.testing.FullStage;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Callable;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ConsumerGroupDescription;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.CooperativeStickyAssignor;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.GroupState;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.FencedInstanceIdException;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Kafka's Java consumer and admin client with groups. */
@FullStage
class GroupClientTest {
    private static TestBroker broker;
    private static Admin admin;

    @BeforeAll
    static void start(@TempDir Path directory) throws Exception {
        broker = TestBroker.startWithKafka(directory);
        admin = Admin.create(broker.kafkaConfig());
    }

    @AfterAll
    static void stop() {
        admin.close();
        broker.close();
    }

    private static void topic(String name, int partitions, int records) throws Exception {
        admin.createTopics(List.of(new NewTopic(name, partitions, (short) 1)))
                .all()
                .get();
        try (KafkaProducer<String, String> producer =
                new KafkaProducer<>(broker.kafkaConfig(), new StringSerializer(), new StringSerializer())) {
            for (int i = 0; i < records; i++) {
                var _ = producer.send(new ProducerRecord<>(name, i % partitions, null, "v" + i));
            }
        }
    }

    private static KafkaConsumer<String, String> consumer(String group, Map<String, Object> more) {
        Map<String, Object> config = new HashMap<>(broker.kafkaConfig());
        config.put("group.id", group);
        config.put("auto.offset.reset", "earliest");
        config.put("enable.auto.commit", false);
        config.put("heartbeat.interval.ms", 200);
        config.put("session.timeout.ms", 6000);
        config.putAll(more);
        return new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
    }

    private static List<String> read(KafkaConsumer<String, String> consumer, int count) {
        List<String> values = new ArrayList<>();
        await().atMost(Duration.ofSeconds(40)).until(() -> {
            consumer.poll(Duration.ofMillis(200)).forEach(record -> values.add(record.value()));
            return values.size() >= count;
        });
        return values;
    }

    @Test
    void oneMemberReadsCommitsAndResumes() throws Exception {
        topic("one", 1, 10);
        TopicPartition partition = new TopicPartition("one", 0);
        try (KafkaConsumer<String, String> consumer = consumer("solo", Map.of())) {
            consumer.subscribe(List.of("one"));
            assertThat(read(consumer, 10)).hasSize(10).startsWith("v0");
            consumer.commitSync(Map.of(partition, new OffsetAndMetadata(4, "note é")));
            assertThat(consumer.committed(Set.of(partition)))
                    .containsEntry(partition, new OffsetAndMetadata(4, "note é"));
        }
        try (KafkaConsumer<String, String> consumer = consumer("solo", Map.of())) {
            consumer.subscribe(List.of("one"));
            assertThat(read(consumer, 6)).hasSize(6).startsWith("v4");
        }
    }

    @Test
    void membersShareThePartitionsAndToolsSeeThem() throws Exception {
        topic("two", 4, 40);
        try (KafkaConsumer<String, String> first = consumer("pair", Map.of());
                KafkaConsumer<String, String> second = consumer("pair", Map.of())) {
            first.subscribe(List.of("two"));
            read(first, 40);
            first.commitSync();
            second.subscribe(List.of("two"));
            await().atMost(Duration.ofSeconds(40)).until(() -> {
                first.poll(Duration.ofMillis(100));
                second.poll(Duration.ofMillis(100));
                return first.assignment().size() == 2 && second.assignment().size() == 2;
            });
            ConsumerGroupDescription group = Objects.requireNonNull(
                    admin.describeConsumerGroups(List.of("pair")).all().get().get("pair"));
            assertThat(group.groupState()).isEqualTo(GroupState.STABLE);
            assertThat(broker.metric("millrace_kafka_rebalances_total")).isGreaterThanOrEqualTo(2);
            assertThat(broker.metric("millrace_kafka_rebalance_seconds_total")).isPositive();
            assertThat(group.members())
                    .hasSize(2)
                    .allSatisfy(member ->
                            assertThat(member.assignment().topicPartitions()).hasSize(2));
            assertThat(admin.listConsumerGroupOffsets("pair")
                            .partitionsToOffsetAndMetadata()
                            .get())
                    .hasSize(4)
                    .allSatisfy(
                            (partition, offset) -> assertThat(offset.offset()).isEqualTo(10));
            assertThat(admin.listGroups().all().get())
                    .anyMatch(one -> one.groupId().equals("pair"));
        }
        admin.alterConsumerGroupOffsets("pair", Map.of(new TopicPartition("two", 0), new OffsetAndMetadata(3)))
                .all()
                .get();
        admin.deleteConsumerGroupOffsets("pair", Set.of(new TopicPartition("two", 1)))
                .all()
                .get();
        assertThat(admin.listConsumerGroupOffsets("pair")
                        .partitionsToOffsetAndMetadata()
                        .get())
                .hasSize(3)
                .containsEntry(new TopicPartition("two", 0), new OffsetAndMetadata(3));
        admin.deleteConsumerGroups(List.of("pair")).all().get();
        assertThat(admin.listGroups().all().get())
                .noneMatch(one -> one.groupId().equals("pair"));
    }

    private static void pollUntil(List<KafkaConsumer<String, String>> consumers, Callable<Boolean> condition) {
        await().atMost(Duration.ofSeconds(40))
                .pollInterval(Duration.ofMillis(1))
                .until(() -> {
                    consumers.forEach(consumer -> consumer.poll(Duration.ofMillis(20)));
                    return condition.call();
                });
    }

    @Test
    void aCooperativeMemberGivesUpOnlyThePartitionsThatMove() throws Exception {
        topic("sticky", 4, 0);
        Map<String, Object> config = Map.of("partition.assignment.strategy", CooperativeStickyAssignor.class.getName());
        List<TopicPartition> revoked = new ArrayList<>();
        try (KafkaConsumer<String, String> first = consumer("cooperative", config);
                KafkaConsumer<String, String> second = consumer("cooperative", config)) {
            first.subscribe(List.of("sticky"), new ConsumerRebalanceListener() {
                @Override
                public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
                    revoked.addAll(partitions);
                }

                @Override
                public void onPartitionsAssigned(Collection<TopicPartition> partitions) {}
            });
            pollUntil(List.of(first), () -> first.assignment().size() == 4);
            second.subscribe(List.of("sticky"));
            pollUntil(List.of(first, second), () -> second.assignment().size() == 2);
            assertThat(revoked).containsExactlyInAnyOrderElementsOf(second.assignment());
            assertThat(first.assignment()).hasSize(2).doesNotContainAnyElementsOf(revoked);
        }
    }

    @Test
    void aStaticMemberIsReplacedWithoutARebalanceAndFenced() throws Exception {
        topic("static", 2, 0);
        Map<String, Object> config = Map.of("group.instance.id", "a");
        try (KafkaConsumer<String, String> other = consumer("instances", Map.of("group.instance.id", "b"));
                KafkaConsumer<String, String> old = consumer("instances", config);
                KafkaConsumer<String, String> successor = consumer("instances", config)) {
            List.of(other, old, successor).forEach(consumer -> consumer.subscribe(List.of("static")));
            pollUntil(
                    List.of(other, old),
                    () -> other.assignment().size() == 1 && old.assignment().size() == 1);
            Set<TopicPartition> owned = old.assignment();
            int generation = old.groupMetadata().generationId();

            pollUntil(List.of(other, successor), () -> !successor.assignment().isEmpty());
            assertThat(successor.assignment()).isEqualTo(owned);
            assertThat(successor.groupMetadata().generationId()).isEqualTo(generation);
            assertThat(other.groupMetadata().generationId()).isEqualTo(generation);
            assertThatThrownBy(() -> pollUntil(List.of(old), () -> false))
                    .isInstanceOf(FencedInstanceIdException.class);
        }
    }

    /** Commits an offset for each partition of a topic. Java's client sends no negative offset, but kafkajs does. */
    private static Errors commit(ConsumerGroupMetadata member, String topic, long... offsets) throws Exception {
        List<String> partitions = new ArrayList<>();
        for (long offset : offsets) {
            partitions.add("{partitionIndex: " + partitions.size() + ", committedOffset: " + offset + "}");
        }
        ApiMessage request = Requests.request(
                ApiKeys.OFFSET_COMMIT.id,
                "{groupId: '" + member.groupId() + "', memberId: '" + member.memberId()
                        + "', generationIdOrMemberEpoch: " + member.generationId() + ", topics: [{name: '" + topic
                        + "', partitions: " + partitions + "}]}");
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), broker.kafkaPort())) {
            socket.setSoTimeout(30_000);
            var response = (OffsetCommitResponseData) Requests.ask(socket, request.apiKey(), (short) 9, request);
            return Errors.forCode(response.topics().get(0).partitions().get(0).errorCode());
        }
    }

    private static Map<Integer, Long> committed(String group) throws Exception {
        Map<Integer, Long> offsets = new HashMap<>();
        admin.listConsumerGroupOffsets(group)
                .partitionsToOffsetAndMetadata()
                .get()
                .forEach((partition, offset) -> offsets.put(partition.partition(), offset.offset()));
        return offsets;
    }

    @Test
    void aNegativeOffsetDeletesThePositionUnlessItWasResetSince() throws Exception {
        topic("negative", 3, 9);
        try (KafkaConsumer<String, String> consumer = consumer("forgetful", Map.of());
                MillraceClient operator = Millrace.connect("127.0.0.1:" + broker.grpcPort())) {
            consumer.subscribe(List.of("negative"));
            read(consumer, 9);
            consumer.commitSync();
            ConsumerGroupMetadata member = consumer.groupMetadata();
            assertThat(commit(member, "negative", -1, 2, -1001)).isEqualTo(Errors.NONE);
            assertThat(committed("forgetful")).isEqualTo(Map.of(1, 2L));
            assertThat(commit(member, "negative", 3, 3, -1)).isEqualTo(Errors.NONE);

            operator.groups().reset("forgetful", GroupScope.of("negative", List.of(0)), StartAt.offset(1));
            assertThat(commit(member, "negative", -1)).isEqualTo(Errors.ILLEGAL_GENERATION);
            assertThat(committed("forgetful")).isEqualTo(Map.of(0, 1L, 1, 3L));
        }
    }
}
