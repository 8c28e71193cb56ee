package io.millrace.amqp;

import static org.assertj.core.api.Assertions.assertThat;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ShutdownSignalException;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.testing.FreePorts;
import io.millrace.testing.FullStage;
import io.millrace.v1.AdminServiceGrpc;
import io.millrace.v1.CreateQueueRequest;
import io.millrace.v1.CreateTopicRequest;
import io.millrace.v1.MessageSettlement;
import io.millrace.v1.QueueServiceGrpc;
import io.millrace.v1.QueueSettings;
import io.millrace.v1.SettleAs;
import io.millrace.v1.WorkRequest;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The broker closes a connection with 320 when it stops, and when it cannot keep a lease of the client. */
@FullStage
@Timeout(120)
final class ForcedCloseTest {
    private static final int QUEUES = 12;

    /** This is just below the 5 s after which a default lease is extended. An extension may take about half of it. */
    private static final int SHORT_LEASE_MILLIS = 4_500;

    private final List<TestBroker> brokers = new ArrayList<>();
    private final CompletableFuture<ShutdownSignalException> closed = new CompletableFuture<>();

    @TempDir
    private Path directory;

    @AfterEach
    void stop() {
        brokers.forEach(TestBroker::close);
    }

    private Channel connect() throws Exception {
        Connection connection = brokers.get(0).amqpClients().newConnection();
        connection.addShutdownListener(closed::complete);
        Channel channel = connection.createChannel();
        channel.confirmSelect();
        return channel;
    }

    private static void hold(Channel channel, String queue) throws Exception {
        channel.basicPublish("", queue, null, new byte[1]);
        channel.waitForConfirmsOrDie(30_000);
        assertThat(channel.basicGet(queue, false)).isNotNull();
    }

    private void expectOpenFor(Duration time) {
        Awaitility.await().during(time).atMost(time.plusSeconds(10)).until(() -> !closed.isDone());
    }

    private void expectClosed(int seconds, String text) throws Exception {
        assertThat(closed.get(seconds, TimeUnit.SECONDS).getReason())
                .isInstanceOfSatisfying(AMQP.Connection.Close.class, close -> {
                    assertThat(close.getReplyCode()).isEqualTo(AMQP.CONNECTION_FORCED);
                    assertThat(close.getReplyText()).contains(text);
                });
    }

    @Test
    void theBrokerStops() throws Exception {
        brokers.add(TestBroker.startWithAmqp(directory));
        var _ = connect();
        brokers.remove(0).close();
        expectClosed(10, "broker forced connection closure with reason 'shutdown'");
    }

    @Test
    void aShortLeaseIsExtendedUntilItIsLost() throws Exception {
        brokers.add(TestBroker.startWithAmqp(directory));
        ManagedChannel grpc = Grpc.newChannelBuilderForAddress(
                        "127.0.0.1", brokers.get(0).grpcPort(), InsecureChannelCredentials.create())
                .build();
        try {
            AdminServiceGrpc.newBlockingStub(grpc)
                    .createTopic(CreateTopicRequest.newBuilder()
                            .setName("short")
                            .setPartitions(1)
                            .build());
            QueueServiceGrpc.newBlockingStub(grpc)
                    .createQueue(CreateQueueRequest.newBuilder()
                            .setQueue("short")
                            .setTopic("short")
                            .setSettings(QueueSettings.newBuilder().setLeaseMillis(SHORT_LEASE_MILLIS))
                            .build());
            Channel channel = connect();
            hold(channel, "short");
            expectOpenFor(Duration.ofMillis(SHORT_LEASE_MILLIS).plusSeconds(2));
            assertThat(channel.basicGet("short", false)).isNull();

            var worker = QueueServiceGrpc.newBlockingV2Stub(grpc).work();
            worker.write(WorkRequest.newBuilder()
                    .setHello(WorkRequest.Hello.newBuilder().setQueue("short"))
                    .build());
            worker.write(WorkRequest.newBuilder()
                    .setSettle(WorkRequest.Settle.newBuilder()
                            .addSettlements(MessageSettlement.newBuilder()
                                    .setSettleAs(SettleAs.RELEASE)
                                    .setAttempt(1)))
                    .build());
            expectClosed(10, "has expired, and the message may have been delivered to another consumer");
        } finally {
            grpc.shutdownNow();
        }
    }

    @Test
    void theMajorityIsLostButNotAfterAChangeOfLeaders() throws Exception {
        startCluster();
        Channel channel = connect();
        for (int i = 0; i < QUEUES; i++) { // each broker leads some
            channel.queueDeclare("held-" + i, true, false, false, null);
            hold(channel, "held-" + i);
        }

        brokers.remove(2).close();
        expectOpenFor(Duration.ofSeconds(17));
        for (int i = 0; i < QUEUES; i++) {
            assertThat(channel.basicGet("held-" + i, false)).isNull();
        }

        brokers.remove(1).close();
        expectClosed(15, "could not be extended");
    }

    private void startCluster() throws Exception {
        List<List<Integer>> ports = List.of(FreePorts.take(3), FreePorts.take(3), FreePorts.take(3));
        String seeds = ports.stream().map(own -> "127.0.0.1:" + own.get(0)).collect(Collectors.joining(","));
        ExecutorService threads = Executors.newCachedThreadPool();
        List<Future<TestBroker>> starts = new ArrayList<>();
        for (List<Integer> own : ports) {
            int id = starts.size() + 1;
            starts.add(threads.submit(() -> TestBroker.startWithAmqp(
                    TestBroker.init(directory.resolve("broker-" + id)),
                    "cluster.broker-id=" + id,
                    "cluster.seeds=" + seeds,
                    "cluster.port=" + own.get(0),
                    "cluster.raft-port=" + own.get(1),
                    "cluster.payload-port=" + own.get(2))));
        }
        threads.shutdown();
        for (Future<TestBroker> start : starts) {
            brokers.add(start.get());
        }
    }
}
