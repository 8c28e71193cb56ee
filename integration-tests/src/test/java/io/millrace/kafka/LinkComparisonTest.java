package io.millrace.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.fixture.SecuredBroker;
import io.millrace.client.NewTopic;
import io.millrace.client.Producer;
import io.millrace.client.ProducerRecord;
import io.millrace.client.admin.Access;
import io.millrace.client.admin.LinkDescription;
import io.millrace.client.admin.MirrorComparison;
import io.millrace.client.admin.MirrorComparison.State;
import io.millrace.client.admin.MirrorTopic;
import io.millrace.client.admin.Mirrors;
import io.millrace.client.admin.Mirrors.OnDifference;
import io.millrace.client.admin.NewLink;
import io.millrace.it.cluster.CliTool;
import io.millrace.testing.FullStage;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.StringSerializer;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What a link copies of groups, and what it reports. Both sites are secured, and each test has names of its own. */
@FullStage
@Timeout(400)
class LinkComparisonTest {
    private static final String PASSWORD = SecuredBroker.PASSWORD;

    @TempDir
    static Path directory;

    private static SecuredBroker west;
    private static SecuredBroker east;
    private static Mirrors mirrors;

    @BeforeAll
    static void start() throws IOException {
        String sources = "mirror.sources=" + directory;
        west = SecuredBroker.startWithKafka(Files.createDirectory(directory.resolve("west")), sources);
        east = SecuredBroker.startWithKafka(
                Files.createDirectory(directory.resolve("east")), sources, "limits.max-batch-bytes=1048576");
        west.user("root", true);
        east.user("root", true);
        west.user("narrow", false);
        point("west", login(west));
        point("east", login(east));
        point("narrow", west.kafkaConfig("PLAIN", "narrow", PASSWORD));
        mirrors = east.admin().admin().mirrors();
    }

    @AfterAll
    static void stop() {
        east.close();
        west.close();
    }

    @Test
    void aShareGroupMovesWithItsBacklogAndConfigsAndFailsBack() throws Exception {
        try (ShareClients jobs = new ShareClients(login(west), 1);
                Admin admin = Admin.create(login(east))) {
            String name = jobs.name;
            jobs.set("share.delivery.count.limit", "7");
            jobs.send(10);
            jobs.reset(0, 4);
            mirrors.create(NewLink.of("jobs", "west").topics(name).groups("jobs-*"));
            awaitGroup(mirrors, "jobs", name, State.EQUAL, 4);
            assertThat(admin.listGroups().all().get())
                    .anyMatch(
                            one -> one.groupId().equals(name) && one.protocol().equals("share"));
            var group = new ConfigResource(ConfigResource.Type.GROUP, name);
            assertThat(admin.describeConfigs(List.of(group)).all().get().values())
                    .singleElement()
                    .matches(config ->
                            config.get("share.delivery.count.limit").value().equals("7"));

            assertThat(take(jobs, east, 6)).containsExactlyInAnyOrder(4L, 5L, 6L, 7L, 8L, 9L);
            jobs.send(2);
            west.admin().admin().setReadOnly(name, true);
            assertThat(promote(mirrors, "jobs", OnDifference.BLOCK).comparisons())
                    .map(MirrorComparison::state)
                    .containsExactly(State.EQUAL, State.MOVED);

            Mirrors back = west.admin().admin().mirrors();
            back.create(NewLink.of("jobs", "east").topics(name).groups("jobs-*"));
            awaitGroup(back, "jobs", name, State.EQUAL, 10);
            soon().until(() -> back.failOverAll("jobs").isComplete());
            assertThat(take(jobs, west, 2)).containsExactlyInAnyOrder(10L, 11L);
        }
    }

    @Test
    void aGroupThatCommitsAtBothSitesBlocksOnlyItsTopicAndADeletedOneLosesItsOffset() throws Exception {
        createReadOnly("both-a", 10);
        createReadOnly("both-b", 10);
        commit(west, "canary", "both-a", 1);
        commit(west, "rebuild", "both-b", 9);
        mirrors.create(NewLink.of("both", "west").topics("both-*").groups("canary", "reb*"));
        awaitGroup(mirrors, "both", "rebuild", State.EQUAL, 9);
        commit(east, "canary", "both-a", 2);
        commit(west, "canary", "both-a", 8);
        mirrors.pause("both"); // the next worker has never seen the group
        west.admin().groups().delete("rebuild", false);
        mirrors.resume("both");
        awaitGroup(mirrors, "both", "canary", State.DIFFERENT, 2);

        soon().untilAsserted(() -> assertThat(mirrors.promoteAll("both").blockers())
                .singleElement()
                .asString()
                .contains("both-a", "canary", "repeat", "--accept-differences"));
        assertThat(east.admin().groups().describe("rebuild").partitions()).isEmpty();
        assertThat(promote(mirrors, "both", OnDifference.ACCEPT).warnings())
                .anyMatch(one -> one.contains("accepted that group canary"));
    }

    @Test
    void aTrialRunBlocksThePromotionUntilItsOffsetIsReset() throws Exception {
        createReadOnly("tried", 10);
        commit(west, "trial", "tried", 1);
        mirrors.create(NewLink.of("tried", "west").topics("tried").groups("trial"));
        awaitGroup(mirrors, "tried", "trial", State.EQUAL, 1);
        commit(east, "trial", "tried", 10);
        awaitGroup(mirrors, "tried", "trial", State.MOVED, 10);
        mirrors.pause("tried"); // The next worker must know where the group was.
        commit(west, "trial", "tried", 2);
        mirrors.resume("tried");

        soon().untilAsserted(() -> assertThat(mirrors.promoteAll("tried").blockers())
                .singleElement()
                .asString()
                .contains("group trial has consumed at both sides", "--accept-differences"));
        commit(east, "trial", "tried", 2);
        assertThat(promote(mirrors, "tried", OnDifference.BLOCK).warnings()).noneMatch(one -> one.contains("trial"));
    }

    @Test
    void whatTheUserMayNotReadIsNamed() throws Exception {
        createReadOnly("open", 1);
        createReadOnly("hidden", 1);
        west.access().addRules(List.of(narrow(Access.Operation.DESCRIBE), narrow(Access.Operation.DESCRIBE_CONFIGS)));
        NewLink link = NewLink.of("narrow", "narrow").topics("open", "hidden").groups("secret");

        LinkDescription plan = mirrors.plan(link);
        assertThat(plan.topics()).hasSize(2).allMatch(topic -> topic.problem().contains("denied access"));
        assertThat(plan.warnings()).anyMatch(one -> one.contains("ACLs are not shown"));

        west.access().addRules(List.of(narrow(Access.Operation.READ)));
        mirrors.create(link);
        soon().untilAsserted(() -> assertThat(mirrors.promoteAll("narrow").blockers())
                .satisfiesExactly(
                        one -> assertThat(one.toString()).contains("hidden", "denied access"),
                        one -> assertThat(one.toString()).contains("open", "group secret cannot be read")));
    }

    @Test
    void aDryRunFindsAnOversizedBatchAfterTheFirst() {
        west.admin().admin().createTopic(NewTopic.of("large", 1));
        send("large", 1, 100_000);
        send("large", 1, 1_500_000);

        LinkDescription plan = mirrors.plan(NewLink.of("large", "west").topics("large"));

        assertThat(plan.topics().get(0).problem()).contains("offset 1", "limits.max-batch-bytes");
        assertThat(plan.warnings()).anyMatch(one -> one.contains("max.message.bytes"));
    }

    @Test
    void theCommandsOfADryRunRecreateTheRules() throws Exception {
        west.user("ann", false);
        east.user("ann", false);
        west.access()
                .addRules(Stream.of("it's $(echo a) `b`; \"c\"", "--help", "@file", "star*")
                        .map(name -> SecuredBroker.rule("ann", Access.Operation.READ, Access.Kind.GROUP, name))
                        .toList());
        west.access()
                .addRules(List.of(new Access.Rule(
                        true, "user:ann", "127.0.0.1", Access.Kind.TOPIC, "", true, Access.Operation.ALL)));
        List<String> commands = commandsForAnn(mirrors, "west");
        assertThat(commands).hasSize(5).first().isEqualTo("millrace deny --from 127.0.0.1 user:ann manage topic '*'");

        Path token = Files.writeString(directory.resolve("token"), east.adminToken());
        for (String command : commands) {
            Process shell = new ProcessBuilder("sh", "-c", "printf '%s\\n' " + command).start();
            List<String> words = new String(shell.getInputStream().readAllBytes(), StandardCharsets.UTF_8)
                    .lines()
                    .skip(1)
                    .collect(Collectors.toCollection(ArrayList::new));
            words.addAll(
                    1,
                    List.of(
                            "--token-file",
                            token.toString(),
                            "--ca",
                            east.authorities().toString()));
            CliTool.Run run =
                    CliTool.in(directory, "127.0.0.1:" + east.broker.grpcPort()).run(words.toArray(String[]::new));
            assertThat(run.exitCode()).as("%s: %s", command, run.err()).isZero();
        }
        assertThat(commandsForAnn(west.admin().admin().mirrors(), "east")).isEqualTo(commands);
    }

    @Test
    void aClientCreatesATopicAutomaticallyOnlyIfTheSourceLacksIt() {
        mirrors.create(NewLink.of("auto", "west").topics("auto-*"));
        try (var producer = new KafkaProducer<>(login(east), new StringSerializer(), new StringSerializer())) {
            assertThat(producer.partitionsFor("auto-local")).isNotEmpty();
            west.admin().admin().createTopic(NewTopic.of("auto-copied", 7));
            assertThat(producer.partitionsFor("auto-copied")).hasSize(7);
        }
    }

    private static List<String> commandsForAnn(Mirrors site, String source) {
        return site.plan(NewLink.of("rules", source).topics("none")).aclCommands().stream()
                .filter(one -> one.contains("user:ann"))
                .toList();
    }

    private static Access.Rule narrow(Access.Operation operation) {
        return SecuredBroker.rule("narrow", operation, Access.Kind.TOPIC, "open");
    }

    private static Map<String, Object> login(SecuredBroker site) {
        return site.kafkaConfig("PLAIN", "root", PASSWORD);
    }

    private static void point(String source, Map<String, Object> login) throws IOException {
        Files.write(
                directory.resolve(source + ".properties"),
                login.entrySet().stream().map(Object::toString).toList());
    }

    private static void createReadOnly(String topic, int records) {
        west.admin().admin().createTopic(NewTopic.of(topic, 1));
        send(topic, records, 1);
        west.admin().admin().setReadOnly(topic, true);
    }

    private static void send(String topic, int records, int bytes) {
        byte[] value = new byte[bytes];
        new Random(1).nextBytes(value);
        try (Producer producer = west.admin().newProducer()) {
            IntStream.range(0, records)
                    .forEach(any ->
                            producer.send(ProducerRecord.of(topic, value)).join());
        }
    }

    private static void commit(SecuredBroker site, String group, String topic, long offset) throws Exception {
        try (Admin admin = Admin.create(login(site))) {
            admin.alterConsumerGroupOffsets(group, Map.of(new TopicPartition(topic, 0), new OffsetAndMetadata(offset)))
                    .all()
                    .get();
        }
    }

    private static List<Long> take(ShareClients group, SecuredBroker site, int count) {
        try (var consumer = group.consumer(login(site))) {
            return ShareClients.take(consumer, count, AcknowledgeType.ACCEPT).stream()
                    .map(ConsumerRecord::offset)
                    .toList();
        }
    }

    private static void awaitGroup(Mirrors site, String link, String group, State state, long offset) {
        soon().untilAsserted(() -> assertThat(site.describe(link).topics())
                .flatMap(MirrorTopic::comparisons)
                .anyMatch(one -> one.group().equals(group)
                        && one.state() == state
                        && one.targetOffset().orElse(-1) == offset));
    }

    private static Mirrors.Promotion promote(Mirrors site, String link, OnDifference onDifference) {
        return soon().until(() -> site.promoteAll(link, onDifference), Mirrors.Promotion::isComplete);
    }

    private static ConditionFactory soon() {
        return Awaitility.await().atMost(Duration.ofSeconds(90)).pollInterval(Duration.ofMillis(200));
    }
}
