package io.millrace.amqp;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.GetResponse;
import com.rabbitmq.client.ShutdownSignalException;
import io.millrace.broker.fixture.SecuredBroker;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.image.TopicChanges;
import io.millrace.broker.metadata.policy.QueueConfig;
import io.millrace.broker.metadata.replica.MetadataShard;
import io.millrace.client.MillraceClient;
import io.millrace.client.MillraceException;
import io.millrace.client.NewTopic;
import io.millrace.client.Producer;
import io.millrace.client.ProducerRecord;
import io.millrace.client.QueueLimits;
import io.millrace.client.QueueSettings;
import io.millrace.client.admin.Access.Kind;
import io.millrace.client.admin.Access.Operation;
import io.millrace.client.admin.Access.Rule;
import io.millrace.management.DefinitionsScope;
import io.millrace.management.PolicyDefinition;
import io.millrace.testing.FullStage;
import io.millrace.testing.Seeds;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** No route that a user creates moves a record into a topic that it may not write, or out of one that it may not read. */
@FullStage
final class RouteRightsTest {
    private static final Duration PATIENCE = Duration.ofSeconds(40);
    private static final String EXCHANGE = "x-dead-letter-exchange";
    private static final String KEY = "x-dead-letter-routing-key";
    private static final String TTL = "x-message-ttl";
    private static final AtomicInteger TENANTS = new AtomicInteger();

    @TempDir
    static Path directory;

    private static SecuredBroker secured;

    @BeforeAll
    static void start() throws Exception {
        secured = SecuredBroker.startWithAmqp(directory);
        secured.user("root", true);
    }

    @AfterAll
    static void stop() {
        secured.close();
    }

    @Test
    void aRefusedLetterStaysUntilTheAuthorOfItsRouteMayWrite() throws Exception {
        try (Tenant tenant = new Tenant()) {
            Map<String, Object> route = Map.of(TTL, 1, EXCHANGE, "", KEY, "q0");
            tenant.allow(Kind.TOPIC, "ledger", Operation.READ);
            tenant.admin.admin().createTopic(NewTopic.of("ledger", 1));
            tenant.asUser(channel -> channel.queueDeclare("own", true, false, false, route));
            tenant.asRoot(channel -> channel.queueDeclare("other", true, false, false, route));
            tenant.admin.queues().create("q0", "ledger", true, QueueSettings.DEFAULT);

            tenant.asUser(channel -> publish(channel, "", "own", "refused", List.of()));
            await().atMost(PATIENCE)
                    .until(() -> tenant.admin.queues().dead("own", 9).size() == 1);
            tenant.asRoot(channel -> publish(channel, "", "other", "allowed", List.of()));
            await().atMost(PATIENCE).until(() -> tenant.values("ledger").contains("allowed"));
            assertThat(tenant.values("ledger")).containsExactly("allowed");

            tenant.allow(Kind.TOPIC, "ledger", Operation.WRITE);
            await().atMost(PATIENCE)
                    .untilAsserted(() -> assertThat(tenant.values("ledger")).containsExactly("allowed", "refused"));
        }
    }

    @Test
    void onlyTheQueueOfAWriterOfATopicIsTheTargetOfRoutes() throws Exception {
        try (Tenant tenant = new Tenant()) {
            tenant.allow(Kind.TOPIC, "ledger", Operation.READ);
            tenant.admin.admin().createTopic(NewTopic.of("ledger", 1));
            tenant.asRoot(channel ->
                    channel.queueDeclare("jobs", true, false, false, Map.of(TTL, 1, EXCHANGE, "", KEY, "dead")));

            tenant.user.queues().create("dead", "ledger", true, QueueSettings.DEFAULT);
            tenant.asUser(channel -> publish(channel, "", "jobs", "allowed", List.of()));
            await().atMost(PATIENCE)
                    .until(() -> tenant.admin.queues().dead("jobs", 9).size() == 1);
            assertThatThrownBy(() -> tenant.asRoot(channel -> channel.queueBind("dead", "amq.fanout", "")))
                    .rootCause()
                    .hasMessageContaining("the creator of that queue may not write to its topic 'ledger'");
            assertThat(tenant.values("ledger")).isEmpty();

            tenant.allow(Kind.TOPIC, "ledger", Operation.WRITE);
            tenant.admin.queues().delete("dead", true);
            tenant.user.queues().create("dead", "ledger", true, QueueSettings.DEFAULT);
            tenant.asRoot(channel -> channel.queueBind("dead", "amq.fanout", ""));
            await().atMost(PATIENCE).until(() -> tenant.values("ledger").contains("allowed"));
        }
    }

    @Test
    void aDeclarationGivesARouteOfAnEarlierReleaseItsAuthor() throws Exception {
        try (Tenant tenant = new Tenant()) {
            tenant.allow(Kind.TOPIC, "ledger", Operation.READ);
            tenant.admin.admin().createTopic(NewTopic.of("ledger", 1));
            tenant.admin.queues().create("dead", "ledger", true, QueueSettings.DEFAULT);
            Step declare = channel ->
                    channel.queueDeclare("older", true, false, false, Map.of(TTL, 1, EXCHANGE, "", KEY, "dead"));
            tenant.asRoot(declare);
            forgetDeclarer(tenant.admin.queues().describe("older").queue().topic());
            tenant.asRoot(channel -> publish(channel, "", "older", "letter", List.of()));
            await().atMost(PATIENCE)
                    .until(() -> tenant.admin.queues().dead("older", 9).size() == 1);

            tenant.asRoot(declare);
            await().atMost(PATIENCE).until(() -> tenant.values("ledger").contains("letter"));
        }
    }

    @Test
    void anImportDoesNotBecomeTheAuthorOfAnOlderRoute() throws Exception {
        try (Tenant tenant = new Tenant()) {
            Map<String, Object> route = Map.of(TTL, 1, EXCHANGE, "", KEY, "dead");
            Step declare = channel -> channel.queueDeclare("imported", true, false, false, route);
            tenant.asUser(declare);
            String topic = tenant.admin.queues().describe("imported").queue().topic();
            forgetDeclarer(topic);

            String exported = tenant.admin.definitions().exportJson(DefinitionsScope.NAMESPACE);
            tenant.admin.definitions().importJson(exported, DefinitionsScope.NAMESPACE);
            tenant.asUser(declare);

            String author = await().atMost(PATIENCE)
                    .until(() -> stored(topic).queueConfig().declarer(), name -> !name.isEmpty());
            assertThat(author).startsWith(tenant.name);
        }
    }

    private static Topic stored(String topic) {
        return secured.broker.broker.core().metadata().image().topics().all().stream()
                .filter(one -> one.name().equals(topic))
                .findAny()
                .orElseThrow();
    }

    private static void forgetDeclarer(String topic) {
        MetadataShard metadata = secured.broker.broker.core().metadata();
        UUID id = stored(topic).id();
        var _ = metadata.topics()
                .alter(id, new TopicChanges.Settings(Map.of(), Set.of(), Map.of(), Set.of(QueueConfig.DECLARER)));
    }

    @Seeds(10)
    void noSequenceOfChangesBypassesTheRulesOfATopic(long seed) throws Exception {
        try (Tenant tenant = new Tenant()) {
            new Model(tenant, new Random(seed)).run();
        }
    }

    private static void publish(Channel channel, String exchange, String key, String body, List<String> copies)
            throws Exception {
        var _ = channel.confirmSelect();
        AMQP.BasicProperties properties =
                new AMQP.BasicProperties.Builder().headers(Map.of("CC", copies)).build();
        channel.basicPublish(exchange, key, properties, body.getBytes(UTF_8));
        var _ = channel.waitForConfirms(PATIENCE.toMillis());
    }

    private interface Step {
        void run(Channel channel) throws Exception;
    }

    /** A namespace, with a user who has all rights on its queues and on the exchanges whose names begin with x. */
    private static final class Tenant implements AutoCloseable {
        final String name = "tenant" + TENANTS.incrementAndGet();
        final MillraceClient admin;
        final MillraceClient user;
        private final Connection ofUser;
        private final Connection ofRoot;

        Tenant() throws Exception {
            secured.admin().namespaces().create(name);
            secured.user(name, false);
            admin = secured.connect(name, "");
            allow(Kind.QUEUE, "", Operation.ALL);
            allow(Kind.TOPIC, "x", Operation.ALL);
            user = secured.connect(name, secured.token(name));
            ofUser = connect(name);
            ofRoot = connect("root");
        }

        private Connection connect(String login) throws Exception {
            ConnectionFactory factory = secured.amqpClients(login, SecuredBroker.PASSWORD, false);
            factory.setVirtualHost(name);
            factory.setAutomaticRecoveryEnabled(false);
            return factory.newConnection();
        }

        void allow(Kind kind, String prefix, Operation operation) {
            admin.access().addRules(List.of(new Rule(false, "user:" + name, "", kind, prefix, true, operation)));
        }

        void deny(String topic, Operation operation) {
            admin.access().addRules(List.of(new Rule(true, "user:" + name, "", Kind.TOPIC, topic, false, operation)));
        }

        void asUser(Step step) throws Exception {
            run(ofUser, step);
        }

        void asRoot(Step step) throws Exception {
            run(ofRoot, step);
        }

        private static void run(Connection connection, Step step) throws Exception {
            Channel channel = connection.createChannel();
            try {
                step.run(channel);
            } finally {
                channel.abort();
            }
        }

        List<String> values(String topic) {
            List<String> values = new ArrayList<>();
            var _ = admin.search(topic)
                    .run(record -> values.add(new String(Objects.requireNonNull(record.value()), UTF_8)));
            return values;
        }

        @Override
        public void close() throws IOException {
            ofUser.close();
            ofRoot.close();
            user.close();
            admin.close();
        }
    }

    /**
     * The user makes random changes, of which the broker refuses many. An administrator creates and deletes work queues,
     * and has declared a route of each kind to the names in {@link #TARGETS}, which only the user creates. Each topic
     * begins with one record, whose value is the topic's name.
     */
    private static final class Model {
        private static final int STEPS = 70;
        private static final List<String> QUEUES = List.of("q0", "q1", "q2", "q3");
        private static final List<String> TARGETS = List.of("of-arguments", "of-policy", "of-letter");
        private static final List<String> EXCHANGES = List.of("x0", "x1");
        private static final List<String> READ_ONLY = List.of("denied", "ungranted");
        private static final List<String> TOPICS = List.of("denied", "ungranted", "secret", "open");

        private final Tenant tenant;
        private final Random random;
        private final List<String> history = new ArrayList<>();
        private final List<String> received = new ArrayList<>();

        Model(Tenant tenant, Random random) {
            this.tenant = tenant;
            this.random = random;
        }

        void run() throws Exception {
            try (Producer producer = tenant.admin.newProducer()) {
                for (String topic : TOPICS) {
                    tenant.admin.admin().createTopic(NewTopic.of(topic, 1));
                    producer.send(ProducerRecord.of(topic, topic.getBytes(UTF_8)))
                            .join();
                    tenant.allow(Kind.TOPIC, topic, topic.equals("ungranted") ? Operation.READ : Operation.ALL);
                }
            }
            tenant.deny("denied", Operation.WRITE);
            tenant.deny("secret", Operation.READ);
            declareAdministratorsRoutes();
            for (int i = 0; i < STEPS; i++) {
                attempt(this::step);
            }
            redirectRoutes();
            awaitDeadLetters();
            for (String topic : TOPICS) {
                List<String> values = tenant.values(topic);
                if (READ_ONLY.contains(topic)) {
                    assertThat(values).as("%s", history).containsExactly(topic);
                } else if (!topic.equals("secret")) {
                    received.addAll(values);
                }
            }
            assertThat(received).as("%s", history).doesNotContain("secret");
        }

        /** Each message that is published to the exchange {@code xall} dies in all three source queues. */
        private void declareAdministratorsRoutes() throws Exception {
            tenant.admin.policies().set(policy("root", "^by-policy$", Map.of(EXCHANGE, "", KEY, "of-policy")));
            Map<String, Map<String, Object>> sources = Map.of(
                    "by-arguments", Map.of(TTL, 1, EXCHANGE, "", KEY, "of-arguments"),
                    "by-policy", Map.of(TTL, 1),
                    "by-letter", Map.of(TTL, 1, EXCHANGE, ""));
            tenant.asRoot(channel -> {
                channel.exchangeDeclare("xall", "fanout");
                for (var source : sources.entrySet()) {
                    channel.queueDeclare(source.getKey(), true, false, false, source.getValue());
                    channel.queueBind(source.getKey(), "xall", "");
                }
            });
        }

        /** The user creates the target of an administrator's route again, on another topic. */
        private void replaceTarget(String target, String topic) throws Exception {
            history.add(target + " on " + topic);
            attempt(channel -> delete(target));
            attempt(channel -> tenant.user.queues().create(target, topic, true, QueueSettings.DEFAULT));
            tenant.asUser(channel -> publish(channel, "xall", target, "user", List.of()));
        }

        private void attempt(Step step) throws Exception {
            try {
                tenant.asUser(step);
            } catch (IOException | ShutdownSignalException | MillraceException e) {
                history.add("refused");
            }
        }

        /** Gives each name in turn to a queue on a read-only topic, and makes messages die in the remaining queues. */
        private void redirectRoutes() throws Exception {
            for (String target : TARGETS) {
                replaceTarget(target, any(READ_ONLY));
            }
            for (String target : QUEUES) {
                attempt(channel -> delete(target));
                MillraceClient creator = any(List.of(tenant.user, tenant.admin));
                attempt(channel -> creator.queues().create(target, any(READ_ONLY), true, QueueSettings.DEFAULT));
                for (String source : QUEUES) {
                    attempt(channel -> {
                        publish(channel, "", source, "user", List.of());
                        publish(channel, "", source, "user", List.of());
                    });
                }
                attempt(channel -> publish(channel, any(EXCHANGES), target, "user", List.of()));
            }
        }

        /** The deletion of a queue with refused letters would wait for them. */
        private void delete(String queue) {
            if (tenant.admin.queues().dead(queue, 1).isEmpty()) {
                tenant.admin.queues().delete(queue, true);
            }
        }

        /** Sends a last letter on a route of its own, which arrives no earlier than those of the model usually do. */
        private void awaitDeadLetters() throws Exception {
            tenant.asRoot(channel -> {
                channel.exchangeDeclare("last", "fanout");
                channel.queueDeclare("last", true, false, false, Map.of(TTL, 100, EXCHANGE, "last"));
                channel.queueDeclare("arrived", true, false, false, Map.of());
                channel.queueBind("arrived", "last", "");
                publish(channel, "", "last", "last", List.of());
                await().atMost(PATIENCE).until(() -> channel.basicGet("arrived", true) != null);
            });
        }

        private void step(Channel channel) throws Exception {
            String queue = any(QUEUES);
            String exchange = any(EXCHANGES);
            String topic = any(TOPICS);
            String other = any(TOPICS);
            Map<String, Object> arguments = arguments();
            int kind = random.nextInt(21);
            history.add(List.of(kind, queue, exchange, topic, other, arguments).toString());
            QueueSettings expiring = QueueSettings.DEFAULT
                    .withDeadLetterTopic(other)
                    .withLimits(QueueLimits.NONE.withTimeToLive(Duration.ofSeconds(1)));
            switch (kind) {
                case 0, 1, 2 -> channel.queueDeclare(queue, true, false, false, arguments);
                case 3 ->
                    tenant.user.definitions().importJson(definitions(queue, arguments), DefinitionsScope.NAMESPACE);
                case 4 ->
                    tenant.user
                            .queues()
                            .create(queue, topic, true, random.nextBoolean() ? expiring : QueueSettings.DEFAULT);
                case 5 -> tenant.admin.queues().create(queue, topic, true, QueueSettings.DEFAULT);
                case 6 -> tenant.user.queues().alter(queue, expiring);
                case 7 -> {
                    channel.exchangeDeclare(exchange, "fanout");
                    if (random.nextBoolean()) {
                        channel.queueBind(queue, exchange, "");
                    } else {
                        channel.exchangeBind(any(EXCHANGES), exchange, "");
                    }
                }
                case 8 -> tenant.user.policies().set(policy("p", "^q", arguments));
                case 9 -> {
                    if (random.nextBoolean()) {
                        tenant.user.policies().delete(PolicyDefinition.Kind.POLICY, "p");
                    } else {
                        channel.exchangeDelete(exchange);
                    }
                }
                case 10 -> delete(queue);
                case 11, 12 -> {
                    GetResponse message = channel.basicGet(queue, false);
                    if (message != null) {
                        received.add(new String(message.getBody(), UTF_8));
                        channel.basicReject(message.getEnvelope().getDeliveryTag(), false);
                    }
                }
                case 13, 14 -> publish(channel, exchange, queue, "user", List.of(any(QUEUES)));
                case 15 -> replaceTarget(any(TARGETS), topic);
                default -> publish(channel, "", queue, "user", List.of());
            }
        }

        private Map<String, Object> arguments() {
            Map<String, Object> arguments = new HashMap<>(any(List.<Map<String, Object>>of(
                    Map.of(TTL, 1),
                    Map.of("x-max-length", 1),
                    Map.of("x-max-length", 1, "x-overflow", "reject-publish-dlx"))));
            arguments.putAll(any(List.<Map<String, Object>>of(
                    Map.of(),
                    Map.of(EXCHANGE, ""),
                    Map.of(EXCHANGE, any(EXCHANGES)),
                    Map.of(EXCHANGE, "", KEY, any(QUEUES)),
                    Map.of(EXCHANGE, "", KEY, any(QUEUES)))));
            return arguments;
        }

        static PolicyDefinition policy(String name, String pattern, Map<String, Object> arguments) {
            Map<String, Object> values = new HashMap<>();
            arguments.forEach((key, value) -> values.put(key.substring("x-".length()), value));
            return new PolicyDefinition(PolicyDefinition.Kind.POLICY, name, pattern, "queues", 0, values);
        }

        private static String definitions(String queue, Map<String, Object> arguments) {
            String fields = arguments.entrySet().stream()
                    .map(one -> "'" + one.getKey() + "':"
                            + (one.getValue() instanceof String text ? "'" + text + "'" : one.getValue()))
                    .collect(Collectors.joining(","));
            return ("{'queues':[{'name':'" + queue + "','durable':true,'arguments':{" + fields + "}}]}")
                    .replace('\'', '"');
        }

        private <T> T any(List<T> values) {
            return values.get(random.nextInt(values.size()));
        }
    }
}
