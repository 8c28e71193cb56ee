package io.millrace.amqp;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.testing.FullStage;
import io.millrace.time.Time;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Times to live count elapsed time from the publish, whatever happens to the wall clock and the broker. */
@Timeout(120)
@FullStage
final class DeadlineClockTest {
    private static final Duration PATIENCE = Duration.ofSeconds(30);

    private volatile Duration clockError = Duration.ZERO;
    private final Time time = Time.of(() -> Instant.now().plus(clockError), System::nanoTime);

    private static void declare(Channel channel, String queue, Duration ttl) throws IOException {
        channel.queueDeclare(queue + "-expired", true, false, false, null);
        channel.queueDeclare(
                queue,
                true,
                false,
                false,
                Map.of(
                        "x-message-ttl",
                        ttl.toMillis(),
                        "x-dead-letter-exchange",
                        "",
                        "x-dead-letter-routing-key",
                        queue + "-expired"));
    }

    private static void publish(Channel channel, String queue) throws Exception {
        channel.confirmSelect();
        channel.basicPublish("", queue, null, new byte[1]);
        channel.waitForConfirmsOrDie();
    }

    private static void awaitMessage(Channel channel, String queue) {
        await().atMost(PATIENCE).until(() -> channel.basicGet(queue, true), Objects::nonNull);
    }

    @Test
    void settingTheClockNeitherExpiresNorDelaysMessages(@TempDir Path directory) throws Exception {
        try (TestBroker broker = TestBroker.startWithAmqp(directory, time);
                Connection connection = broker.amqpClients().newConnection()) {
            Channel channel = connection.createChannel();
            declare(channel, "long", Duration.ofMinutes(30));
            declare(channel, "short", Duration.ofMillis(200));

            clockError = Duration.ofHours(-1);
            publish(channel, "long");
            clockError = Duration.ofHours(1);
            publish(channel, "short");

            awaitMessage(channel, "short-expired");
            assertThat(channel.messageCount("long")).isEqualTo(1);
            awaitMessage(channel, "long");
        }
    }

    @Test
    void aRestartDoesNotRenewAMessageWithATimestampInTheFuture(@TempDir Path directory) throws Exception {
        clockError = Duration.ofHours(-1); // the listener takes timestamps from the system's clock
        try (TestBroker broker = TestBroker.startWithAmqp(directory, time);
                Connection connection = broker.amqpClients().newConnection()) {
            Channel channel = connection.createChannel();
            declare(channel, "old", Duration.ofMinutes(5));
            publish(channel, "old");
        }
        clockError = clockError.plusMinutes(6);
        try (TestBroker broker = TestBroker.startWithAmqp(directory, time);
                Connection connection = broker.amqpClients().newConnection()) {
            awaitMessage(connection.createChannel(), "old-expired");
        }
    }

    @Test
    void anOutageCountsAtOnce(@TempDir Path directory) throws Exception {
        try (TestBroker broker = TestBroker.startWithAmqp(directory, time);
                Connection connection = broker.amqpClients().newConnection()) {
            Channel channel = connection.createChannel();
            declare(channel, "old", Duration.ofMinutes(5));
            publish(channel, "old");
        }
        clockError = Duration.ofMinutes(6);
        try (TestBroker broker = TestBroker.startWithAmqp(directory, time);
                Connection connection = broker.amqpClients().newConnection()) {
            Channel channel = connection.createChannel();
            assertThat(channel.basicGet("old", true)).isNull();
            awaitMessage(channel, "old-expired");

            declare(channel, "new", Duration.ofMillis(200));
            publish(channel, "new");
            awaitMessage(channel, "new-expired");
        }
    }
}
