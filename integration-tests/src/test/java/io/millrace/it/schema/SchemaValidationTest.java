package io.millrace.it.schema;

import static io.millrace.broker.fixture.NumberedSchemas.register;
import static io.millrace.broker.fixture.NumberedSchemas.value;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.rabbitmq.client.Address;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import io.millrace.broker.access.Caller;
import io.millrace.broker.fixture.NumberedSchemas;
import io.millrace.broker.fixture.Shared;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.broker.fixture.TestCluster;
import io.millrace.broker.produce.PlainRecords;
import io.millrace.broker.produce.SchemaValidation;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.MillraceException;
import io.millrace.client.NewTopic;
import io.millrace.client.Producer;
import io.millrace.client.ProducerRecord;
import io.millrace.error.Effect;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.it.faults.testbed.Records;
import io.millrace.protocol.Faults;
import io.millrace.replication.state.NewBatch;
import io.millrace.testing.FullStage;
import io.millrace.v1.RegisterSchemaRequest;
import io.millrace.v1.SchemaServiceGrpc;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiPredicate;
import java.util.stream.Stream;
import org.apache.kafka.common.InvalidRecordException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A topic with {@code schema.validation=id} stores only values with an ID of its subject. */
@Timeout(180)
@FullStage
final class SchemaValidationTest {
    private static final String TOPIC = "orders";
    private static final Map<String, String> CHECKED = Map.of("schema.validation", "id");

    private static MillraceClient connect(TestBroker broker) {
        return Millrace.connect("127.0.0.1:" + broker.port("grpc"));
    }

    @ParameterizedTest
    @EnumSource(WritePath.class)
    void everyWritePathIsChecked(WritePath path, @Shared TestBroker broker) throws Exception {
        try (MillraceClient client = connect(broker)) {
            client.admin().createTopic(NewTopic.of(TOPIC, 1).configuredBy(CHECKED));
            int foreign = register(client, "invoices", 1);

            assertThatThrownBy(() -> path.write(broker, client, TOPIC, "plain text".getBytes(UTF_8)))
                    .hasStackTraceContaining("does not begin with a schema ID");
            assertThatThrownBy(() -> path.write(broker, client, TOPIC, value(foreign, 1_000)))
                    .hasStackTraceContaining("not registered under the subject orders-value");
            path.write(broker, client, TOPIC, value(register(client, TOPIC, 2), 1_000));
            path.write(broker, client, TOPIC, null);

            assertThat(Records.readAll(client, TOPIC)).hasSize(2);
        }
    }

    @Test
    void aRefusalHasItsErrorCodeAndTheProducerContinues(@Shared TestBroker broker) {
        try (MillraceClient client = connect(broker);
                Producer producer = client.newProducer()) {
            client.admin().createTopic(NewTopic.of(TOPIC, 1).configuredBy(CHECKED));
            ProducerRecord record = ProducerRecord.of(TOPIC, value(1, 6));

            assertThatThrownBy(() -> WritePath.KAFKA.write(broker, client, TOPIC, record.value()))
                    .hasCauseInstanceOf(InvalidRecordException.class);
            assertThatThrownBy(producer.send(record)::join)
                    .cause()
                    .isInstanceOfSatisfying(
                            MillraceException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.INVALID_RECORD));
            register(client, TOPIC, 1);
            assertThat(producer.send(record).join().offset()).isZero();
        }
    }

    @Test
    void amqpNacksOnlyTheInvalidMessages(@Shared TestBroker broker) throws Exception {
        try (MillraceClient client = connect(broker);
                Connection connection =
                        new ConnectionFactory().newConnection(List.of(new Address("127.0.0.1", broker.port("amqp"))))) {
            Channel channel = connection.createChannel();
            channel.queueDeclare("jobs", true, false, false, Map.of());
            String topic = client.admin().listTopics().get(0).name();
            client.admin().alterTopicConfig(topic, CHECKED, List.of());
            int id = register(client, topic, 1);

            channel.confirmSelect();
            for (byte[] body : List.of(value(id, 6), value(id + 1, 7), value(id, 8), new byte[0], value(id, 9))) {
                channel.basicPublish("", "jobs", null, body);
            }

            assertThat(channel.waitForConfirms()).isFalse();
            assertThat(sizes(client, topic)).containsExactly(6, 8, 9);
        }
    }

    private static List<Integer> sizes(MillraceClient client, String topic) {
        return Records.readAll(client, topic).stream()
                .map(record -> requireNonNull(record.value()).length)
                .toList();
    }

    @Test
    void theLeaderAcceptsAnIdThatAnyBrokerHasJustAssigned(@Shared TestCluster cluster) throws Exception {
        try (MillraceClient client = connect(cluster.broker(1))) {
            client.admin().createTopic(NewTopic.of(TOPIC, 1).configuredBy(CHECKED));
            for (TestBroker broker : cluster.brokers()) {
                RegisterSchemaRequest.Builder request =
                        RegisterSchemaRequest.newBuilder().setSubject("orders-value");
                request.getSchemaBuilder().setType("AVRO").setText(NumberedSchemas.text(broker.id()));
                int id = SchemaServiceGrpc.newBlockingStub(broker.channel())
                        .registerSchema(request.build())
                        .getId();
                WritePath.PRODUCER.write(broker, client, TOPIC, value(id, 6));
            }
            assertThat(sizes(client, TOPIC)).hasSize(3);
        }
    }

    @Test
    void anUnknownIdDelaysOnlyTheLaterBatchesOfItsClient(@Shared TestBroker broker) throws Exception {
        SchemaValidation validation = broker.broker.core().appends().schemas();
        CompletableFuture<BiPredicate<String, Integer>> caughtUp = new CompletableFuture<>();
        try (MillraceClient client = connect(broker)) {
            client.admin()
                    .createTopic(NewTopic.of(TOPIC, 1)
                            .configuredBy(Map.of("schema.validation", "id", "max.batch.bytes", "1024")));
            validation.use((namespace, subject, id) -> id == 1, namespace -> caughtUp);

            var waiting = publish(broker, value(2, 601), value(1, 602));
            WritePath.COMPRESSING_PRODUCER.write(broker, client, TOPIC, value(1, 600));
            assertThat(waiting).isNotDone();
            caughtUp.complete((subject, id) -> true);
            waiting.join();
            assertThat(sizes(client, TOPIC)).containsExactly(600, 601, 602);

            validation.use(
                    (namespace, subject, id) -> false,
                    namespace -> CompletableFuture.failedFuture(
                            Faults.unknown(ErrorCode.DEADLINE_EXCEEDED, "", "Timed out.")));
            assertThat(requireNonNull(publish(broker, value(1, 6)).join().get(0).fault()))
                    .returns(ErrorCode.SHARD_UNAVAILABLE, Fault::code)
                    .returns(Effect.NOT_WRITTEN, Fault::effect);
        } finally {
            validation.use(broker.broker.schemas()::isKnown, broker.broker.schemas()::catchUp);
        }
    }

    private static CompletableFuture<List<PlainRecords.Placed>> publish(TestBroker broker, byte[]... values) {
        List<PlainRecords.Plain> records = Stream.of(values)
                .map(bytes -> new PlainRecords.Plain(null, bytes, List.of(), null, 0))
                .toList();
        long deadlineNanos = System.nanoTime() + TimeUnit.MINUTES.toNanos(2);
        return broker.broker
                .core()
                .plainRecords()
                .publish(Caller.BROKER, TOPIC, records, null, NewBatch.NOT_ROUTED, deadlineNanos, Runnable::run);
    }
}
