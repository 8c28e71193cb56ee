package io.millrace.amqp;

import static io.millrace.amqp.DeadLetterFixture.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.millrace.broker.access.Caller;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.client.QueueInspector;
import io.millrace.client.QueueLimits;
import io.millrace.client.QueueSettings;
import io.millrace.client.admin.Quotas;
import io.millrace.testing.FullStage;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The copies that the broker makes count against the quotas of their namespace. */
@Timeout(240)
@FullStage
final class ChargedCopiesTest {
    private TestBroker broker;
    private DeadLetterFixture rig;

    @BeforeEach
    void start(@TempDir Path directory) throws Exception {
        broker = TestBroker.startWithAmqp(directory, "storage.shards=1");
        rig = new DeadLetterFixture(broker, "work");
        rig.bindTarget();
        rig.declare(false, false, Map.of());
    }

    @AfterEach
    void stop() {
        rig.close();
        broker.close();
    }

    private void limit(Quotas.Kind kind, long value) {
        rig.client.admin().quotas().set(Quotas.Entity.NAMESPACE, "default", Map.of(kind, value));
    }

    @Test
    void aFullNamespaceHoldsDeadLettersAndRefusesReturns() throws Exception {
        rig.client.queues().createWithTopic("failed", "failed", QueueSettings.DEFAULT);
        rig.client.queues().createWithTopic("jobs", "jobs", QueueSettings.DEFAULT.withDeadLetterTopic("failed"));
        rig.channel.basicPublish("", "jobs", null, new byte[1]);
        rig.channel.basicPublish("", "jobs", null, new byte[1]);
        rig.publish(3);
        rig.hold("work", 3);
        rig.channel.basicReject(1, false);
        await().atMost(PATIENCE).until(() -> rig.channel.messageCount(rig.dead) == 1);

        limit(Quotas.Kind.STORED_BYTES, 0);
        rig.channel.basicNack(3, true, false);
        rig.client
                .queues()
                .alter(
                        "jobs",
                        QueueSettings.DEFAULT
                                .withDeadLetterTopic("failed")
                                .withLimits(QueueLimits.NONE.withMaxMessages(1)));
        await().atMost(PATIENCE)
                .during(Duration.ofSeconds(1))
                .until(() -> rig.client.queues().dead("work", 9).size() == 2
                        && rig.client.queues().dead("jobs", 9).size() == 1);
        assertThat(rig.client
                        .queues()
                        .inspect(rig.dead)
                        .resolve(QueueInspector.Action.RETURN, QueueInspector.Selection.ALL)
                        .groups()
                        .get(0)
                        .problem())
                .contains("stored-bytes");

        limit(Quotas.Kind.STORED_BYTES, 1L << 30);
        assertThat(rig.letters(3, "rejected")).containsExactly(0, 1, 2);
        await().atMost(PATIENCE).until(() -> rig.channel.messageCount("failed") == 1);
    }

    @Test
    void aDeletedQueueDoesNotMultiplyItsLettersInAFullNamespace() throws Exception {
        rig.channel.queueDeclare("log", true, false, false, null);
        rig.channel.queueBind("log", rig.dead, "");
        rig.publish(3);
        rig.hold("work", 3);
        limit(Quotas.Kind.STORED_BYTES, 0);
        rig.channel.basicNack(0, true, false);
        rig.channel.queueDelete("work");
        assertThat(rig.channel.messageCount("log")).isZero();

        rig.channel.queueDelete("log");
        assertThat(rig.letters(3, "rejected")).containsExactly(0, 1, 2);
    }

    @Test
    void deadLettersWaitForTheRate() throws Exception {
        rig.publish(9);
        rig.hold("work", 9);
        limit(Quotas.Kind.BYTES_IN, 1);
        rig.channel.basicNack(0, true, false);
        await().atMost(PATIENCE).during(Duration.ofSeconds(1)).until(() -> rig.channel.messageCount(rig.dead) == 1);
        limit(Quotas.Kind.BYTES_IN, 1L << 30);
        assertThat(rig.letters(9, "rejected")).isSorted();
    }

    @Test
    void eachQueueOfAFanOutIsCharged() throws Exception {
        for (int i = 0; i < 60; i++) {
            rig.channel.queueBind(
                    rig.channel
                            .queueDeclare("copy" + i, true, false, false, null)
                            .getQueue(),
                    "amq.fanout",
                    "");
        }
        limit(Quotas.Kind.BYTES_IN, 1_000);
        rig.channel.basicPublish("amq.fanout", "", null, new byte[2_000]);
        rig.channel.waitForConfirmsOrDie();
        // One copy takes 2 s of the rate, and all take two minutes.
        assertThat(broker.broker
                        .core()
                        .admission()
                        .tenant(Caller.BROKER)
                        .newCopyThrottle()
                        .delayMillis())
                .isGreaterThan(4_000);
    }
}
