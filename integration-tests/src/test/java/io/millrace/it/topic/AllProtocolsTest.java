package io.millrace.it.topic;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import io.millrace.broker.fixture.Shared;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.broker.fixture.WireRecords;
import io.millrace.v1.ListTopicsRequest;
import io.millrace.v1.TopicDescription;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
final class AllProtocolsTest {
    /** The repetition shows that the shared broker keeps no record of an earlier test. */
    @RepeatedTest(2)
    void aRecordFromKafkaIsReadByGrpcAndByAmqp(@Shared TestBroker broker) throws Exception {
        ConnectionFactory amqp = new ConnectionFactory();
        amqp.setHost("127.0.0.1");
        amqp.setPort(broker.port("amqp"));
        Map<String, Object> kafka = Map.of("bootstrap.servers", "127.0.0.1:" + broker.port("kafka"));
        try (Connection connection = amqp.newConnection();
                var producer = new KafkaProducer<>(kafka, new StringSerializer(), new StringSerializer())) {
            Channel channel = connection.createChannel();
            channel.queueDeclare("flights", true, false, false, null);
            List<TopicDescription> topics = broker.admin()
                    .listTopics(ListTopicsRequest.getDefaultInstance())
                    .getTopicsList();
            assertThat(topics).hasSize(1);
            String topic = topics.get(0).getName();

            assertThat(producer.send(new ProducerRecord<>(topic, "landed"))
                            .get()
                            .offset())
                    .isZero();

            assertThat(WireRecords.values(WireRecords.fetchOne(broker, topic, 0, 0)))
                    .containsExactly("landed");
            await().atMost(Duration.ofSeconds(30)).until(() -> channel.messageCount("flights") == 1);
            assertThat(channel.basicGet("flights", true).getBody())
                    .asString(UTF_8)
                    .isEqualTo("landed");
        }
    }
}
