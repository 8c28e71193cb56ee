package io.millrace.testkit;

import static io.millrace.testkit.Jobs.SOON;
import static io.millrace.testkit.Jobs.awaitDone;
import static io.millrace.testkit.Jobs.number;
import static io.millrace.testkit.Jobs.publish;
import static io.millrace.testkit.Jobs.sum;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.millrace.client.MillraceClient;
import io.millrace.client.PoisonException;
import io.millrace.client.QueueDescription;
import io.millrace.client.QueueSettings;
import io.millrace.client.QueueWorker;
import io.millrace.client.Queues;
import io.millrace.testing.FullStage;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Retention and compaction wait for a work queue, and the queue counts what a limit or a trim deletes. */
@Timeout(120)
@ExtendWith(MillraceExtension.class)
@FullStage
class QueueRetentionTest {
    private static final int MESSAGES = 40;

    @ParameterizedTest
    @CsvSource({"retention.millis,60000", "retention.bytes,1024", "cleanup.policy,compact"})
    void aTopicKeepsWhatItsQueueHasNotFinished(String setting, String value, Sandbox millrace, MillraceClient client) {
        String topic = millrace.topic("jobs", 1);
        String withoutQueue = millrace.topic("plain", 1);
        String queue = millrace.name("work");
        client.queues().create(queue, topic, true, QueueSettings.DEFAULT);
        for (String each : new String[] {topic, withoutQueue}) {
            for (int n = 0; n < MESSAGES; n++) {
                publish(client, each, n, n + 1, 1);
            }
            client.admin().alterTopicConfig(each, Map.of(setting, value), Set.of());
        }
        millrace.clock().advance(Duration.ofDays(2));
        await().atMost(SOON).until(() -> records(client, withoutQueue) < MESSAGES);
        assertThat(heldMillis(client, queue)).isGreaterThan(Duration.ofDays(1).toMillis());

        ConcurrentLinkedQueue<Integer> seen = new ConcurrentLinkedQueue<>();
        try (QueueWorker _ = client.work(queue).handle(message -> seen.add(number(message)))) {
            awaitDone(client, queue, MESSAGES);
        }
        assertThat(List.copyOf(seen)).hasSize(MESSAGES).isSorted();
        assertThat(heldMillis(client, queue)).isZero();
        millrace.clock().advance(Duration.ofDays(2));
        await().atMost(SOON).until(() -> records(client, topic) < MESSAGES);
    }

    @Test
    void aTrimAndALimitExpireWaitingAndDeadMessages(Sandbox millrace, MillraceClient client) {
        String topic = millrace.topic("jobs", 1);
        String queue = millrace.name("work");
        client.queues().create(queue, topic, true, QueueSettings.DEFAULT);
        publish(client, topic, 0, 3, 3);
        try (QueueWorker _ = client.work(queue).handle(message -> {
            throw new PoisonException("never");
        })) {
            await().atMost(SOON).until(() -> sum(client, queue, QueueDescription.Partition::dead) == 3);
        }
        publish(client, topic, 3, 10, 3);

        client.admin().trimTopic(topic, Map.of(0, 2L));
        assertThat(sum(client, queue, QueueDescription.Partition::expired)).isEqualTo(2);
        assertThat(client.queues().planRedrive(queue, new Queues.Redrive("", 0, false)))
                .isOne();

        client.admin()
                .alterTopicConfig(
                        topic, Map.of("retention.millis", "60000", "retain.unconsumed.millis", "3600000"), Set.of());
        millrace.clock().advance(Duration.ofHours(2));
        await().atMost(SOON).until(() -> sum(client, queue, QueueDescription.Partition::expired) == 10);
        assertThat(sum(client, queue, QueueDescription.Partition::pending)).isZero();
        assertThat(client.queues().redrive(queue, new Queues.Redrive("", 0, false)))
                .isZero();
    }

    private static long records(MillraceClient client, String topic) {
        return client.admin().describeTopic(topic).partitions().get(0).records();
    }

    private static long heldMillis(MillraceClient client, String queue) {
        return Objects.requireNonNull(client.amqpQueues().describe(queue).statistics())
                .heldMillis();
    }
}
