package io.millrace.kafka;

import static io.millrace.kafka.GroupConnection.outsider;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.millrace.broker.fixture.Shared;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.broker.fixture.TestCluster;
import io.millrace.broker.fixture.UniqueName;
import io.millrace.testing.FullStage;
import io.millrace.v1.GroupServiceGrpc;
import io.millrace.v1.ResetGroupRequest;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;

/** A group that was reset to the log start begins at the start that exists when it joins. Other groups see their loss. */
@FullStage
final class ResetToStartTest {
    private static final Map<String, String> EXPIRING = Map.of("retention.ms", "3600000");

    @Test
    void onlyAResetFollowsTheLogStart(@Shared TestBroker broker, @UniqueName String name) throws Exception {
        TopicPartition partition = new TopicPartition(name, 0);
        try (Admin admin = Admin.create(broker.kafkaConfig());
                var connection = new GroupConnection(broker)) {
            create(admin, name, 1, EXPIRING);
            assertThat(connection.commit(outsider("caught-up"), name, 0)).isEqualTo(Errors.NONE);
            send(broker, name, 1);
            trim(admin, partition, 2);
            var start = Map.of(partition, new OffsetAndMetadata(2, Optional.of(7), "replay"));
            admin.alterConsumerGroupOffsets("reset", start).all().get();
            assertThat(committed(admin, "reset")).isEqualTo(start);
            assertThat(connection.commit(outsider("deleted"), name, 1)).isEqualTo(Errors.NONE);
            assertThat(connection.commit(outsider("ahead"), name, 3)).isEqualTo(Errors.NONE);
            assertThat(connection.commit(outsider("member"), name, 2)).isEqualTo(Errors.NONE);
            var member = connection.join("member", GroupConnection.assignment(name, 0));
            assertThat(connection.commit(member, name, 2)).isEqualTo(Errors.NONE);
            assertThat(connection.commit(outsider("native"), name, 9)).isEqualTo(Errors.NONE);
            resetWithMillrace(broker, "native", name);

            trim(admin, partition, 5);

            assertThat(committed(admin, "reset")).containsEntry(partition, new OffsetAndMetadata(5, "replay"));
            Map.of("reset", 5L, "native", 5L, "caught-up", 0L, "deleted", 1L, "ahead", 3L, "member", 2L)
                    .forEach((group, offset) -> assertThat(connection.committed(group, name, 0))
                            .as(group)
                            .containsExactly(offset));
            connection.leave(member);
        }
    }

    @Test
    void aResetFollowsTheRetention(@Shared TestBroker broker, @UniqueName String name) throws Exception {
        TopicPartition partition = new TopicPartition(name, 0);
        try (Admin admin = Admin.create(broker.kafkaConfig());
                var connection = new GroupConnection(broker)) {
            create(admin, name, 1, EXPIRING);
            send(broker, name, 1);
            assertThat(connection.commit(outsider(name), name, 0)).isEqualTo(Errors.NONE);
            connection.ask(
                    1,
                    Requests.request(
                            ApiKeys.INCREMENTAL_ALTER_CONFIGS.id,
                            "{resources: [{resourceType: 2, resourceName: '" + name
                                    + "', configs: [{name: 'retention.ms', value: '1000'}]}]}"));
            await().until(() -> admin.listOffsets(Map.of(partition, OffsetSpec.earliest()))
                            .partitionResult(partition)
                            .get()
                            .offset()
                    == 10);
            assertThat(connection.committed(name, name, 0)).containsExactly(10L);
        }
    }

    @Test
    void theCoordinatorNeedNotLeadThePartitions(@Shared TestCluster cluster, @UniqueName String name) throws Exception {
        TestBroker broker = cluster.broker(1);
        try (Admin admin = Admin.create(broker.kafkaConfig())) {
            create(admin, name, 6, EXPIRING);
            send(broker, name, 6);
            admin.alterConsumerGroupOffsets(name, offsets(name, 0)).all().get();
            for (TopicPartition partition : offsets(name, 0).keySet()) {
                trim(admin, partition, 4);
            }
            assertThat(committed(admin, name)).isEqualTo(offsets(name, 4));
        }
    }

    private static Map<TopicPartition, OffsetAndMetadata> offsets(String topic, long offset) {
        return IntStream.range(0, 6)
                .boxed()
                .collect(Collectors.toMap(
                        number -> new TopicPartition(topic, number), number -> new OffsetAndMetadata(offset)));
    }

    private static Map<TopicPartition, OffsetAndMetadata> committed(Admin admin, String group) throws Exception {
        return admin.listConsumerGroupOffsets(group)
                .partitionsToOffsetAndMetadata()
                .get();
    }

    private static void create(Admin admin, String name, int partitions, Map<String, String> config) throws Exception {
        admin.createTopics(List.of(new NewTopic(name, partitions, (short) 1).configs(config)))
                .all()
                .get();
    }

    /** Writes ten records to each partition. */
    private static void send(TestBroker broker, String topic, int partitions) {
        try (var producer = new KafkaProducer<>(broker.kafkaConfig(), new StringSerializer(), new StringSerializer())) {
            for (int i = 0; i < 10 * partitions; i++) {
                var _ = producer.send(new ProducerRecord<>(topic, i % partitions, "k", "v"));
            }
        }
    }

    private static void trim(Admin admin, TopicPartition partition, long offset) throws Exception {
        admin.deleteRecords(Map.of(partition, RecordsToDelete.beforeOffset(offset)))
                .all()
                .get();
    }

    private static void resetWithMillrace(TestBroker broker, String group, String topic) {
        ManagedChannel channel = ManagedChannelBuilder.forAddress("127.0.0.1", broker.grpcPort())
                .usePlaintext()
                .build();
        try {
            var request = ResetGroupRequest.newBuilder().setGroup(group).setTopic(topic);
            request.getPointBuilder().setStart(true);
            var _ = GroupServiceGrpc.newBlockingStub(channel).resetGroup(request.build());
        } finally {
            channel.shutdownNow();
        }
    }
}
