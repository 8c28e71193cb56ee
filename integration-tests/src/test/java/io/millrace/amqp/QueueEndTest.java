package io.millrace.amqp;

import static io.millrace.amqp.DeadLetterFixture.AT_LEAST_ONCE;
import static io.millrace.amqp.DeadLetterFixture.PATIENCE;
import static io.millrace.amqp.DeadLetterFixture.numbers;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.rabbitmq.client.Channel;
import io.millrace.broker.access.Caller;
import io.millrace.broker.fixture.Reassigner;
import io.millrace.broker.fixture.Shared;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.broker.fixture.UniqueName;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.QueueLimits;
import io.millrace.client.QueueSettings;
import io.millrace.client.Queues;
import io.millrace.client.admin.Restore;
import io.millrace.it.backup.BackupSteps;
import io.millrace.management.PolicyDefinition;
import io.millrace.management.UnroutableCount;
import io.millrace.testing.FullStage;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Dead letters reach their target, in order, however their queue ends. */
@Timeout(240)
@FullStage
final class QueueEndTest {
    private static final int COUNT = 1_200;

    enum End {
        DELETE,
        OTHER_CHANNEL,
        EXCLUSIVE,
        AUTO_DELETE,
        EXPIRES,
        PURGE,
        NATIVE_DELETE,
        TOPIC_DELETE
    }

    @ParameterizedTest
    @EnumSource(End.class)
    void rejectedMessagesOutliveTheirQueue(End end, @Shared TestBroker broker, @UniqueName String name)
            throws Exception {
        try (DeadLetterFixture owner = new DeadLetterFixture(broker, name);
                DeadLetterFixture reader = new DeadLetterFixture(broker, name)) {
            reader.bindTarget();
            Channel other = owner.connection.createChannel();
            owner.declare(end == End.EXCLUSIVE, end == End.AUTO_DELETE, Map.of());
            String topic = owner.topic();
            owner.publish(COUNT);
            owner.hold(name, COUNT);
            if (end == End.EXPIRES) {
                setPolicy(broker, name, Map.of("expires", 1L));
            }
            owner.channel.basicNack(0, true, false);
            switch (end) {
                case DELETE -> owner.channel.queueDelete(name, false, true);
                case OTHER_CHANNEL -> other.queueDelete(name);
                case EXCLUSIVE, EXPIRES -> owner.connection.close();
                case AUTO_DELETE -> owner.channel.basicCancel(name);
                case PURGE -> {
                    owner.channel.queuePurge(name);
                    owner.channel.queueDelete(name);
                }
                case NATIVE_DELETE -> {
                    owner.channel.close();
                    owner.client.queues().deleteWithTopic(name, true);
                }
                case TOPIC_DELETE -> {
                    owner.channel.close();
                    owner.client.admin().deleteTopic(topic);
                }
            }
            assertThat(reader.letters(COUNT, "rejected")).isEqualTo(numbers(COUNT));
            reader.awaitGone(topic);
        }
    }

    @ParameterizedTest
    @CsvSource({"x-max-length, 1, maxlen", "x-message-ttl, 0, expired", "x-delivery-limit, 0, delivery_limit"})
    void messagesBeyondALimitOutliveTheirQueue(
            String argument, int value, String reason, @Shared TestBroker broker, @UniqueName String name)
            throws Exception {
        try (DeadLetterFixture rig = new DeadLetterFixture(broker, name)) {
            rig.bindTarget();
            rig.declare(false, false, Map.of(argument, value, "x-queue-type", "quorum"));
            rig.publish(3 * COUNT);
            if (reason.equals("delivery_limit")) {
                rig.hold(name, 3 * COUNT);
                rig.channel.basicNack(0, true, true);
            }
            rig.channel.queueDelete(name);
            assertThat(rig.letters(3 * COUNT - value, reason)).doesNotHaveDuplicates();
        }
    }

    @Test
    void lettersHaveTheOrderOfTheirRejects(@Shared TestBroker broker, @UniqueName String name) throws Exception {
        try (DeadLetterFixture rig = new DeadLetterFixture(broker, name)) {
            rig.bindTarget();
            rig.declare(false, false, Map.of());
            rig.publish(COUNT);
            rig.hold(name, COUNT);
            List<Integer> order =
                    numbers(COUNT).stream().map(i -> i * 757 % COUNT).toList();
            for (int number : order) {
                rig.channel.basicReject(number + 1L, false);
            }
            assertThat(rig.letters(COUNT, "rejected")).isEqualTo(order);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"queue", "both", "topic"})
    void aNativeQueuePassesOnItsLetters(String deleted, @Shared TestBroker broker, @UniqueName String name)
            throws Exception {
        try (DeadLetterFixture rig = new DeadLetterFixture(broker, name)) {
            rig.client.queues().createWithTopic(rig.dead, rig.dead, QueueSettings.DEFAULT);
            rig.client
                    .queues()
                    .createWithTopic(
                            name,
                            name,
                            QueueSettings.DEFAULT
                                    .withDeadLetterTopic(rig.dead)
                                    .withLimits(QueueLimits.NONE.withMaxMessages(1)));
            rig.publish(501);
            await().atMost(PATIENCE)
                    .pollInterval(Duration.ofMillis(1))
                    .until(() -> rig.client
                                    .queues()
                                    .describe(name)
                                    .partitions()
                                    .get(0)
                                    .pending()
                            == 1);
            switch (deleted) {
                case "queue" -> rig.client.queues().delete(name, true);
                case "both" -> rig.client.queues().deleteWithTopic(name, true);
                default -> rig.client.admin().deleteTopic(name);
            }
            await().atMost(PATIENCE)
                    .until(() -> rig.channel.messageCount(rig.dead) == 500
                            && rig.queuesOf(name).isEmpty());
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void rejectedMessagesReachADeadLetterTopic(boolean isNative, @Shared TestBroker broker, @UniqueName String name)
            throws Exception {
        try (DeadLetterFixture rig = new DeadLetterFixture(broker, name)) {
            Queues queues = rig.client.queues();
            queues.createWithTopic(rig.dead, rig.dead, QueueSettings.DEFAULT);
            if (isNative) {
                queues.createWithTopic(name, name, QueueSettings.DEFAULT);
            } else {
                rig.channel.queueDeclare(name, true, false, false, null);
            }
            queues.alter(name, queues.describe(name).queue().settings().withDeadLetterTopic(rig.dead));
            rig.publishAndReject(3);
            rig.channel.queueDelete(name);
            assertThat(rig.hold(rig.dead, 3)).hasSize(3);
        }
    }

    @Test
    void aQueueWithADeadLetterExchangeGetsNoDeadLetterTopic(@Shared TestBroker broker, @UniqueName String name)
            throws Exception {
        try (DeadLetterFixture rig = new DeadLetterFixture(broker, name)) {
            Queues queues = rig.client.queues();
            queues.createWithTopic(rig.dead, rig.dead, QueueSettings.DEFAULT);
            rig.declare(false, false, Map.of());
            QueueSettings both = queues.describe(name).queue().settings().withDeadLetterTopic(rig.dead);
            assertThatThrownBy(() -> queues.alter(name, both)).hasMessageContaining("cannot have a dead-letter topic");
        }
    }

    @Test
    void aDeadLetterTopicPrecedesTheExchangeOfALaterPolicy(@Shared TestBroker broker, @UniqueName String name)
            throws Exception {
        try (DeadLetterFixture rig = new DeadLetterFixture(broker, name)) {
            Queues queues = rig.client.queues();
            queues.createWithTopic(rig.dead, rig.dead, QueueSettings.DEFAULT);
            rig.channel.queueDeclare(name, true, false, false, null);
            queues.alter(name, queues.describe(name).queue().settings().withDeadLetterTopic(rig.dead));
            setPolicy(broker, name, Map.of("dead-letter-exchange", "absent-" + name));
            rig.publishAndReject(300);
            assertThat(rig.hold(rig.dead, 300)).hasSize(300);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"unbound", "absent", "full"})
    void aLetterThatNoQueueAcceptsIsCounted(String target, @Shared TestBroker broker, @UniqueName String name)
            throws Exception {
        try (DeadLetterFixture rig = new DeadLetterFixture(broker, name)) {
            if (target.equals("absent")) {
                rig.channel.exchangeDelete(rig.dead);
            } else if (target.equals("full")) {
                rig.channel.queueDeclare(
                        rig.dead, true, false, false, Map.of("x-max-length", 0, "x-overflow", "reject-publish"));
                rig.channel.queueBind(rig.dead, rig.dead, "");
            }
            rig.declare(false, false, Map.of());
            rig.publishAndReject(3);
            await().atMost(PATIENCE)
                    .untilAsserted(
                            () -> assertThat(rig.client.exchanges().unroutable().exchanges())
                                    .filteredOn(count -> count.exchange().equals(rig.dead))
                                    .map(UnroutableCount::messages)
                                    .containsExactly(3L));
        }
    }

    static void setPolicy(TestBroker broker, String queue, Map<String, Object> definition) {
        var _ = broker.broker
                .core()
                .namespaces()
                .policies()
                .put(
                        Caller.BROKER,
                        new PolicyDefinition(
                                PolicyDefinition.Kind.POLICY, queue, "^" + queue + "$", "queues", 0, definition));
    }

    @Test
    void lettersOutliveThePolicyThatHasMadeThem(@Shared TestBroker broker, @UniqueName String name) throws Exception {
        try (DeadLetterFixture rig = new DeadLetterFixture(broker, name)) {
            rig.channel.queueDeclare(name, true, false, false, AT_LEAST_ONCE);
            setPolicy(broker, name, Map.of("dead-letter-exchange", rig.dead));
            rig.publish(5);
            rig.hold(name, 5);
            rig.channel.basicNack(3, true, false);
            rig.channel.queueDeclarePassive(name);
            setPolicy(broker, name, Map.of("delivery-limit", 0L));
            rig.channel.basicReject(4, false);
            rig.channel.basicReject(5, true);
            rig.bindTarget();
            String topic = rig.topic();
            rig.channel.queueDelete(name);
            rig.awaitGone(topic);
            assertThat(rig.channel.messageCount(rig.dead)).isEqualTo(3);
            assertThat(rig.letters(3, "rejected")).containsExactlyInAnyOrder(0, 1, 2);
        }
    }

    @Test
    void lettersWithoutATargetSurviveARestartWhileTheNameIsFree(@TempDir Path directory) throws Exception {
        String topic;
        try (TestBroker broker = TestBroker.startWithAmqp(directory);
                DeadLetterFixture rig = new DeadLetterFixture(broker, "work")) {
            rig.channel.queueDeclare("work", true, false, false, AT_LEAST_ONCE);
            setPolicy(broker, "work", Map.of("dead-letter-exchange", rig.dead));
            topic = rig.topic();
            rig.publishAndReject(3);
            rig.channel.queueDelete("work");
            setPolicy(broker, "work", Map.of("max-length", 5L));
            rig.channel.queueDeclare("work", true, false, false, null);
        }
        try (TestBroker broker = TestBroker.startWithAmqp(directory);
                DeadLetterFixture rig = new DeadLetterFixture(broker, "work")) {
            assertThat(rig.queuesOf(topic)).singleElement().asString().startsWith("work.deleted-");
            rig.bindTarget();
            assertThat(rig.letters(3, "rejected")).containsExactlyInAnyOrder(0, 1, 2);
            rig.awaitGone(topic);
            rig.channel.queueDeclarePassive("work");
        }
    }

    @Test
    void onlyForceDiscardsLettersThatNoTargetTakes(@Shared TestBroker broker, @UniqueName String name)
            throws Exception {
        try (DeadLetterFixture rig = new DeadLetterFixture(broker, name)) {
            rig.declare(false, false, AT_LEAST_ONCE);
            String topic = rig.topic();
            rig.publishAndReject(3);
            rig.channel.queueDeclarePassive(name);
            assertThatThrownBy(() -> rig.client.admin().deleteTopic(topic))
                    .hasMessageContainingAll("3 dead letter", "--force");
            String left = rig.queuesOf(topic).get(0);
            assertThat(rig.client.queues().dead(left, 10)).hasSize(3);
            assertThat(rig.client.queues().explain(left)).hasSize(1);
            assertThatThrownBy(() -> rig.client.queues().redrive(left, Queues.Redrive.ALL))
                    .hasMessageContaining("is deleted");
            assertThatThrownBy(() -> rig.client.queues().delete(left, false)).hasMessageContaining("3 dead");
            rig.client.queues().delete(left, true);
            rig.client.admin().deleteTopic(topic);
        }
    }

    @Test
    void pendingLettersAndPoliciesSurviveAMoveAndARestore(@TempDir Path directory) throws Exception {
        String[] settings = {
            "storage.shards=2",
            "object-store.url="
                    + Files.createDirectory(directory.resolve("store")).toUri()
        };
        String topic;
        try (TestBroker broker = TestBroker.startWithAmqp(directory.resolve("lost"), settings);
                DeadLetterFixture rig = new DeadLetterFixture(broker, "work")) {
            rig.channel.queueDeclare("work", true, false, false, AT_LEAST_ONCE);
            setPolicy(broker, "work", Map.of("dead-letter-exchange", rig.dead));
            topic = rig.topic();
            rig.publishAndReject(3);
            rig.channel.queueDelete("work");
            new Reassigner(broker).move(topic, 0);
            BackupSteps.awaitBackups(rig.client).create();
        }
        try (TestBroker broker = TestBroker.startWithAmqp(directory.resolve("new"), settings);
                MillraceClient client = Millrace.connect("127.0.0.1:" + broker.broker.grpcPort())) {
            BackupSteps.restore(BackupSteps.awaitBackups(client), Restore.cluster());
            try (DeadLetterFixture rig = new DeadLetterFixture(broker, "work")) {
                rig.bindTarget();
                assertThat(rig.letters(3, "rejected")).containsExactlyInAnyOrder(0, 1, 2);
                rig.awaitGone(topic);

                rig.channel.queueDeclare("work", true, false, false, null);
                assertThat(client.policies().ofQueue("work").definition())
                        .containsEntry("dead-letter-exchange", rig.dead);
            }
        }
    }
}
