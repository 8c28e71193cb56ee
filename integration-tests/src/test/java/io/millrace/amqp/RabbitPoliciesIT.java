package io.millrace.amqp;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.millrace.broker.fixture.TestBroker;
import io.millrace.testing.Nightly;
import io.millrace.testing.Seeds;
import io.millrace.testing.TestSize;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The same changes of policies have the same results on RabbitMQ 4 and on Millrace. */
@Nightly
@Timeout(900)
final class RabbitPoliciesIT {
    private static final RabbitServer RABBIT = new RabbitServer();
    private static final Duration TIMEOUT = Duration.ofSeconds(40);

    /** RabbitMQ applies policies and moves dead letters in the background, so a result must last this long. */
    private static final Duration STABLE = Duration.ofMillis(300);

    private static TestBroker broker;

    private final List<String> history = new ArrayList<>();
    private final Set<String> stored = new HashSet<>();
    private PolicyProbe rabbit;
    private PolicyProbe millrace;

    private interface Observation {
        Object of(PolicyProbe probe) throws Exception;
    }

    @BeforeAll
    static void start(@TempDir Path directory) throws IOException {
        RABBIT.start(directory);
        broker = TestBroker.start(directory.resolve("millrace"), "amqp.port=0", ManagementClient.PORT);
    }

    @AfterAll
    static void stop() {
        RABBIT.close();
        if (broker != null) {
            broker.close();
        }
    }

    @BeforeEach
    void connect() throws Exception {
        String vhost = UUID.randomUUID().toString();
        rabbit = new PolicyProbe(RABBIT.amqpPort(), RABBIT.httpPort(), vhost);
        millrace = new PolicyProbe(broker.port("amqp"), broker.port("management"), vhost);
    }

    @AfterEach
    void disconnect() throws IOException {
        rabbit.close();
        millrace.close();
    }

    private void assertSame(Observation observation) throws Exception {
        assertThat(observation.of(millrace))
                .as(() -> String.join("\n", history))
                .isEqualTo(observation.of(rabbit));
    }

    private void awaitSame(Observation observation) {
        await().atMost(TIMEOUT)
                .during(STABLE)
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(100))
                .untilAsserted(() -> assertSame(observation));
    }

    private void change(int status, String name, String json) throws Exception {
        history.add(name + " " + json);
        rabbit.change(status, name, json);
        millrace.change(status, name, json);
    }

    private static String policy(String pattern, String applyTo, int priority, String definition) {
        return "{'pattern':'%s','apply-to':'%s','priority':%s,'definition':{%s}}"
                .formatted(pattern, applyTo, priority, definition);
    }

    /** Sets a policy. The first one precedes the queues and exchanges. */
    private void set(String name, String pattern, String applyTo, int priority, String definition) throws Exception {
        change(stored.add(name) ? 201 : 204, name, policy(pattern, applyTo, priority, definition));
        rabbit.declare();
        millrace.declare();
        awaitSame(PolicyProbe::policies);
    }

    private void delete(String name) throws Exception {
        change(stored.remove(name) ? 204 : 404, name, "");
        awaitSame(PolicyProbe::policies);
    }

    private void publish() throws Exception {
        List<String> queues = new ArrayList<>();
        for (String queue : PolicyProbe.QUEUES.keySet()) {
            // RabbitMQ's quorum queues accept some messages beyond their limit before they reject any.
            // They lack reject-publish-dlx, which has its own test.
            if (!queue.contains("quorum")
                    || !String.valueOf(rabbit.definition(queue).get("overflow")).startsWith("reject-publish")) {
                queues.add(queue);
            }
        }
        assertSame(probe -> probe.publish(queues));
        awaitSame(PolicyProbe::lengths);
    }

    private void consume() throws Exception {
        assertSame(probe -> probe.reject(false));
        awaitSame(PolicyProbe::drain);
    }

    @Test
    void limitsChangeWhileMessagesWait() throws Exception {
        set("all", "^q", "queues", 0, "'dead-letter-exchange':'sink.a'");
        publish();
        set("op", "classic", "queues", 0, "'max-length':2");
        awaitSame(PolicyProbe::lengths);
        set("op", "^q", "queues", 0, "'max-length':4");
        publish();
        // If both keys changed at once, RabbitMQ would first drop the surplus by the former overflow rule.
        set("strict", "classic", "queues", 1, "'overflow':'reject-publish'");
        set("strict", "classic", "queues", 1, "'max-length':1,'overflow':'reject-publish'");
        publish();
        delete("strict");
        delete("op");
        publish();
        consume();
    }

    @Test
    void aTimeToLiveAppliesToLaterMessages() throws Exception {
        set("ttl", "(classic|quorum)$", "queues", 0, "'message-ttl':3600000,'dead-letter-exchange':'sink.a'");
        publish();
        set("op", "(classic|quorum)$", "queues", 0, "'message-ttl':50");
        awaitSame(PolicyProbe::lengths);
        consume();
        publish();
        await().atMost(TIMEOUT).untilAsserted(() -> assertThat(rabbit.lengths()).containsEntry("sink.a", 10L));
        awaitSame(PolicyProbe::lengths);
        consume();
    }

    @Test
    void aDeliveryLimitAppliesToQuorumQueues() throws Exception {
        set("poison", "^q", "queues", 0, "'delivery-limit':1,'dead-letter-exchange':'sink.a'");
        publish();
        for (int i = 0; i < 3; i++) {
            assertSame(probe -> probe.reject(true));
            awaitSame(PolicyProbe::lengths);
        }
        consume();
    }

    @Test
    void onlyMillraceAppliesRejectPublishDlxToQuorumQueues() throws Exception {
        set(
                "full",
                "quorum$",
                "queues",
                0,
                "'max-length':3,'overflow':'reject-publish-dlx','dead-letter-exchange':'sink.a'");

        assertThat(rabbit.publish(List.of("q.quorum"))).isEmpty();
        assertThat(millrace.publish(List.of("q.quorum"))).containsExactly("q.quorum 3", "q.quorum 4");
        awaitSame(PolicyProbe::lengths);
    }

    @Test
    void anAlternateExchangeIsAddedAndRemoved() throws Exception {
        set("unrouted", "^x", "exchanges", 0, "'alternate-exchange':'sink.a'");
        publish();
        delete("unrouted");
        publish();
        consume();
    }

    @Test
    void invalidPoliciesAreRefused() throws Exception {
        for (String definition :
                List.of("", "'max-length':-1", "'max-length':'1'", "'expires':0", "'overflow':'no'", "'colour':1")) {
            change(400, "bad", policy("^q", "queues", 0, definition));
        }
        change(400, "bad", policy("(", "queues", 0, "'max-length':1"));
        change(400, "bad", policy("^q", "topics", 0, "'max-length':1"));
        change(400, "op", policy("^q", "queues", 0, "'dead-letter-exchange':'sink.a'"));
        change(404, "bad", "");
    }

    @Seeds(3)
    void randomChangesHaveTheSameResults(long seed) throws Exception {
        Random random = new Random(seed);
        List<String> names = List.of("a", "b", "c", "op1", "op2");
        for (int step = 0; step < TestSize.of(8, 15); step++) {
            int index = random.nextInt(names.size());
            String name = names.get(index);
            boolean isOperator = name.startsWith("op");
            if (stored.contains(name) && random.nextInt(3) == 0) {
                delete(name);
            } else {
                // The priorities differ, because RabbitMQ does not define the choice among equal ones.
                set(
                        name,
                        pick(random, "^[qx]", "^q", "own$", "classic|plain", "quorum"),
                        pick(random, "queues", isOperator ? "queues" : "all", "classic_queues", "quorum_queues"),
                        random.nextInt(-1, 2) * names.size() + index,
                        definition(random, isOperator));
            }
            publish();
            consume();
        }
    }

    private static String definition(Random random, boolean isOperator) {
        List<String> keys = new ArrayList<>(List.of(
                "'max-length':" + random.nextInt(1, 6),
                "'max-length-bytes':" + random.nextInt(10, 50),
                "'" + pick(random, "message-ttl", "expires", "delivery-limit") + "':"
                        + random.nextInt(1_000_000, 2_000_000)));
        if (!isOperator) {
            keys.add("'overflow':'" + pick(random, "drop-head", "reject-publish", "reject-publish-dlx") + "'");
            keys.add("'dead-letter-exchange':'sink.a'" + pick(random, "", ",'dead-letter-routing-key':'dead'"));
            keys.add("'alternate-exchange':'sink.a'");
        }
        Collections.shuffle(keys, random);
        return String.join(",", keys.subList(0, random.nextInt(1, keys.size())));
    }

    private static String pick(Random random, String... choices) {
        return choices[random.nextInt(choices.length)];
    }
}
