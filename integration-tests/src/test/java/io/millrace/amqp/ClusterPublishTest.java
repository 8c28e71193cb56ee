package io.millrace.amqp;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.Delivery;
import io.millrace.broker.fixture.Shared;
import io.millrace.broker.fixture.TestCluster;
import io.millrace.testing.FullStage;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Messages and direct replies that cross brokers. A requester is at broker 1. */
@FullStage
@Timeout(120)
final class ClusterPublishTest {
    private static TestCluster cluster;

    private final List<Connection> connections = new ArrayList<>();

    @BeforeAll
    static void borrow(@Shared TestCluster shared) {
        cluster = shared;
    }

    @AfterEach
    void disconnect() {
        connections.forEach(Connection::abort);
    }

    private Channel at(int broker) throws IOException, TimeoutException {
        Connection connection = cluster.broker(broker).amqpClients().newConnection();
        connections.add(connection);
        return connection.createChannel();
    }

    private static double dropped() {
        return cluster.broker(1).metric("millrace_amqp_replies_dropped_total");
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void repliesArriveInOrderAndAreConfirmed(int broker) throws Exception {
        Requester requester = Requester.on(at(1));
        Channel responder = at(broker);
        responder.confirmSelect();
        for (int i = 0; i < 200; i++) {
            AMQP.BasicProperties properties =
                    new AMQP.BasicProperties.Builder().correlationId("c" + i).build();
            responder.basicPublish("", requester.address(), properties, new byte[] {(byte) i});
        }
        responder.waitForConfirmsOrDie();
        for (int i = 0; i < 200; i++) {
            Delivery reply = requester.next();
            assertThat(reply.getProperties().getCorrelationId()).isEqualTo("c" + i);
            assertThat(reply.getBody()).containsExactly(i);
        }
    }

    @Test
    void aLargeReplyCrossesBrokers() throws Exception {
        Requester requester = Requester.on(at(1));
        byte[] body = new byte[9 << 20];
        new Random(1).nextBytes(body);
        at(2).basicPublish("", requester.address(), null, body);
        assertThat(Arrays.mismatch(requester.next().getBody(), body)).isEqualTo(-1);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void anAddressEndsWithItsConsumer(int broker) throws Exception {
        Channel channel = at(1);
        String address = Requester.on(channel).address();
        Channel responder = at(broker);
        assertThat(responder.queueDeclarePassive(address).getConsumerCount()).isOne();
        assertThatThrownBy(() -> at(broker).queueDeclarePassive(address + "x")).hasStackTraceContaining("NOT_FOUND");

        channel.basicCancel(Requester.TAG);
        double before = dropped();
        responder.basicPublish("", address, null, new byte[1]);
        await().atMost(Duration.ofSeconds(30)).until(() -> dropped() == before + 1);
        assertThatThrownBy(() -> responder.queueDeclarePassive(address)).hasStackTraceContaining("NOT_FOUND");
    }

    @Test
    void aReplyInATransactionWaitsForTheCommit() throws Exception {
        Requester requester = Requester.on(at(1));
        Channel responder = at(2);
        responder.txSelect();
        responder.basicPublish("", requester.address(), null, new byte[] {1});
        responder.txRollback();
        responder.basicPublish("", requester.address(), null, new byte[] {2});
        responder.txCommit();
        assertThat(requester.next().getBody()).containsExactly(2);
    }

    @Test
    void misuseClosesTheChannel() throws Exception {
        assertThatThrownBy(() -> at(1).basicConsume(Requester.QUEUE, false, (tag, reply) -> {}, tag -> {}))
                .hasStackTraceContaining("PRECONDITION_FAILED - direct replies cannot be acknowledged");
        Channel twice = at(1);
        twice.queueDeclare(Requester.QUEUE, false, false, false, null);
        twice.basicConsume(Requester.QUEUE, true, (tag, reply) -> {}, tag -> {});
        assertThatThrownBy(() -> twice.basicConsume(Requester.QUEUE, true, (tag, reply) -> {}, tag -> {}))
                .hasStackTraceContaining("PRECONDITION_FAILED - this channel already consumes");
        Channel without = at(1);
        without.basicPublish("", "any", Requester.REQUEST, new byte[0]);
        assertThatThrownBy(() -> without.basicQos(1))
                .hasStackTraceContaining("PRECONDITION_FAILED - the channel has no reply consumer");
    }

    /** Each message takes all the memory that its broker has for large ones. */
    @Test
    void brokersThatPublishToEachOthersQueuesDoNotDeadlock() throws Exception {
        Channel declaring = at(1);
        for (int i = 0; i < 3; i++) {
            declaring.queueBind(declaring.queueDeclare().getQueue(), "amq.fanout", "");
        }
        byte[] body = new byte[6 << 20];
        ExecutorService threads = Executors.newCachedThreadPool();
        try {
            List<Future<Boolean>> confirms = new ArrayList<>();
            for (Channel channel : List.of(at(1), at(2), at(3))) {
                confirms.add(threads.submit(() -> {
                    channel.confirmSelect();
                    channel.basicPublish("amq.fanout", "", null, body);
                    channel.basicPublish("amq.fanout", "", null, body);
                    return channel.waitForConfirms();
                }));
            }
            for (Future<Boolean> confirmed : confirms) {
                assertThat(confirmed.get()).isTrue();
            }
        } finally {
            threads.shutdownNow();
        }
    }
}
