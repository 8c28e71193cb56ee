package io.millrace.amqp;

import static org.assertj.core.api.Assertions.assertThat;

import com.rabbitmq.client.Delivery;
import io.millrace.broker.fixture.TestCluster;
import io.millrace.testing.FullStage;
import io.millrace.v1.TopicDescription;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/** Deliveries to clients at two brokers, from queues that a third one leads. */
@FullStage
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
final class ClusterDeliveryTest extends DeliveryCases {
    private static TestCluster cluster;
    private static int leader;

    @BeforeAll
    static void start(@TempDir Path directory) {
        cluster = TestCluster.start(directory, 3, AmqpBroker.withListener());
        cluster.awaitLeadersInPlace();
        TopicDescription topic = cluster.broker(1).createTopic("on-the-only-shard", 1);
        leader = cluster.leader(1, topic, 0);
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    @Override
    AmqpBroker broker() {
        return new AmqpBroker(cluster.broker(leader % 3 + 1));
    }

    @Override
    AmqpBroker otherBroker() {
        return new AmqpBroker(cluster.broker((leader + 1) % 3 + 1));
    }

    @Test
    @Order(Integer.MAX_VALUE)
    void theActiveConsumerKeepsItsMessagesAndItsRoleWhenTheLeaderStops() throws Exception {
        String queue = declare(Map.of("x-single-active-consumer", true));
        Receiver active = receiver(2);
        active.consume(queue);
        Receiver waiting = receiver(2);
        waiting.consume(queue);
        publish(queue, 0, 10);
        Delivery first = active.expect(0, false);
        Delivery second = active.expect(1, false);

        cluster.stop(leader);
        active.ack(first);
        active.process(2, 10);
        active.ack(second);
        active.channel.close();
        publish(queue, 10, 11);
        waiting.process(10, 11);
        assertThat(waiting.received).isEmpty();
    }
}
