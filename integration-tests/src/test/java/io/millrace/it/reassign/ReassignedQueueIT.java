package io.millrace.it.reassign;

import static io.millrace.it.reassign.MovingCluster.assertEachOnce;
import static io.millrace.it.reassign.MovingCluster.eventually;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import io.millrace.broker.fixture.Reassigner;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewTopic;
import io.millrace.client.PoisonException;
import io.millrace.client.Producer;
import io.millrace.client.ProducerRecord;
import io.millrace.client.QueueDescription;
import io.millrace.client.QueueSettings;
import io.millrace.it.load.Meanwhile;
import io.millrace.testing.AlsoNightly;
import io.millrace.testing.FullStage;
import io.millrace.testing.TestSize;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Queues move under their workers, in turn to another broker and between two shards of one broker. */
@FullStage
@Timeout(900)
class ReassignedQueueIT {
    private static final String JOBS = "jobs";
    private static final String TASKS = "tasks";
    private static final String HELD = "held";
    private static final String DEAD = "dead";
    private static final int MOVES = 4;
    private static final int DELAYED = TestSize.of(2_000, 100_000);

    @Test
    @AlsoNightly
    void noMessageIsLostOrWithTwoWorkers(@TempDir Path directory) throws Exception {
        try (MovingCluster brokers = new MovingCluster(directory, "storage.shards=2")) {
            moveUnderNativeWorkers(brokers);
            moveUnderAmqpConsumers(brokers);
            brokers.verify();
        }
    }

    /** The second message of key a is below the highest leased offset, but no worker has it. */
    @Test
    void aKeyedBacklogDoesNotWaitForTheEndOfALease(@TempDir Path directory) {
        Map<String, CountDownLatch> held = Map.of("a1", new CountDownLatch(1), "b1", new CountDownLatch(1));
        try (TestBroker broker = TestBroker.start(directory, "storage.shards=2");
                MillraceClient client = Millrace.connect("127.0.0.1:" + broker.broker.grpcPort());
                Producer producer = client.newProducer()) {
            client.admin().createTopic(NewTopic.of(JOBS, 1));
            QueueSettings settings = QueueSettings.DEFAULT.withLease(Duration.ofHours(1));
            client.queues().create(JOBS, JOBS, true, settings);
            for (String value : List.of("a1", "a2", "b1", "b2")) {
                producer.send(ProducerRecord.of(JOBS, value.substring(0, 1).getBytes(UTF_8), value.getBytes(UTF_8)))
                        .join();
            }
            Queue<String> delivered = new ConcurrentLinkedQueue<>();
            client.work(JOBS).concurrency(4).handle(message -> {
                String value = MovingCluster.text(message.value());
                delivered.add(value);
                held.getOrDefault(value, new CountDownLatch(0)).await();
            });
            eventually("two leases").until(() -> delivered.size() == 2);
            client.queues().alter(JOBS, settings.withPaused(true));
            Objects.requireNonNull(held.get("a1")).countDown();
            eventually("an ack").until(() -> counts(client).acked() > 0);

            new Reassigner(broker).move(JOBS, 0);
            client.queues().alter(JOBS, settings);

            eventually("the next message of the free key")
                    .until(() -> counts(client).acked() == 2);
            assertThat(delivered).containsExactlyInAnyOrder("a1", "a2", "b1");
            held.values().forEach(CountDownLatch::countDown);
            eventually("all acks").until(() -> counts(client).acked() == 4);
            assertThat(delivered).hasSize(4);
        }
    }

    private static void move(MovingCluster brokers, String topic, int round) {
        int shard = brokers.mover.shardOf(topic, 0);
        brokers.mover.move(topic, 0, round % 2 == 0 ? brokers.mover.after(shard) : brokers.sibling(shard));
    }

    private static void moveUnderNativeWorkers(MovingCluster brokers) {
        MillraceClient client = brokers.client;
        client.admin().createTopic(NewTopic.of(JOBS, 1).configuredBy(Map.of("message.id.window.millis", "3600000")));
        client.queues().create(JOBS, JOBS, true, QueueSettings.DEFAULT);
        Queue<String> delivered = new ConcurrentLinkedQueue<>();
        CountDownLatch release = new CountDownLatch(1);
        for (int worker = 0; worker < 2; worker++) {
            client.work(JOBS).concurrency(8).handle(message -> {
                String value = MovingCluster.text(message.value());
                delivered.add(value);
                if (value.equals(HELD)) {
                    release.await();
                } else if (value.equals(DEAD)) {
                    throw new PoisonException("on purpose");
                }
            });
        }
        AtomicInteger written = new AtomicInteger();
        try (Producer producer = client.newProducer()) {
            for (int i = 0; i < DELAYED; i++) {
                var _ = producer.send(job("delayed-" + i).deliveredAfter(Duration.ofDays(1)));
            }
            producer.send(job(DEAD)).join();
            producer.send(job(HELD).withMessageId(HELD)).join();
            eventually("a leased and a dead message")
                    .until(() -> delivered.contains(HELD) && counts(client).dead() == 1);
            try (Meanwhile feed = brokers.feed(JOBS, written)) {
                for (int round = 0; round < MOVES; round++) {
                    move(brokers, JOBS, round);
                    producer.send(job("repeated").withMessageId(HELD)).join();
                    String next = Integer.toString(written.get() + 1);
                    eventually("a delivery").until(() -> delivered.contains(next));
                }
                feed.finish();
            }
        } finally {
            release.countDown();
        }
        client.queues().postpone(JOBS, 0, 7, Duration.ZERO);
        eventually("all acks")
                .untilAsserted(() -> assertThat(counts(client))
                        .extracting(
                                QueueDescription.Partition::acked,
                                QueueDescription.Partition::dead,
                                QueueDescription.Partition::pending)
                        .containsExactly(written.get() + 2L, 1L, DELAYED - 1L));
        assertEachOnce(delivered, written.get(), HELD, DEAD, "delayed-7");
    }

    private static ProducerRecord job(String value) {
        return ProducerRecord.of(JOBS, value.getBytes(UTF_8));
    }

    private static QueueDescription.Partition counts(MillraceClient client) {
        return client.queues().describe(JOBS).partitions().get(0);
    }

    private static void moveUnderAmqpConsumers(MovingCluster brokers) throws Exception {
        Queue<String> delivered = new ConcurrentLinkedQueue<>();
        CompletableFuture<Closeable> heldAck = new CompletableFuture<>();
        AtomicInteger written = new AtomicInteger();
        try (Connection first = connect(brokers, 1);
                Connection second = connect(brokers, 2);
                Connection third = connect(brokers, 3)) {
            Channel publisher = third.createChannel();
            publisher.queueDeclare(TASKS, true, false, false, Map.of());
            publisher.confirmSelect();
            for (Channel consumer : List.of(first.createChannel(), second.createChannel())) {
                consumer.basicQos(8);
                consumer.basicConsume(
                        TASKS,
                        false,
                        (tag, message) -> {
                            String value = MovingCluster.text(message.getBody());
                            delivered.add(value);
                            Closeable ack = () ->
                                    consumer.basicAck(message.getEnvelope().getDeliveryTag(), false);
                            if (!value.equals(HELD) || !heldAck.complete(ack)) {
                                ack.close();
                            }
                        },
                        tag -> {});
            }
            publish(publisher, HELD);
            eventually("an unacknowledged message").until(heldAck::isDone);
            String topic = brokers.client.queues().describe(TASKS).queue().topic();
            try (Meanwhile feed = Meanwhile.run("publisher", goesOn -> {
                while (goesOn.getAsBoolean()) {
                    publish(publisher, Integer.toString(written.getAndIncrement()));
                }
            })) {
                for (int round = 0; round < MOVES; round++) {
                    move(brokers, topic, round);
                    String next = Integer.toString(written.get());
                    eventually("a delivery").failFast(feed::check).until(() -> delivered.contains(next));
                }
                feed.finish();
            }
            heldAck.join().close();
            eventually("all acks")
                    .until(() -> brokers.client
                                    .queues()
                                    .describe(TASKS)
                                    .partitions()
                                    .get(0)
                                    .acked()
                            == written.get() + 1);
            assertThat(publisher.messageCount(TASKS)).isZero();
        }
        assertEachOnce(delivered, written.get(), HELD);
    }

    private static void publish(Channel channel, String value) throws InterruptedException {
        try {
            channel.basicPublish("", TASKS, null, value.getBytes(UTF_8));
            channel.waitForConfirmsOrDie(MovingCluster.PATIENCE.toMillis());
        } catch (IOException | TimeoutException e) {
            throw new AssertionError("message " + value + " was not confirmed", e);
        }
    }

    private static Connection connect(MovingCluster brokers, int broker) throws IOException, TimeoutException {
        ConnectionFactory factory = new ConnectionFactory();
        factory.setHost("127.0.0.1");
        factory.setPort(brokers.cluster.broker(broker).port("amqp"));
        factory.setAutomaticRecoveryEnabled(false);
        return factory.newConnection();
    }
}
