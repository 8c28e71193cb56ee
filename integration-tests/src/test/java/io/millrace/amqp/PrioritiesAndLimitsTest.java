package io.millrace.amqp;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.rabbitmq.client.AMQP.BasicProperties;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.GetResponse;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.StartAt;
import io.millrace.testing.FullStage;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.IntUnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Priorities, length limits and times to live, also in queues that are longer than the leader keeps in memory. */
@FullStage
@Timeout(120)
final class PrioritiesAndLimitsTest extends BrokerFixture {
    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final int BODY_BYTES = 10;

    private final String queue = "queue-" + UUID.randomUUID();

    private void declare(Map<String, Object> arguments) throws IOException {
        channel.queueDeclare(queue, true, false, false, arguments);
    }

    private static byte[] body(int number) {
        return ByteBuffer.allocate(BODY_BYTES).putInt(number).array();
    }

    private void publish(int from, int to) throws Exception {
        publish(from, to, any -> 0);
    }

    private void publish(int from, int to, IntUnaryOperator priority) throws Exception {
        for (int i = from; i < to; i++) {
            channel.basicPublish(
                    "",
                    queue,
                    new BasicProperties.Builder()
                            .priority(priority.applyAsInt(i))
                            .build(),
                    body(i));
        }
        channel.waitForConfirmsOrDie();
    }

    private boolean isAccepted(int bytes) throws Exception {
        channel.basicPublish("", queue, null, new byte[bytes]);
        return channel.waitForConfirms();
    }

    private int get() throws IOException {
        return ByteBuffer.wrap(channel.basicGet(queue, true).getBody()).getInt();
    }

    private Queue<Integer> consume(String name, boolean autoAck) throws IOException {
        Queue<Integer> got = new LinkedBlockingQueue<>();
        channel.basicConsume(
                name,
                autoAck,
                (tag, one) -> got.add(ByteBuffer.wrap(one.getBody()).getInt()),
                tag -> {});
        return got;
    }

    private static void assertReceives(Queue<Integer> got, List<Integer> expected) {
        await().atMost(PATIENCE).until(got::size, size -> size >= expected.size());
        assertThat(List.copyOf(got)).isEqualTo(expected);
    }

    private static List<Integer> range(int from, int to) {
        return IntStream.range(from, to).boxed().toList();
    }

    private static List<Integer> sorted(int count, IntUnaryOperator priority) {
        return range(0, count).stream()
                .sorted(Comparator.comparingInt(i -> -priority.applyAsInt(i)))
                .toList();
    }

    @Test
    void anUrgentMessageOvertakesTheWholeBacklog() throws Exception {
        IntUnaryOperator priority = i -> i == 12_000 ? 9 : i % 3;
        declare(Map.of("x-max-priority", 9));
        publish(0, 12_001, priority);

        assertReceives(consume(queue, true), sorted(12_001, priority));
    }

    @Test
    void all256PrioritiesDiffer() throws Exception {
        assertCloses(
                406,
                "PRECONDITION_FAILED - invalid arg 'x-max-priority': must be at most 255",
                () -> declare(Map.of("x-max-priority", 256)));
        declare(Map.of("x-max-priority", 255));
        publish(0, 512, i -> i % 256);

        assertReceives(consume(queue, true), sorted(512, i -> i % 256));
    }

    @Test
    void aByteLimitHoldsInALongQueueAndAfterAPurge() throws Exception {
        declare(Map.of("x-max-length-bytes", 6_000 * BODY_BYTES));
        publish(0, 12_000);
        assertThat(channel.messageCount(queue)).isEqualTo(6_000);
        assertThat(get()).isEqualTo(6_000);

        assertThat(channel.queuePurge(queue).getMessageCount()).isEqualTo(5_999);
        publish(0, 6_001);
        assertReceives(consume(queue, true), range(1, 6_001));
    }

    @Test
    void aReturnedMessageCountsTowardsTheLimit() throws Exception {
        String dead = channel.queueDeclare().getQueue();
        declare(Map.of("x-max-length", 2, "x-dead-letter-exchange", "", "x-dead-letter-routing-key", dead));
        publish(0, 1);
        GetResponse held = channel.basicGet(queue, false);
        publish(1, 3);
        channel.basicReject(held.getEnvelope().getDeliveryTag(), true);

        GetResponse letter = await().atMost(PATIENCE).until(() -> channel.basicGet(dead, true), got -> got != null);
        assertThat(letter.getBody()).isEqualTo(body(0));
        assertThat(letter.getProps().getHeaders().get("x-first-death-reason")).hasToString("maxlen");
        assertReceives(consume(queue, true), List.of(1, 2));
    }

    @Test
    void messagesThatAConsumerHasRoomForAreNotDropped() throws Exception {
        declare(Map.of("x-max-length", 1));
        channel.basicQos(5);
        Queue<Integer> got = consume(queue, false);
        publish(0, 10);

        assertReceives(got, range(0, 5));
        assertThat(get()).isEqualTo(9);
    }

    @Test
    void prioritiesAndSizesSurviveARestart(@TempDir Path directory) throws Exception {
        try (TestBroker own = TestBroker.startWithAmqp(directory);
                Connection client = own.amqpClients().newConnection()) {
            channel = client.createChannel();
            channel.confirmSelect();
            declare(Map.of("x-max-priority", 255, "x-max-length-bytes", 6_000 * BODY_BYTES));
            publish(0, 6_000, i -> i >= 5_998 ? 200 : 0);
            channel.basicReject(channel.basicGet(queue, false).getEnvelope().getDeliveryTag(), true);
            assertThat(channel.messageCount(queue)).isEqualTo(6_000);
        }
        try (TestBroker own = TestBroker.startWithAmqp(directory);
                Connection client = own.amqpClients().newConnection()) {
            channel = client.createChannel();
            channel.confirmSelect();
            publish(6_000, 6_001, any -> 199);

            assertThat(List.of(get(), get(), get(), get())).containsExactly(5_998, 5_999, 6_000, 1);
        }
    }

    @Test
    void aFullQueueRefusesByBytes() throws Exception {
        declare(Map.of("x-max-length-bytes", 100, "x-overflow", "reject-publish"));

        assertThat(List.of(isAccepted(60), isAccepted(41), isAccepted(40), isAccepted(1)))
                .containsExactly(true, false, true, false);
        assertThat(channel.basicGet(queue, false).getBody()).hasSize(60);
        assertThat(isAccepted(60)).isTrue();
    }

    @Test
    void aBurstThatAConsumerTakesIsNotRefused() throws Exception {
        declare(Map.of("x-max-length", 5, "x-overflow", "reject-publish"));
        Queue<Integer> got = consume(queue, true);
        publish(0, 50);

        assertReceives(got, range(0, 50));
    }

    @Test
    void aTimeToLiveOfZeroReachesOnlyAWaitingConsumer() throws Exception {
        declare(Map.of("x-message-ttl", 0));
        publish(-2, -1);
        assertThat(channel.basicGet(queue, true)).isNull();
        publish(-1, 0);

        Queue<Integer> got = consume(queue, true);
        publish(0, 5_000);
        assertReceives(got, range(0, 5_000));
    }

    @Test
    void anExpirationOfZeroReachesANewConsumerWithinItsPrefetch() throws Exception {
        declare(Map.of());
        channel.basicQos(2);
        Queue<Integer> got = consume(queue, false);
        for (int i = 0; i < 5; i++) {
            channel.basicPublish(
                    "", queue, new BasicProperties.Builder().expiration("0").build(), body(i));
        }

        assertReceives(got, range(0, 2));
        assertThat(channel.messageCount(queue)).isZero();
    }

    @Test
    void aTimeToLiveOfZeroReachesConsumersThatShareAPrefetch() throws Exception {
        declare(Map.of("x-message-ttl", 0));
        channel.basicQos(10, true);
        consume(channel.queueDeclare().getQueue(), false);
        Queue<Integer> got = consume(queue, false);
        publish(0, 5);

        assertReceives(got, range(0, 5));
    }

    @Test
    void passiveDeclaresKeepAQueueFromExpiring() throws Exception {
        declare(Map.of("x-expires", 4_000));

        await().during(Duration.ofMillis(5_500)).atMost(PATIENCE).until(() -> channel.messageCount(queue) == 0);
    }

    private void publishDelayed(int number, int delayMillis) throws Exception {
        channel.exchangeDeclare("later", "x-delayed-message", true, false, Map.of("x-delayed-type", "direct"));
        channel.queueBind(queue, "later", queue);
        channel.basicPublish(
                "later",
                queue,
                new BasicProperties.Builder()
                        .headers(Map.of("x-delay", delayMillis))
                        .build(),
                body(number));
        channel.waitForConfirmsOrDie();
    }

    @Test
    void aDelayedMessageIsNotCountedBehindABacklog() throws Exception {
        declare(Map.of());
        publish(0, 6_000);
        publishDelayed(-1, 3_600_000);

        assertThat(channel.messageCount(queue)).isEqualTo(6_000);
        assertThat(channel.queuePurge(queue).getMessageCount()).isEqualTo(6_000);
        assertThat(channel.queueDelete(queue, false, true).getMessageCount()).isZero();
    }

    /** A broker that does not lead the queue purges in the same way. */
    @Test
    void aDelayedMessageOutlastsAPurgeUpToAnOffset() throws Exception {
        declare(Map.of());
        publishDelayed(7, 3_600_000);
        publish(0, 2);
        try (MillraceClient client = Millrace.connect("127.0.0.1:" + broker.grpcPort())) {
            await().atMost(PATIENCE)
                    .until(() -> client.queues().purge(queue, OptionalInt.empty(), StartAt.offset(3), true) == 2);
            assertThat(client.queues().purge(queue, StartAt.offset(3))).isEqualTo(2);
            client.queues().postpone(queue, 0, 0, Duration.ofMillis(1));
        }

        assertReceives(consume(queue, true), List.of(7));
    }

    @Test
    void aDelayedMessageOutlastsLimitsAndAPurge() throws Exception {
        declare(Map.of("x-max-length", 1, "x-message-ttl", 0));
        Queue<Integer> got = consume(queue, true);
        publishDelayed(0, 1_500);
        publishDelayed(1, 1_500);
        assertThat(channel.queuePurge(queue).getMessageCount()).isZero();

        assertReceives(got, range(0, 2));
    }
}
