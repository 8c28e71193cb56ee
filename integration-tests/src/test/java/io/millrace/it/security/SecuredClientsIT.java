package io.millrace.it.security;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.millrace.cli.Main;
import io.millrace.client.GroupDescription;
import io.millrace.client.MillraceClient;
import io.millrace.client.MillraceException;
import io.millrace.client.NewTopic;
import io.millrace.client.Producer;
import io.millrace.client.ProducerRecord;
import io.millrace.client.QueueSettings;
import io.millrace.client.Subscription;
import io.millrace.client.admin.Access;
import io.millrace.error.ErrorCode;
import io.millrace.it.cluster.CliTool;
import io.millrace.it.cluster.SecuredForkedBroker;
import io.millrace.it.cluster.SecuredForkedBroker.Login;
import io.millrace.it.load.Program;
import io.millrace.testing.Nightly;
import io.millrace.testing.Prerequisites;
import io.millrace.testing.TestSize;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * The clients of all three protocols at one secured broker: logins are renewed and revoked, and one rule applies to all.
 */
@Nightly
@Timeout(value = 90, unit = TimeUnit.MINUTES)
final class SecuredClientsIT {
    private static final Duration LIFETIME = Duration.ofSeconds(10);
    private static final Duration RENEWING = TestSize.duration(Duration.ofSeconds(25), Duration.ofSeconds(45));
    private static final Duration DEADLINE = Duration.ofSeconds(60);

    /** Far above the deadline: partitions that move within it have not waited for the end of a session. */
    private static final Duration SESSION = Duration.ofMinutes(4);

    private static final String PYTHON = "/usr/bin/python3";
    private static final int PARTITIONS = 4;

    @TempDir
    static Path directory;

    private static SecuredForkedBroker broker;

    private final Deque<AutoCloseable> opened = new ArrayDeque<>();

    @BeforeAll
    static void start() throws Exception {
        broker = new SecuredForkedBroker(directory);
    }

    @AfterAll
    static void stop() {
        broker.close();
    }

    @AfterEach
    void closeClients() throws Exception {
        for (AutoCloseable each : opened) {
            each.close();
        }
    }

    @Test
    void aCertificateReplacesAStoredLogin(@TempDir Path home) throws Exception {
        CliTool cli = CliTool.in(home, "");
        Path password = Files.writeString(home.resolve("password"), "correct horse battery");
        Login certified = broker.user("certified", Access.Method.CERTIFICATE);
        broker.run(broker.command(broker.administrator(), "user", "create", "stored", "--password-file=" + password));
        String[] whoami = {"whoami", "--bootstrap", broker.bootstrap(), "--ca", broker.authorities()};
        cli.run("login", "--user=stored", "--password-file=" + password, whoami[1], whoami[2], whoami[3], whoami[4]);
        assertThat(cli.run(whoami).lines()).containsExactly("stored");

        assertThat(cli.run(broker.command(certified, "whoami").toArray(String[]::new))
                        .lines())
                .containsExactly("certified");
        CliTool.Run both = cli.run(
                broker.command(certified, "whoami", "--token-file=" + password).toArray(String[]::new));
        assertThat(both.exitCode()).isEqualTo(2);
        assertThat(both.err()).contains("--cert and --token-file cannot be used together");

        cli.run(broker.command(certified, "context", "set", "billing").toArray(String[]::new));
        assertThat(cli.run("whoami", "--context=billing", "--ca", broker.authorities())
                        .lines())
                .containsExactly("certified");

        cli.run(broker.command(certified, "logout").toArray(String[]::new));
        assertThat(cli.run(whoami).lines()).containsExactly("stored");
    }

    @Test
    void renewedTokensMoveNoPartition() throws Exception {
        require(PYTHON, "-c", "import pika, confluent_kafka");
        String topic = createTopic("renewed");
        Login login = reader("renewing", Access.Method.PASSWORD);
        broker.issueToken(login.user(), LIFETIME);
        Set<String> read = ConcurrentHashMap.newKeySet();
        Program pika = pika(login, "consume", topic);
        Program kafka = python(
                "kafka/confluent_token.py",
                List.of(
                        broker.kafkaServers(),
                        broker.authorities(),
                        login.path().toString(),
                        topic,
                        "renewed-kafka"));
        join(login, topic, "renewed", read);
        join(login, topic, "renewed", read);
        renewUntil(
                login,
                DEADLINE,
                () -> owners("renewed") == 2
                        && kafka.output().matches("(?s).*\nfirst\n.*connects: .*")
                        && pika.output().contains("consumes"));
        List<String> before = ownership("renewed");
        int settled = kafka.lines("connects:").size();

        long end = System.nanoTime() + RENEWING.toNanos();
        renewUntil(login, RENEWING.plus(DEADLINE), () -> System.nanoTime() - end > 0);
        publish(topic, "last");
        assertThat(answer(pika(broker.administrator(), "publish", topic))).isEqualTo("allowed");
        renewUntil(
                login,
                DEADLINE,
                () -> read.contains("last")
                        && !kafka.lines("last").isEmpty()
                        && !pika.lines("a message").isEmpty());

        assertThat(ownership("renewed")).hasSize(PARTITIONS).isEqualTo(before);
        assertThat(kafka.lines("assigned:")).hasSize(1);
        assertThat(pika.isAlive()).as(pika.output()).isTrue(); // it never connects again
        List<String> connects = kafka.lines("connects:");
        String library = kafka.lines("librdkafka").get(0);
        if (library.contains("renews its login")) {
            assertThat(connects.subList(settled - 1, connects.size()))
                    .as(kafka.output())
                    .containsOnly(connects.get(settled - 1));
        }
        System.out.printf(
                "renewed: tokens of %d s for %d s, and no partition changed its owner%n",
                LIFETIME.toSeconds(), RENEWING.toSeconds());
        System.out.printf(
                "renewed: %s on one connection, with %d tokens%n",
                pika.lines("pika").get(0), pika.lines("renewed").size());
        System.out.printf(
                "renewed: %s; before, %s; after, %s%n",
                library, connects.get(settled - 1), connects.get(connects.size() - 1));
    }

    /** Gives the user a new token ten times in a lifetime, until the condition holds. */
    private static void renewUntil(Login login, Duration deadline, Callable<Boolean> condition) {
        await().atMost(deadline)
                .pollInSameThread()
                .pollDelay(Duration.ZERO)
                .pollInterval(LIFETIME.dividedBy(10))
                .until(() -> {
                    broker.issueToken(login.user(), LIFETIME);
                    return condition.call();
                });
    }

    @Test
    void kcatAndPikaLogInWithAPassword(@TempDir Path home) throws Exception {
        require(PYTHON, "-c", "import pika");
        require("kcat", "-V");
        String topic = createTopic("with-password");
        Path right = Files.writeString(home.resolve("right"), "correct horse battery");
        Path wrong = Files.writeString(home.resolve("wrong"), "a wrong password");
        broker.run(broker.command(broker.administrator(), "user", "create", "bob", "--password-file=" + right));
        broker.run(broker.command(broker.administrator(), "allow", "bob", "read", "topic", topic));

        assertThat(answer(kcat(scram("bob", right), "-m", "30", "-L", "-t", topic)))
                .contains("with 4 partitions");
        assertThat(pikaLogin("bob", right)).isEqualTo("accepted");

        assertThat(pikaLogin("bob", wrong)).isEqualTo("refused: ProbableAuthenticationError");
        kcat(scram("bob", wrong), "-m", "30", "-L").awaitOutput("invalid user name, password or token");
    }

    private static List<String> scram(String user, Path password) throws IOException {
        return List.of(
                "security.protocol=SASL_SSL",
                "sasl.mechanism=SCRAM-SHA-512",
                "sasl.username=" + user,
                "sasl.password=" + Files.readString(password));
    }

    private String pikaLogin(String user, Path password) throws IOException {
        return answer(
                python("amqp/login.py", List.of(broker.amqpPort(), broker.authorities(), user, password.toString())));
    }

    @Test
    void aRevokedTokenEndsAllClients() throws Exception {
        Login login = reader("with-token", Access.Method.PASSWORD);
        String id = broker.admin().access().tokens(login.user()).get(0).id();
        revocationEndsAllClients(login, "token", "revoke", id);
    }

    @Test
    void aRevokedCertificateEndsAllClients() throws Exception {
        Login login = reader("with-certificate", Access.Method.CERTIFICATE);
        revocationEndsAllClients(login, "cert", "revoke", "--user", login.user());
    }

    private void revocationEndsAllClients(Login login, String... revocation) throws Exception {
        require(PYTHON, "-c", "import pika");
        require("kcat", "-V");
        String topic = createTopic(login.user());
        String queue = topic + "-jobs";
        String kafkaGroup = topic + "-kafka";
        broker.admin().queues().create(queue, topic, true, QueueSettings.DEFAULT);
        Program consume = cli(login, "consume", topic, "--from", "start", "--follow");
        Program work = cli(login, "work", queue, "--exec", "cat");
        Program pika = pika(login, "consume", topic);
        Program kcat = kcat(login, "-G", kafkaGroup, topic);
        kcat(broker.administrator(), "-G", kafkaGroup, topic);
        Subscription member = join(login, topic, topic, ConcurrentHashMap.newKeySet());
        join(broker.administrator(), topic, topic, ConcurrentHashMap.newKeySet());
        consume.awaitOutput("first");
        work.awaitOutput("first");
        pika.awaitOutput("consumes");
        await().atMost(DEADLINE)
                .untilAsserted(() ->
                        assertThat(List.of(owners(topic), owners(kafkaGroup))).containsOnly(2));

        Map<String, Callable<Boolean>> ends = new LinkedHashMap<>();
        ends.put("consume", () -> consume.output().contains("Authentication failed"));
        ends.put("work", () -> work.output().contains("Authentication failed"));
        ends.put("a group member", () -> isRefused(member));
        ends.put("its partitions", () -> owners(topic) == 1);
        ends.put("kcat", () -> kcat.output().contains("Disconnected"));
        ends.put("kcat's partitions", () -> owners(kafkaGroup) == 1);
        ends.put("pika", () -> pika.output().contains("the credentials of this connection are no longer valid"));
        assertThat(kcat.output()).doesNotContain("Disconnected");
        broker.run(broker.command(broker.administrator(), revocation));
        awaitAll(ends)
                .forEach((what, millis) ->
                        System.out.printf("revoked: %s revoke, %s: %d ms%n", revocation[0], what, millis));
        for (Program each : List.of(consume, work, pika, kcat)) {
            assertThat(each.awaitEnd()).as(each.output()).isNotZero();
        }

        Program newKcat = kcat(login, "-m", "2", "-L", "-t", topic);
        pika(login, "consume", topic).awaitOutput("ProbableAuthenticationError");
        assertThat(newKcat.awaitEnd()).as(newKcat.output()).isNotZero();
    }

    /** Waits for all conditions, and returns after how many milliseconds each one held. */
    private static Map<String, Long> awaitAll(Map<String, Callable<Boolean>> conditions) {
        long begin = System.nanoTime();
        Map<String, Long> millis = new LinkedHashMap<>();
        await().atMost(DEADLINE)
                .pollInSameThread()
                .pollInterval(Duration.ofMillis(20))
                .untilAsserted(() -> {
                    for (Map.Entry<String, Callable<Boolean>> each : conditions.entrySet()) {
                        if (!millis.containsKey(each.getKey())
                                && each.getValue().call()) {
                            millis.put(each.getKey(), TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begin));
                        }
                    }
                    assertThat(millis).containsOnlyKeys(conditions.keySet());
                });
        return millis;
    }

    private static boolean isRefused(Subscription member) throws InterruptedException {
        try {
            var _ = member.await(Duration.ZERO);
            return false;
        } catch (MillraceException e) {
            return e.code() == ErrorCode.UNAUTHENTICATED;
        }
    }

    @Test
    void oneRuleGivesAllClientsTheSameAnswer() throws Exception {
        require(PYTHON, "-c", "import pika");
        require("kcat", "-V");
        String protos = "cd ../proto/src/main/protobuf && protoc -I. --python_out=\"$0\" --grpc_python_out=\"$0\""
                + " --plugin=protoc-gen-grpc_python=/usr/bin/grpc_python_plugin millrace/v1/*.proto";
        require("sh", "-c", protos, directory.toString());
        String covered = createTopic("ledger-eu");
        String other = createTopic("payroll");
        Login login = broker.user("clerk", Access.Method.PASSWORD);
        Access access = broker.admin().access();
        Access.Rule rule =
                new Access.Rule(false, "user:clerk", "", Access.Kind.TOPIC, "ledger-", true, Access.Operation.WRITE);
        AclBinding acl = new AclBinding(
                new ResourcePattern(ResourceType.TOPIC, "ledger-", PatternType.PREFIXED),
                new AccessControlEntry("User:clerk", "*", AclOperation.WRITE, AclPermissionType.ALLOW));
        Admin kafka = open(Admin.create(kafkaSettings(broker.administrator())));

        assertAnswers("without a rule", login, covered, "refused");
        kafka.createAcls(List.of(acl)).all().get();
        assertThat(access.rules()).contains(rule);
        assertThat(kafka.describeAcls(acl.toFilter()).values().get()).containsExactly(acl);
        assertAnswers("with Kafka's ACL for ledger-*", login, covered, "allowed");
        assertAnswers("with Kafka's ACL for ledger-*", login, other, "refused");
        access.removeRules(List.of(rule));
        assertThat(kafka.describeAcls(acl.toFilter()).values().get()).isEmpty();
        assertAnswers("after our client has removed it", login, covered, "refused");
    }

    private void assertAnswers(String when, Login login, String topic, String expected) throws Exception {
        Path record = Files.writeString(directory.resolve("record.txt"), "a record");
        Program kcat = kcat(login, "-P", "-t", topic, record.toString());
        Program pika = pika(login, "publish", topic);
        Program grpc = python(
                "python/secured.py",
                List.of(broker.bootstrap(), broker.authorities(), login.path().toString(), topic));
        Map<String, String> answers = new LinkedHashMap<>();
        answers.put("our client", answerOfProducer(login, topic));
        answers.put("Kafka's client", answerOfKafkaProducer(login, topic));
        answers.put(
                "kcat",
                kcat.awaitEnd() == 0
                        ? "allowed"
                        : kcat.output().contains("Topic authorization failed") ? "refused" : kcat.output());
        answers.put("pika", answer(pika));
        answers.put("grpcio", answer(grpc));
        System.out.printf("one rule: write to %s %s: %s%n", topic, when, answers);
        assertThat(answers.values()).as("%s", answers).containsOnly(expected);
    }

    private static String answerOfProducer(Login login, String topic) {
        try (MillraceClient client = broker.connect(login);
                Producer producer = client.newProducer()) {
            var _ = producer.send(ProducerRecord.of(topic, new byte[1])).join();
            return "allowed";
        } catch (MillraceException | CompletionException e) {
            Throwable failure = e instanceof CompletionException ? e.getCause() : e;
            return failure instanceof MillraceException refusal && refusal.code() == ErrorCode.NOT_AUTHORIZED
                    ? "refused"
                    : e.toString();
        }
    }

    private static String answerOfKafkaProducer(Login login, String topic) throws Exception {
        try (var producer = new KafkaProducer<>(kafkaSettings(login), new StringSerializer(), new StringSerializer())) {
            var _ = producer.send(new org.apache.kafka.clients.producer.ProducerRecord<>(topic, "a record"))
                    .get();
            return "allowed";
        } catch (ExecutionException e) {
            return e.getCause() instanceof AuthorizationException ? "refused" : e.toString();
        }
    }

    // ---- what the administrator does and sees

    /** Creates a topic with the record "first" in each partition, and an exchange and a queue of the same name. */
    private String createTopic(String name) throws IOException {
        var _ = broker.admin().admin().createTopic(NewTopic.of(name, PARTITIONS));
        publish(name, "first");
        assertThat(answer(pika(broker.administrator(), "declare", name))).isEmpty();
        return name;
    }

    private static void publish(String topic, String value) {
        try (Producer producer = broker.admin().newProducer()) {
            for (int partition = 0; partition < PARTITIONS; partition++) {
                var _ = producer.send(
                                ProducerRecord.of(topic, value.getBytes(UTF_8)).toPartition(partition))
                        .join();
            }
        }
    }

    /** Creates a user that may read all topics, groups and queues. */
    private static Login reader(String user, Access.Method method) throws IOException {
        Login login = broker.user(user, method);
        for (String kind : List.of("topic", "group", "queue")) {
            broker.run(broker.command(broker.administrator(), "allow", user, "read", kind, "*"));
        }
        return login;
    }

    /** Returns how many members own the partitions of a group; 0: the group is unknown, or is being rebalanced. */
    private static int owners(String group) {
        try {
            List<GroupDescription.Member> members =
                    broker.admin().groups().describe(group).members();
            int[] shares = members.stream()
                    .mapToInt(GroupDescription.Member::partitions)
                    .filter(share -> share > 0)
                    .toArray();
            return shares.length == members.size() && Arrays.stream(shares).sum() == PARTITIONS ? shares.length : 0;
        } catch (MillraceException e) {
            assertThat(e.code()).isEqualTo(ErrorCode.UNKNOWN_GROUP);
            return 0;
        }
    }

    /** Returns the owner of each partition with its epoch, which rises with each change. */
    private static List<String> ownership(String group) {
        return broker.admin().groups().describe(group).partitions().stream()
                .map(each -> each.topicPartition() + " " + each.owner() + " " + each.ownerEpoch())
                .toList();
    }

    // ---- clients, which end with the test

    private <C extends AutoCloseable> C open(C client) {
        opened.push(client);
        return client;
    }

    private Subscription join(Login login, String topic, String group, Set<String> read) {
        return open(open(broker.connect(login))
                .subscribe(topic)
                .group(group)
                .sessionTimeout(SESSION)
                .handle(record -> read.add(new String(record.value(), UTF_8))));
    }

    private Program cli(Login login, String... arguments) throws IOException {
        return open(Program.start(directory, Main.class, broker.command(login, arguments)));
    }

    private Program kcat(Login login, String... arguments) throws IOException {
        List<String> credentials = login.isCertificate()
                ? List.of(
                        "security.protocol=SSL",
                        "ssl.certificate.location=" + login.certificate(),
                        "ssl.key.location=" + login.key())
                : List.of(
                        "security.protocol=SASL_SSL",
                        "sasl.mechanism=PLAIN",
                        "sasl.username=" + login.user(),
                        "sasl.password=" + login.token());
        return kcat(credentials, arguments);
    }

    private Program kcat(List<String> credentials, String... arguments) throws IOException {
        List<String> settings = new ArrayList<>(List.of(
                "bootstrap.servers=" + broker.kafkaServers(),
                "ssl.ca.location=" + broker.authorities(),
                "session.timeout.ms=" + SESSION.toMillis(),
                "heartbeat.interval.ms=100"));
        settings.addAll(credentials);
        Path file = Files.write(Files.createTempFile(directory, "kcat", ".conf"), settings);
        List<String> command = new ArrayList<>(List.of("kcat", "-F", file.toString()));
        command.addAll(List.of(arguments));
        return open(Program.start(directory, Map.of(), command));
    }

    private static Map<String, Object> kafkaSettings(Login login) throws IOException {
        return Map.of(
                "bootstrap.servers",
                broker.kafkaServers(),
                "security.protocol",
                "SASL_SSL",
                "ssl.truststore.type",
                "PEM",
                "ssl.truststore.location",
                broker.authorities(),
                "sasl.mechanism",
                "PLAIN",
                "sasl.jaas.config",
                "org.apache.kafka.common.security.plain.PlainLoginModule required username=\"%s\" password=\"%s\";"
                        .formatted(login.user(), login.token()));
    }

    private Program pika(Login login, String action, String name) throws IOException {
        List<String> arguments = new ArrayList<>(List.of(action, name, broker.amqpPort(), broker.authorities()));
        arguments.addAll(
                login.isCertificate()
                        ? List.of(login.certificate(), login.key(), "external")
                        : List.of(login.user(), login.path().toString()));
        return python("amqp/secured.py", arguments);
    }

    private Program python(String script, List<String> arguments) throws IOException {
        List<String> command = new ArrayList<>(List.of(PYTHON, "-uB", "clients/" + script));
        command.addAll(arguments);
        return open(Program.start(directory, Map.of("PYTHONPATH", directory.toString()), command));
    }

    /** Returns the output of a program that must succeed. */
    private static String answer(Program program) {
        assertThat(program.awaitEnd()).as(program.output()).isZero();
        return program.output().strip();
    }

    /** Skips the test if a command fails, except in CI, which installs all clients. */
    private void require(String... command) throws IOException {
        List<String> shell = new ArrayList<>(List.of("env"));
        shell.addAll(List.of(command));
        Program program = open(Program.start(directory, Map.of(), shell));
        Prerequisites.require(program.awaitEnd() == 0, shell + " failed: " + program.output());
    }
}
