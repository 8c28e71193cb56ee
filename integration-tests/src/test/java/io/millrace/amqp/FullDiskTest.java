package io.millrace.amqp;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.testing.FullStage;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** While the disk is full, publishers wait, and consumers continue. */
@FullStage
final class FullDiskTest {
    private static final int SECONDS = 30;

    @TempDir
    private Path directory;

    @Test
    void aPublisherThatWaitsForItsConfirmIsTold() throws Exception {
        BlockingQueue<String> seen = new LinkedBlockingQueue<>();
        try (TestBroker broker = TestBroker.startWithAmqp(directory);
                Connection publisher = broker.amqpClients().newConnection()) {
            publisher.addBlockedListener(reason -> seen.add("blocked"), () -> seen.add("unblocked"));
            Channel channel = publisher.createChannel();
            channel.queueDeclare("q", true, false, false, null);
            channel.confirmSelect();
            channel.addConfirmListener(
                    (number, multiple) -> seen.add("stored"), (number, multiple) -> seen.add("nack"));

            broker.usableBytes.set(0);
            String answer;
            do { // until the broker has checked the disk
                channel.basicPublish("", "q", null, new byte[1]);
                answer = seen.poll(SECONDS, TimeUnit.SECONDS);
            } while ("stored".equals(answer));
            broker.usableBytes.set(Long.MAX_VALUE);

            assertThat(answer).isEqualTo("blocked");
            await().atMost(Duration.ofSeconds(SECONDS)).until(() -> seen.size() == 2);
            assertThat(seen).containsExactlyInAnyOrder("stored", "unblocked");
        }
    }

    @Test
    void publishersAreToldAndWait() throws Exception {
        BlockingQueue<String> seen = new LinkedBlockingQueue<>();
        try (TestBroker broker = TestBroker.startWithAmqp(directory);
                Connection publisher = broker.amqpClients().newConnection();
                Connection consumer = broker.amqpClients().newConnection()) {
            publisher.addBlockedListener(reason -> seen.add("blocked: " + reason), () -> seen.add("unblocked"));
            Channel channel = publisher.createChannel();
            channel.queueDeclare("q", true, false, false, null);
            channel.confirmSelect();
            channel.basicPublish("", "q", null, new byte[1]);
            channel.waitForConfirmsOrDie(TimeUnit.SECONDS.toMillis(SECONDS));

            broker.usableBytes.set(0);
            // The broker looks at the disk from time to time.
            await().atMost(Duration.ofSeconds(SECONDS)).until(() -> {
                channel.basicPublish("", "q", null, new byte[1]);
                return !seen.isEmpty();
            });
            assertThat(seen.poll()).isEqualTo("blocked: low on disk");
            assertThat(consumer.createChannel().basicGet("q", true)).isNotNull();
            broker.usableBytes.set(Long.MAX_VALUE);
            assertThat(seen.poll(SECONDS, TimeUnit.SECONDS)).isEqualTo("unblocked");
            channel.waitForConfirmsOrDie(TimeUnit.SECONDS.toMillis(SECONDS));
        }
    }
}
