package io.millrace.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.testing.FullStage;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Kafka and AMQP clients against the test kit and its clock. */
@FullStage
@Timeout(120)
@ExtendWith(MillraceExtension.class)
class OtherProtocolsTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private static Connection amqp(Sandbox millrace) throws Exception {
        ConnectionFactory factory = new ConnectionFactory();
        factory.setUri(millrace.amqpUri());
        factory.setAutomaticRecoveryEnabled(false);
        return factory.newConnection();
    }

    private static Channel publish(Connection connection, String queue) throws Exception {
        Channel channel = connection.createChannel();
        channel.confirmSelect();
        channel.queueDeclare(queue, true, false, false, null);
        channel.basicPublish("", queue, null, new byte[1]);
        channel.waitForConfirmsOrDie();
        return channel;
    }

    private static long produce(Sandbox millrace, String topic) throws Exception {
        Map<String, Object> settings =
                Map.of("bootstrap.servers", millrace.kafkaBootstrapServers(), "compression.type", "lz4");
        try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
            return producer.send(new ProducerRecord<>(topic, "order")).get().offset();
        }
    }

    /** Run alone, this measures the start in a new JVM. */
    @Test
    void startsAndServesBothProtocols() throws Exception {
        long start = System.nanoTime();
        try (LocalBroker broker = new LocalBroker("Linux");
                Sandbox millrace = broker.sandbox()) {
            long started = System.nanoTime();
            assertThat(produce(millrace, "orders")).isZero();
            try (Connection connection = amqp(millrace)) {
                assertThat(publish(connection, "jobs").messageCount("jobs")).isOne();
            }
            System.out.printf(
                    Locale.ROOT,
                    "test kit start: broker in %.1f s; a Kafka and an AMQP message stored after %.1f s%n",
                    (started - start) / 1e9,
                    (System.nanoTime() - start) / 1e9);
        }
    }

    @Test
    void anUnackedMessageStaysWithItsClient(Sandbox millrace) throws Exception {
        try (Connection connection = amqp(millrace)) {
            Channel channel = publish(connection, "jobs");
            long tag = channel.basicGet("jobs", false).getEnvelope().getDeliveryTag();

            millrace.clock().advance(Duration.ofHours(1));

            assertThat(channel.basicGet("jobs", false)).isNull();
            channel.basicReject(tag, true);
            await().atMost(TIMEOUT).until(() -> channel.messageCount("jobs") == 1);
        }
    }

    @Test
    void aDelayFollowsTheClock(Sandbox millrace) throws Exception {

        try (Connection connection = amqp(millrace)) {
            Channel channel = publish(connection, "jobs");
            channel.exchangeDeclare("later", "x-delayed-message", true, false, Map.of("x-delayed-type", "fanout"));
            channel.queueBind("jobs", "later", "");
            var delayed = new AMQP.BasicProperties.Builder()
                    .headers(Map.of("x-delay", 3_600_000))
                    .build();
            channel.basicPublish("later", "", delayed, new byte[1]);
            channel.waitForConfirmsOrDie();

            millrace.clock().advance(Duration.ofMinutes(50));
            assertThat(channel.messageCount("jobs")).isOne();

            millrace.clock().advance(Duration.ofMinutes(11));
            await().atMost(TIMEOUT).until(() -> channel.messageCount("jobs") == 2);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"classic", "consumer"})
    void aKafkaConsumerStaysInItsGroup(String protocol, Sandbox millrace) throws Exception {
        String orders = millrace.topic("orders");
        Map<String, Object> settings = Map.of(
                "bootstrap.servers",
                millrace.kafkaBootstrapServers(),
                "group.id",
                millrace.name("billing"),
                "group.protocol",
                protocol,
                "auto.offset.reset",
                "earliest");
        try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of(orders));
            produce(millrace, orders);
            assertThat(consumer.poll(TIMEOUT)).hasSize(1);
            var member = consumer.groupMetadata();

            millrace.clock().advance(Duration.ofHours(2));

            produce(millrace, orders);
            assertThat(consumer.poll(TIMEOUT)).hasSize(1);
            consumer.commitSync();
            assertThat(consumer.groupMetadata()).isEqualTo(member);
        }
    }

    @Test
    void theVirtualHostEndsWithItsSandbox(Sandbox millrace) throws Exception {
        String virtualHost = millrace.virtualHost();
        try (Connection connection = amqp(millrace)) {
            publish(connection, "jobs");
        }
        millrace.close();
        try (MillraceClient client = Millrace.connect(millrace.bootstrap())) {
            await().atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(client.namespaces().list())
                            .noneMatch(namespace -> namespace.name().equals(virtualHost)));
        }
    }
}
