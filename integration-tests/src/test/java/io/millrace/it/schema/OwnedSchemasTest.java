package io.millrace.it.schema;

import static io.millrace.broker.fixture.NumberedSchemas.register;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.broker.fixture.Shared;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.broker.fixture.TextRecords;
import io.millrace.broker.fixture.UniqueName;
import io.millrace.broker.metadata.image.SchemasTopic;
import io.millrace.broker.name.Namespace;
import io.millrace.client.Admin;
import io.millrace.client.ClientConfig;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.QueueSettings;
import io.millrace.client.StartAt;
import io.millrace.management.DefinitionsScope;
import io.millrace.testing.FullStage;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Only the registry changes the records of the topic that it owns. */
@Timeout(180)
@FullStage
final class OwnedSchemasTest {
    private static final String TOPIC = SchemasTopic.NAME;

    private TestBroker broker;
    private MillraceClient client;
    private Admin admin;

    @BeforeEach
    void connect(@Shared TestBroker shared) {
        broker = shared;
        client = Millrace.connect("127.0.0.1:" + broker.port("grpc"));
        admin = client.admin();
        register(client, "orders", 1);
    }

    @AfterEach
    void close() {
        client.close();
    }

    private static void assertRefused(String action, ThrowingCallable call) {
        assertThatThrownBy(call)
                .hasStackTraceContaining("Cannot " + action)
                .hasStackTraceContaining("--set schemas.owner=none");
    }

    @Test
    void clientsCannotWrite() {
        List<String> before = TextRecords.committed(client, TOPIC);
        for (WritePath path : WritePath.values()) {
            assertRefused("write records", () -> path.write(broker, client, TOPIC, new byte[1]));
        }
        assertThat(TextRecords.committed(client, TOPIC)).isEqualTo(before);
        assertThat(register(client, "orders", 2)).isEqualTo(2);
    }

    /** Otherwise calls that wait for the leader of the topic could occupy the threads of all other calls. */
    @Test
    void callsWaitOnlyForTheRegistryThreadsOfTheirNamespace(@UniqueName String other) {
        client.namespaces().create(other);
        CompletableFuture<Boolean> released = new CompletableFuture<>();
        for (int i = 0; i < 100; i++) {
            broker.broker.schemas().executor(Namespace.DEFAULT).execute(released::join);
        }
        var delayed = CompletableFuture.supplyAsync(client.schemas()::list);
        try (MillraceClient neighbor = Millrace.connect(ClientConfig.builder()
                .bootstrap("127.0.0.1:" + broker.port("grpc"))
                .namespace(other)
                .build())) {
            assertThat(neighbor.schemas().list()).isEmpty();
            assertThat(delayed).isNotDone();
        } finally {
            released.complete(true);
        }
        assertThat(delayed.join()).hasSize(1);
    }

    @Test
    void operatorsCannotRemoveRecords() {
        assertRefused("delete the topic", () -> admin.deleteTopic(TOPIC));
        assertRefused("delete records", () -> admin.trimTopic(TOPIC, Map.of(0, 1L)));
        assertRefused("erase records", () -> admin.eraseKey(TOPIC, new byte[1], progress -> {}));
        assertRefused("add partitions", () -> admin.addPartitions(TOPIC, 2));
        assertRefused(
                "change retention.millis",
                () -> admin.alterTopicConfig(TOPIC, Map.of("retention.millis", "1h"), List.of()));
        assertRefused(
                "change cleanup.policy", () -> admin.alterTopicConfig(TOPIC, Map.of(), List.of("cleanup.policy")));
        assertRefused("reset schemas.owner", () -> admin.alterTopicConfig(TOPIC, Map.of(), List.of("schemas.owner")));
    }

    @Test
    void kafkaToolsCannotRemoveRecords() {
        var partition = new TopicPartition(TOPIC, 0);
        var resource = new ConfigResource(ConfigResource.Type.TOPIC, TOPIC);
        var expiry = new AlterConfigOp(new ConfigEntry("cleanup.policy", "delete"), AlterConfigOp.OpType.APPEND);
        try (var kafka = org.apache.kafka.clients.admin.Admin.create(
                Map.of("bootstrap.servers", "127.0.0.1:" + broker.port("kafka")))) {
            assertRefused("delete the topic", kafka.deleteTopics(List.of(TOPIC)).all()::get);
            assertRefused(
                    "add partitions",
                    kafka.createPartitions(Map.of(TOPIC, NewPartitions.increaseTo(2)))
                            .all()::get);
            assertRefused(
                    "change cleanup.policy",
                    kafka.incrementalAlterConfigs(Map.of(resource, List.of(expiry)))
                            .all()::get);
            assertThatThrownBy(kafka.deleteRecords(Map.of(partition, RecordsToDelete.beforeOffset(1)))
                            .all()::get)
                    .hasCauseInstanceOf(PolicyViolationException.class);
        }
    }

    @Test
    void aQueueOnlyReadsTheTopic() {
        List<String> before = TextRecords.committed(client, TOPIC);
        client.queues().create("changes", TOPIC, true, QueueSettings.DEFAULT.withKeyed(false));
        assertThat(client.queues().purge("changes", StartAt.end())).isPositive();

        assertRefused("delete the topic", () -> client.queues().deleteWithTopic("changes", true));
        assertRefused(
                "use the topic for dead letters",
                () -> client.queues()
                        .createWithTopic("jobs", "jobs", QueueSettings.DEFAULT.withDeadLetterTopic(TOPIC)));
        assertThat(TextRecords.committed(client, TOPIC)).isEqualTo(before);
    }

    @Test
    void withoutItsOwnerItIsAnOrdinaryTopicWhichADefinitionsFileCanCreate() throws Exception {
        admin.alterTopicConfig(TOPIC, Map.of("schemas.owner", "none"), List.of());
        WritePath.PRODUCER.write(broker, client, TOPIC, new byte[1]);
        assertThatThrownBy(() -> register(client, "orders", 2)).hasMessageContaining("read-only");
        admin.deleteTopic(TOPIC);

        client.definitions().importJson("""
                {"topics": [{"name": "_schemas", "vhost": "/", "partitions": 1,
                  "config": {"schemas.owner": "millrace", "cleanup.policy": "compact"}}]}""", DefinitionsScope.CLUSTER);
        assertThat(register(client, "orders", 2)).isOne();
    }
}
