package io.millrace.amqp;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.Delivery;
import io.millrace.broker.fixture.PreferredLeaders;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.broker.fixture.TestCluster;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.testing.FullStage;
import io.millrace.v1.ListTopicsRequest;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Clients of one queue at different brokers. The inherited cases run at the two brokers that do not lead the queue. A
 * parameterized case runs from each broker, so also from the leader.
 */
@FullStage
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
final class ClusterConsumersTest extends DeliveryCases {
    private static final int BROKERS = 3;
    private static final int LEADER = 3;
    private static final List<TestBroker> brokers = new ArrayList<>();
    private static final List<Connection> connections = new ArrayList<>();
    private static TestCluster cluster;

    @BeforeAll
    static void start(@TempDir Path directory) throws Exception {
        cluster = TestCluster.start(
                directory,
                BROKERS,
                TestBroker.withAmqp("limits.bytes-in-flight=8MiB", "storage.segment-bytes=32MiB", "stop.grace=5s"));
        for (int id : cluster.ids()) {
            TestBroker broker = cluster.broker(id);
            brokers.add(broker);
            connections.add(broker.amqpClients().newConnection());
        }
    }

    /**
     * The cases need a shard that {@link #LEADER} leads, and no transfer while they run. After a change of its leader,
     * a queue without consumers still counts messages that have expired.
     */
    @BeforeEach
    void electLeaders() {
        PreferredLeaders.elect(cluster);
    }

    @AfterAll
    static void stop() {
        connections.forEach(Connection::abort);
        cluster.close();
        connections.clear(); // a failed test runs again in this process
        brokers.clear();
    }

    @Override
    TestBroker broker() {
        return brokers.get(0);
    }

    @Override
    TestBroker otherBroker() {
        return brokers.get(1);
    }

    @Override
    boolean hasWantedLeader(String queue) {
        ListTopicsRequest named =
                ListTopicsRequest.newBuilder().setContains(queue).build();
        return cluster.leader(2, cluster.broker(2).admin().listTopics(named).getTopics(0), 0) == LEADER;
    }

    private static Channel at(int broker) throws IOException {
        return connections.get(broker % BROKERS).createChannel();
    }

    private static void declareEverywhere(String queue, boolean autoDelete) throws IOException {
        for (int i = 0; i < BROKERS; i++) {
            at(i).queueDeclare(queue, true, false, autoDelete, null);
        }
    }

    private static String consume(Channel channel, String queue) throws IOException {
        return channel.basicConsume(queue, false, (tag, got) -> {}, tag -> {});
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void consumersCountAtAllBrokersAndGetsDoNot(int broker) throws Exception {
        String queue = "used-" + broker;
        declareEverywhere(queue, false);
        Channel other = at(broker + 1);
        assertThat(at(broker + 2).basicGet(queue, true)).isNull();
        Channel consumer = at(broker);
        String tag = consume(consumer, queue);
        other.basicPublish("", queue, null, new byte[1]); // it stays unacked, so the session outlasts the cancel
        await().atMost(Duration.ofSeconds(40))
                .until(() -> other.queueDeclarePassive(queue).getMessageCount() == 0);

        assertThat(other.queueDeclarePassive(queue).getConsumerCount()).isOne();
        assertThatThrownBy(() -> at(broker + 1).queueDelete(queue, true, false)).hasStackTraceContaining("in use");

        consumer.basicCancel(tag);
        assertThat(other.queueDeclarePassive(queue).getConsumerCount()).isZero();
        other.queueDelete(queue, true, false);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void anAutoDeleteQueueEndsWithTheLastConsumerOfAllBrokers(int broker) throws Exception {
        String queue = "shared-" + broker;
        declareEverywhere(queue, true);
        Channel first = at(broker);
        Channel last = at(broker + 1);
        String tag = consume(last, queue);
        await().atMost(Duration.ofSeconds(40))
                .until(() -> first.queueDeclarePassive(queue).getConsumerCount() == 1);

        first.basicCancel(consume(first, queue));
        assertThat(first.queueDeclarePassive(queue).getConsumerCount()).isOne();

        last.basicCancel(tag);
        assertThatThrownBy(() -> last.queueDeclarePassive(queue)).hasStackTraceContaining("NOT_FOUND");
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void messagesExpireWithoutConsumers(int broker) throws Exception {
        String queue = "expiring-" + broker;
        Channel channel = at(broker);
        channel.queueDeclare(queue, true, false, false, null);
        channel.basicPublish(
                "", queue, new AMQP.BasicProperties.Builder().expiration("100").build(), new byte[1]);

        await().atMost(Duration.ofSeconds(20))
                .until(() -> channel.queueDeclarePassive(queue).getMessageCount() == 0);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void aVirtualHostIsTheSameAtAllBrokers(int broker) throws Exception {
        String name = "host-" + broker;
        try (MillraceClient client =
                Millrace.connect("127.0.0.1:" + brokers.get(broker).grpcPort())) {
            client.namespaces().create(name);
        }
        declareEverywhere(name, false);
        List<Channel> channels = new ArrayList<>();
        for (int i = 0; i < BROKERS; i++) {
            ConnectionFactory clients = brokers.get((broker + i) % BROKERS).amqpClients();
            clients.setVirtualHost(name);
            Connection connection = clients.newConnection();
            connections.add(connection);
            channels.add(connection.createChannel());
        }
        channels.get(0).queueDeclare(name, true, false, false, null);
        channels.get(1).queueBind(name, "amq.direct", "k");
        for (Channel channel : channels) {
            channel.confirmSelect();
            channel.basicPublish("amq.direct", "k", null, new byte[1]);
            channel.waitForConfirmsOrDie(30_000);
        }
        assertThat(at(broker).messageCount(name)).isZero();
        assertThat(channels.get(0).messageCount(name)).isEqualTo(BROKERS);
        assertThat(channels.get(0).queuePurge(name).getMessageCount()).isEqualTo(BROKERS);
        channels.get(2).basicPublish("", name, null, new byte[7]);
        assertThat(await().atMost(Duration.ofSeconds(40))
                        .until(() -> channels.get(0).basicGet(name, true), Objects::nonNull)
                        .getBody())
                .hasSize(7);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1}) // at least one of them does not lead the queue
    void aConsumerWithTooManyUnackedMessagesPausesAtEveryBroker(int broker) throws Exception {
        int count = 14_000; // the quota has room for about 8,700
        String queue = "unacked";
        declareEverywhere(queue, false);
        Channel publisher = at(broker);
        publisher.confirmSelect();
        for (int i = 0; i < count; i++) {
            publisher.basicPublish("", queue, null, new byte[1]);
        }
        publisher.waitForConfirmsOrDie();
        try (Connection hoarder = brokers.get(broker).amqpClients().newConnection()) {
            Channel consumer = hoarder.createChannel();
            AtomicLong lastTag = new AtomicLong();
            consumer.basicConsume(
                    queue, (tag, message) -> lastTag.set(message.getEnvelope().getDeliveryTag()), tag -> {});
            AtomicLong seen = new AtomicLong();
            await().atMost(Duration.ofSeconds(40))
                    .during(Duration.ofSeconds(2))
                    .until(() -> seen.getAndSet(lastTag.get()) == seen.get() && seen.get() > 8_000);
            assertThat(seen).hasValueLessThan(12_000);

            consumer.basicAck(0, true);
            await().atMost(Duration.ofSeconds(30)).until(() -> lastTag.get() == count);
            consumer.basicAck(0, true);
            consumer.close();
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void largeAndSmallMessagesArriveInOrderAtEveryBroker(int broker) throws Exception {
        String queue = "sizes-" + broker;
        declareEverywhere(queue, false);
        List<Integer> sizes = List.of(10, 100_000, 100_000, 200_000, 10, 3_000_000, 3_000_000, 10);
        Channel channel = at(broker);
        for (int size : sizes) {
            channel.basicPublish("", queue, null, new byte[size]);
        }
        await().atMost(Duration.ofSeconds(40)).until(() -> channel.messageCount(queue) == sizes.size());
        List<Integer> got = new CopyOnWriteArrayList<>();
        got.add(channel.basicGet(queue, true).getBody().length);
        got.add(channel.basicGet(queue, true).getBody().length);
        channel.basicConsume(queue, true, (tag, message) -> got.add(message.getBody().length), tag -> {});
        await().atMost(Duration.ofSeconds(40))
                .untilAsserted(() -> assertThat(got).isEqualTo(sizes));
    }

    @Test
    @Order(Integer.MAX_VALUE - 1)
    void aBrokerThatStopsRequeuesTheMessagesOfItsClients() throws Exception {
        String queue = queueOf(4_000);
        Receiver consumer = receiver(0);
        consumer.consume(queue);
        await().atMost(Duration.ofSeconds(40)).until(() -> consumer.received.size() == 4_000);

        cluster.stop(1);
        long ready = at(1).messageCount(queue);
        cluster.start(1);
        brokers.set(0, cluster.broker(1));
        cluster.awaitReady();
        assertThat(ready).isEqualTo(4_000);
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

        cluster.stop(LEADER);
        active.ack(first);
        active.process(2, 10);
        active.ack(second);
        active.channel.close();
        publish(queue, 10, 11);
        waiting.process(10, 11);
        assertThat(waiting.received).isEmpty();
    }
}
