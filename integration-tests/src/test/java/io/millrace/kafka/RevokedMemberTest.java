package io.millrace.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.millrace.broker.fixture.SecuredBroker;
import io.millrace.client.admin.Access;
import io.millrace.testing.FullStage;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.AbortTransactionSpec;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.consumer.SubscriptionPattern;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.ClusterAuthorizationException;
import org.apache.kafka.common.errors.GroupAuthorizationException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The partitions of a member go to others as soon as its user may not read any more, long before its session expires. */
@FullStage
final class RevokedMemberTest {
    private static final Duration SESSION = Duration.ofMinutes(10);

    @TempDir
    static Path directory;

    private static SecuredBroker secured;

    @BeforeAll
    static void start() throws Exception {
        secured = SecuredBroker.startWithKafka(directory);
        secured.user("ann", true);
        try (Admin admin = Admin.create(secured.kafkaConfig("PLAIN", "ann", SecuredBroker.PASSWORD))) {
            admin.createTopics(List.of(new NewTopic("orders", 2, (short) 1)))
                    .all()
                    .get(30, TimeUnit.SECONDS);
        }
    }

    @AfterAll
    static void stop() {
        secured.close();
    }

    private static KafkaConsumer<String, String> member(String user, String group) {
        Map<String, Object> config = secured.kafkaConfig("SCRAM-SHA-256", user, SecuredBroker.PASSWORD);
        config.put("group.id", group);
        config.put("session.timeout.ms", Long.toString(SESSION.toMillis()));
        config.put("heartbeat.interval.ms", "300");
        KafkaConsumer<String, String> consumer =
                new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
        consumer.subscribe(List.of("orders"));
        return consumer;
    }

    private interface Revocation {
        void run() throws Exception;
    }

    private static void takesOver(String user, Revocation revocation) throws Exception {
        String group = "of-" + user;
        try (KafkaConsumer<String, String> stays = member("ann", group)) {
            KafkaConsumer<String, String> revoked = member(user, group);
            long begin = System.nanoTime();
            while (stays.assignment().size() != 1 || revoked.assignment().size() != 1) {
                assertThat(System.nanoTime() - begin).isLessThan(TimeUnit.SECONDS.toNanos(60));
                var _ = stays.poll(Duration.ofMillis(50));
                var _ = revoked.poll(Duration.ofMillis(50));
            }
            revocation.run();
            long since = System.nanoTime();
            while (stays.assignment().size() != 2) {
                assertThat(System.nanoTime() - since).isLessThan(TimeUnit.SECONDS.toNanos(30)); // 2 s if idle
                var _ = stays.poll(Duration.ofMillis(50));
            }
            System.out.println("revoked member of a Kafka group: its partition moved after "
                    + TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - since) + " ms");
            revoked.close(CloseOptions.timeout(Duration.ZERO));
        }
    }

    @Test
    void aMemberLeavesWithItsLogin() throws Exception {
        secured.user("eve", true);
        takesOver("eve", () -> secured.access().changePassword("eve", "another long password"));
    }

    @Test
    void theConsumerProtocolAssignsAndShowsOnlyPermittedTopics() throws Exception {
        secured.user("kim", false);
        var inGroup = SecuredBroker.rule("kim", Access.Operation.READ, Access.Kind.GROUP, "hidden");
        secured.access()
                .addRules(List.of(
                        inGroup, SecuredBroker.rule("kim", Access.Operation.READ, Access.Kind.TOPIC, "orders")));
        Map<String, Object> ann = secured.kafkaConfig("PLAIN", "ann", SecuredBroker.PASSWORD);
        Map<String, Object> kim = secured.kafkaConfig("PLAIN", "kim", SecuredBroker.PASSWORD);
        kim.putAll(PolledConsumers.CONSUMER);
        try (Admin admin = Admin.create(ann);
                Admin limited = Admin.create(kim);
                PolledConsumers group = new PolledConsumers(ann, admin, "hidden", 1)) {
            group.start(kim);
            assertThatThrownBy(() -> group.pollUntil(() -> false)).isInstanceOf(TopicAuthorizationException.class);
            group.members.remove(0).close(CloseOptions.timeout(Duration.ZERO));

            KafkaConsumer<String, String> byPattern = group.create(kim);
            byPattern.subscribe(new SubscriptionPattern(".*"));
            group.pollUntil(() -> byPattern.assignment().size() == 2);
            assertThat(assignmentSizes(limited)).containsExactly(2);

            group.start(PolledConsumers.CONSUMER);
            group.pollUntil(() -> !group.members.get(1).assignment().isEmpty());
            assertThatThrownBy(() -> assignmentSizes(limited)).hasCauseInstanceOf(TopicAuthorizationException.class);

            secured.access().removeRules(List.of(inGroup));
            await().atMost(Duration.ofSeconds(30))
                    .until(() -> assignmentSizes(admin).equals(List.of(1)));
            group.members.remove(0).close(CloseOptions.timeout(Duration.ZERO));
        }
    }

    @Test
    void aShareConsumerNeedsToReadItsGroupAndItsTopic() throws Exception {
        secured.user("sam", false);
        Map<String, Object> sam = secured.kafkaConfig("PLAIN", "sam", SecuredBroker.PASSWORD);
        try (var group = new ShareClients(secured.kafkaConfig("PLAIN", "ann", SecuredBroker.PASSWORD), 1);
                Admin limited = Admin.create(sam)) {
            group.send(1);
            secured.access()
                    .addRules(List.of(
                            SecuredBroker.rule("sam", Access.Operation.DESCRIBE, Access.Kind.TOPIC, group.name)));
            assertRefused(group.consumer(sam), GroupAuthorizationException.class);
            secured.access()
                    .addRules(List.of(SecuredBroker.rule("sam", Access.Operation.READ, Access.Kind.GROUP, group.name)));
            assertRefused(group.consumer(sam), TopicAuthorizationException.class);
            assertThatThrownBy(() -> limited.describeConfigs(
                                    List.of(new ConfigResource(ConfigResource.Type.GROUP, group.name)))
                            .all()
                            .get())
                    .hasCauseInstanceOf(GroupAuthorizationException.class);

            var read = List.of(SecuredBroker.rule("sam", Access.Operation.READ, Access.Kind.TOPIC, group.name));
            secured.access().addRules(read);
            var consumer = group.consumer(sam);
            ShareClients.take(consumer, 1, AcknowledgeType.ACCEPT);
            secured.access().removeRules(read);
            assertRefused(consumer, TopicAuthorizationException.class);
        }
    }

    @Test
    void anAbortNeedsToAlterTheCluster() throws Exception {
        secured.user("tom", false);
        secured.access()
                .addRules(List.of(SecuredBroker.rule("tom", Access.Operation.ALL, Access.Kind.NAMESPACE, "default")));
        try (Admin tom = Admin.create(secured.kafkaConfig("PLAIN", "tom", SecuredBroker.PASSWORD))) {
            tom.createTopics(List.of(new NewTopic("stuck", 1, (short) 1))).all().get();
            var abort = new AbortTransactionSpec(new TopicPartition("stuck", 0), 1, (short) 0, 0);
            assertThatThrownBy(() -> tom.abortTransaction(abort).all().get())
                    .hasCauseInstanceOf(ClusterAuthorizationException.class);
        }
    }

    /** Also closes the consumer, which would otherwise join and acquire records once it has the right. */
    private static void assertRefused(KafkaShareConsumer<String, String> consumer, Class<?> error) {
        assertThatThrownBy(() -> ShareClients.poll(consumer)).isInstanceOf(error);
        try {
            consumer.close(Duration.ZERO);
        } catch (KafkaException e) {
            // The client reports further refusals that it has received meanwhile.
        }
    }

    private static List<Integer> assignmentSizes(Admin admin) throws Exception {
        return admin.describeConsumerGroups(List.of("hidden")).all().get().values().stream()
                .flatMap(group -> group.members().stream())
                .map(member -> member.assignment().topicPartitions().size())
                .toList();
    }

    @Test
    void aMemberLeavesWithItsRule() throws Exception {
        secured.user("bob", false);
        secured.access()
                .addRules(List.of(SecuredBroker.rule("bob", Access.Operation.READ, Access.Kind.TOPIC, "orders")));
        secured.access()
                .addRules(List.of(SecuredBroker.rule("bob", Access.Operation.READ, Access.Kind.GROUP, "of-bob")));
        takesOver(
                "bob",
                () -> secured.access()
                        .removeRules(List.of(
                                SecuredBroker.rule("bob", Access.Operation.READ, Access.Kind.GROUP, "of-bob"))));
    }
}
