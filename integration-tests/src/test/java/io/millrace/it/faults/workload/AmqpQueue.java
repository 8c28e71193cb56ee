package io.millrace.it.faults.workload;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Throwables;
import com.google.common.collect.Sets;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.Delivery;
import com.rabbitmq.client.MessageProperties;
import com.rabbitmq.client.ShutdownSignalException;
import io.millrace.it.faults.testbed.Activity;
import io.millrace.it.faults.testbed.Records;
import io.millrace.it.faults.testbed.Round;
import io.millrace.it.faults.testbed.Waits;
import io.millrace.it.load.Meanwhile;
import io.millrace.it.load.QueueWatch;
import java.io.IOException;
import java.net.ConnectException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;

/**
 * RabbitMQ's client publishes with confirms and consumes with a prefetch of one, at random brokers. Each confirmed
 * message is stored once and delivered. After its ack, it stays in the topic until a disk is nearly full. A message is
 * delivered again only after a disruption, and is then marked as redelivered.
 */
public final class AmqpQueue extends Activity {
    private static final int CONSUMERS = 2;

    /** Brokers delete acked messages for about six seconds after a disk was full, and for longer if they were paused. */
    private static final Duration MAX_DELETION_LAG = Duration.ofSeconds(30);

    private final String queue;
    private final AtomicLong published = new AtomicLong();
    private final Map<Flight, Instant> confirmed = new ConcurrentHashMap<>();
    private final Set<Flight> delivered = ConcurrentHashMap.newKeySet();
    private final Set<Flight> deliveredAsNew = ConcurrentHashMap.newKeySet();
    private final Set<Flight> unmarked = ConcurrentHashMap.newKeySet();
    private final AtomicInteger repeats = new AtomicInteger();

    private interface Session {
        void run(Channel channel, BooleanSupplier running) throws IOException, TimeoutException, InterruptedException;
    }

    public AmqpQueue(Round round, long seed) {
        super("amqp-queue", round, seed);
        queue = round.name("tasks");
    }

    @Override
    public void start() {
        startWriter(reconnecting(this::publish));
        for (int i = 0; i < CONSUMERS; i++) {
            startReader(reconnecting(this::consume));
        }
        awaitProgressBeyond(0);
        round.addTopic(topic());
    }

    private String topic() {
        return Waits.retry("the queues", testbed.client().queues()::list).stream()
                .filter(one -> one.name().equals(queue))
                .findAny()
                .orElseThrow()
                .topic();
    }

    private Meanwhile.Work reconnecting(Session session) {
        return running -> {
            while (running.getAsBoolean()) {
                try (Connection connection = AmqpClients.connect(testbed.cluster(), random)) {
                    Channel channel = connection.createChannel();
                    channel.queueDeclare(queue, true, false, false, Map.of());
                    session.run(channel, running);
                } catch (ConnectException e) {
                    Waits.pause(200);
                } catch (IOException | TimeoutException | ShutdownSignalException e) {
                    testbed.journal().note(this + " reconnects after " + Throwables.getRootCause(e));
                    Waits.pause(200);
                }
            }
        };
    }

    private void publish(Channel channel, BooleanSupplier running)
            throws IOException, TimeoutException, InterruptedException {
        channel.confirmSelect();
        while (running.getAsBoolean()) {
            Flight flight = new Flight(published.getAndIncrement());
            Instant publishedAt = Instant.now();
            channel.basicPublish("", queue, MessageProperties.PERSISTENT_BASIC, flight.value());
            if (channel.waitForConfirms(AmqpClients.TIMEOUT_MILLIS)) {
                confirmed.put(flight, publishedAt);
            }
            Waits.pause(100);
        }
    }

    private void consume(Channel channel, BooleanSupplier running) throws IOException, InterruptedException {
        BlockingQueue<Delivery> deliveries = new LinkedBlockingQueue<>();
        channel.basicQos(1);
        channel.basicConsume(queue, false, (tag, delivery) -> deliveries.add(delivery), tag -> channel.abort());
        while (running.getAsBoolean() && channel.isOpen()) {
            Delivery delivery = deliveries.poll(200, TimeUnit.MILLISECONDS);
            if (delivery != null) {
                Flight flight = Flight.parse(delivery.getBody());
                if (!delivery.getEnvelope().isRedeliver() && !deliveredAsNew.add(flight)) {
                    unmarked.add(flight);
                    testbed.journal().note(this + " has received " + flight + " as new for the second time");
                }
                if (!delivered.add(flight)) {
                    repeats.incrementAndGet();
                }
                channel.basicAck(delivery.getEnvelope().getDeliveryTag(), false);
            }
        }
    }

    @Override
    public long progress() {
        return delivered.size();
    }

    @Override
    public String verify() {
        QueueWatch.awaitDone(testbed.client(), queue, Waits.RECOVERY);
        Records.assertNone("confirmed messages that were lost", Sets.difference(confirmed.keySet(), delivered));
        List<Flight> stored = Records.readAll(testbed.client(), topic()).stream()
                .map(record -> Flight.parse(requireNonNull(record.value())))
                .toList();
        Set<Flight> deleted = Sets.difference(confirmed.keySet(), Set.copyOf(stored));
        Records.assertNone("confirmed messages that are not stored", Sets.filter(deleted, this::mustBeRetained));
        Records.assertSame("messages that were stored twice", stored, Set.copyOf(stored));
        // The log end counts deleted messages too, so it also reveals one of them that was stored twice.
        eventually("one offset for each delivered message")
                .untilAsserted(() -> assertThat(testbed.client()
                                .queues()
                                .describe(queue)
                                .partitions()
                                .get(0)
                                .logEnd())
                        .isEqualTo(delivered.size()));
        Records.assertNone("repeated deliveries that were not marked as redelivered", unmarked);
        assertThat(repeats).as("repeated deliveries").hasValueLessThanOrEqualTo(CONSUMERS * round.disruptions(topic()));
        return confirmed.size() + " messages confirmed and delivered, " + repeats + " delivered again, "
                + deleted.size() + " deleted for disk space";
    }

    private boolean mustBeRetained(Flight flight) {
        return !round.hadFullDiskAfter(requireNonNull(confirmed.get(flight)).minus(MAX_DELETION_LAG));
    }
}
