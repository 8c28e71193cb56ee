package io.millrace.amqp;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.rabbitmq.client.AMQP.BasicProperties;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.testing.FullStage;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The way in which Celery 5.5 and newer delay a task with quorum queues. 28 queues hold messages for 2^n seconds each. A
 * routing key has a bit for each of them, and then the key of the task's queue.
 */
@FullStage
final class DelayLevelsTest {
    private static final int TOP = 27;

    @TempDir
    private Path directory;

    private static String level(int level) {
        return "celery_delayed_" + level;
    }

    private static void declare(Channel channel) throws IOException {
        String above = "";
        channel.exchangeDeclare("celery_delayed_delivery", "topic", true);
        for (int level = 0; level <= TOP; level++) {
            channel.exchangeDeclare(level(level), "topic", true);
        }
        for (int level = TOP; level >= 0; level--) {
            String next = level == 0 ? "celery_delayed_delivery" : level(level - 1);
            Map<String, Object> arguments = Map.of(
                    "x-queue-type", "quorum",
                    "x-dead-letter-strategy", "at-least-once",
                    "x-overflow", "reject-publish",
                    "x-message-ttl", (1L << level) * 1_000,
                    "x-dead-letter-exchange", next);
            channel.queueDeclare(level(level), true, false, false, arguments);
            channel.queueBind(level(level), level(level), above + "1.#");
            channel.exchangeBind(next, level(level), above + "0.#");
            above += "*.";
        }
    }

    @Test
    void aTaskComesAfterTheSumOfItsLevels() throws Exception {
        try (TestBroker broker = TestBroker.startWithAmqp(directory);
                Connection connection = broker.amqpClients().newConnection()) {
            Channel channel = connection.createChannel();
            declare(channel);
            channel.queueDeclare("tasks", true, false, false, Map.of("x-queue-type", "quorum"));
            channel.queueBind("tasks", "celery_delayed_delivery", "#.tasks");
            BlockingQueue<String> seen = new LinkedBlockingQueue<>();
            channel.basicConsume("tasks", true, (tag, got) -> seen.add(new String(got.getBody(), UTF_8)), tag -> {});
            channel.confirmSelect();
            long begun = System.nanoTime();
            channel.basicPublish(
                    level(TOP),
                    "0.".repeat(TOP - 1) + "1.1.tasks",
                    true,
                    new BasicProperties(),
                    "later".getBytes(UTF_8));
            channel.waitForConfirmsOrDie(30_000);
            assertThat(seen.poll(60, TimeUnit.SECONDS)).isEqualTo("later");
            assertThat(TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begun)).isGreaterThanOrEqualTo(3_000);
        }
    }
}
