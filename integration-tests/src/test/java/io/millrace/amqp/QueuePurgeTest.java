package io.millrace.amqp;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.GetResponse;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.StartAt;
import io.millrace.testing.FullStage;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A purge drops the ready messages, and leaves the unacked ones alone. */
@Timeout(90)
@FullStage
final class QueuePurgeTest extends BrokerFixture {
    private void publish(String queue, String... bodies) throws Exception {
        for (String body : bodies) {
            channel.basicPublish("", queue, null, body.getBytes(UTF_8));
        }
        channel.waitForConfirmsOrDie();
    }

    private static long hold(Channel holder, String queue) throws IOException {
        return holder.basicGet(queue, false).getEnvelope().getDeliveryTag();
    }

    private void assertReady(String queue, String... bodies) throws IOException {
        await().until(() -> channel.messageCount(queue) == bodies.length);
        List<String> all = new ArrayList<>();
        for (GetResponse next = channel.basicGet(queue, true); next != null; next = channel.basicGet(queue, true)) {
            all.add(new String(next.getBody(), UTF_8));
        }
        assertThat(all).containsExactly(bodies);
    }

    @Test
    void unackedMessagesAreRequeuedOrDeadLetteredAsWithoutAPurge() throws Exception {
        channel.queueDeclare("dead", true, false, false, null);
        channel.queueDeclare(
                "jobs", true, false, false, Map.of("x-dead-letter-exchange", "", "x-dead-letter-routing-key", "dead"));
        publish("jobs", "again", "nacked", "rejected", "ready", "ready");
        Channel holder = newChannel();
        holder.basicNack(hold(holder, "jobs"), false, true);
        await().until(() -> channel.messageCount("jobs") == 5);
        hold(holder, "jobs");
        long nacked = hold(holder, "jobs");
        long rejected = hold(holder, "jobs");

        assertThat(channel.queuePurge("jobs").getMessageCount()).isEqualTo(2);
        publish("jobs", "new");
        assertThat(channel.messageCount("jobs")).isEqualTo(1);
        holder.basicNack(nacked, false, true);
        holder.basicReject(rejected, false);
        holder.close();

        assertReady("jobs", "again", "nacked", "new");
        assertReady("dead", "rejected");
    }

    @Test
    void anOperatorsPurgeDoesTheSameAndASecondOneDropsWhatHasReturned() throws Exception {
        channel.queueDeclare("tasks", true, false, false, null);
        publish("tasks", "first", "second", "ready");
        Channel holder = newChannel();
        long first = hold(holder, "tasks");
        hold(holder, "tasks");
        try (MillraceClient client = Millrace.connect("127.0.0.1:" + broker.grpcPort())) {
            assertThat(client.queues().purge("tasks", StartAt.end())).isEqualTo(1);
            holder.basicNack(first, false, true);
            await().until(() -> channel.messageCount("tasks") == 1);
            assertThat(client.queues().purge("tasks", StartAt.end())).isEqualTo(1);
        }
        holder.close();
        assertReady("tasks", "second");
    }
}
