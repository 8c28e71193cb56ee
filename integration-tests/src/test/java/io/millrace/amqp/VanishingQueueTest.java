package io.millrace.amqp;

import static org.assertj.core.api.Assertions.assertThat;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.testing.AlsoNightly;
import io.millrace.testing.FullStage;
import io.millrace.testing.TestSize;
import java.nio.file.Path;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Queues that are deleted while the broker checks which queues with {@code x-expires} are not used any more. */
@FullStage
@AlsoNightly
@Timeout(180)
final class VanishingQueueTest {
    private static final int ROUNDS = TestSize.of(40, 400);

    @TempDir
    private Path directory;

    @Test
    void theCheckOfUnusedQueuesPassesOverThem() throws Exception {
        Queue<Throwable> uncaught = new ConcurrentLinkedQueue<>();
        Thread.UncaughtExceptionHandler before = Thread.getDefaultUncaughtExceptionHandler();
        Thread.setDefaultUncaughtExceptionHandler((thread, failure) -> uncaught.add(failure));
        try (TestBroker broker = TestBroker.startWithAmqp(directory);
                Connection connection = broker.amqpClients().newConnection()) {
            Channel channel = connection.createChannel();
            for (int i = 0; i < ROUNDS; i++) {
                channel.queueDeclare("vanishing", true, false, false, Map.of("x-expires", 60_000));
                channel.queueDelete("vanishing");
            }
        } finally {
            Thread.setDefaultUncaughtExceptionHandler(before);
        }
        assertThat(uncaught).isEmpty();
    }
}
