package io.millrace.it.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.millrace.broker.fixture.SecuredBroker;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.MillraceException;
import io.millrace.error.ErrorCode;
import io.millrace.it.cluster.CliTool;
import io.millrace.it.thirdparty.PikaPrograms;
import io.millrace.management.BindingDefinition;
import io.millrace.management.DefinitionsScope;
import io.millrace.management.ExchangeDefinition;
import io.millrace.management.ExchangeMessage;
import io.millrace.management.MessageRequest;
import io.millrace.management.QueueDefinition;
import io.millrace.testing.FullStage;
import io.millrace.testing.Prerequisites;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Exchanges, AMQP queues, definitions and connections, from the CLI through the Java client to a broker. */
@FullStage
@Timeout(120)
final class ManagementCommandsIT {
    @TempDir
    static Path directory;

    private static TestBroker broker;
    private static MillraceClient client;
    private static CliTool cli;

    @BeforeAll
    static void start() {
        broker = TestBroker.start(directory.resolve("data"), "amqp.port=0");
        String bootstrap = "127.0.0.1:" + broker.broker.grpcPort();
        client = Millrace.connect(bootstrap);
        cli = CliTool.in(directory, bootstrap);
    }

    @AfterAll
    static void stop() {
        client.close();
        broker.close();
    }

    /** Runs a command in which single quotes stand for double quotes, and returns both of its outputs. */
    private static String run(int exitCode, String command, Path... files) {
        Stream<String> words = Arrays.stream(command.replace('\'', '"').split(" ", -1));
        CliTool.Run run = cli.run(
                Stream.concat(words, Arrays.stream(files).map(Path::toString)).toArray(String[]::new));
        assertThat(run.exitCode()).as("%s: %s", command, run).isEqualTo(exitCode);
        return (run.out() + run.err()).replace('"', '\'');
    }

    @Test
    void managesExchangesAndBindings() {
        assertThat(run(0, "exchange declare regions --type headers")).startsWith("created");
        assertThat(run(0, "exchange declare regions --type headers")).contains("already exists");
        assertThat(run(5, "exchange declare regions --type topic")).contains("type");
        assertThat(run(0, "exchange list")).containsPattern("regions +headers +yes +no +no");
        String binding = "regions --queue europe --arguments {'zip':'01234','tier':1}";
        run(6, "exchange bind " + binding);
        run(0, "queue declare europe");
        run(0, "exchange bind " + binding);
        assertThat(run(0, "exchange bindings regions")).contains("europe", "'zip':'01234'", "'tier':1");
        assertThat(run(0, "exchange bindings amq.fanout")).doesNotContain("europe");

        run(0, "exchange publish regions --body a --properties {'headers':{'zip':'01234','tier':1}}");
        assertThat(run(5, "exchange publish regions --body b")).contains("matches no queue");
        assertThat(run(0, "exchange unroutable")).containsPattern("regions +1 ");
        assertThat(run(5, "exchange route regions --properties {'headers':{'tier':'1'}}"))
                .contains("routed to no queue", "the header 'tier' is '1', not 1");
        assertThat(run(0, "exchange route regions --properties {'headers':{'zip':'01234','tier':1}}"))
                .contains("routed to europe");
        assertThat(run(0, "exchange bindings --queue europe"))
                .contains("regions")
                .hasLineCount(2);
        assertThat(run(0, "queue stats europe")).containsPattern("europe +1 +1 +0 +0 ");

        run(5, "exchange delete regions --if-unused");
        run(0, "exchange unbind " + binding);
        run(6, "exchange unbind " + binding);
        run(0, "exchange delete regions --if-unused");
        assertThat(run(6, "exchange bindings regions")).contains("millrace exchange list");
    }

    @Test
    void showsThePropertiesAndTheDeathsOfAMessage() {
        run(0, "queue declare failed");
        run(0, "queue declare jobs --arguments {'x-dead-letter-exchange':'','x-dead-letter-routing-key':'failed'}");
        String headers = "{'list':[9007199254740993,1.5,true,null,{'empty':[]}]}";
        String properties = "{'message_id':'007','headers':" + headers + "}";
        assertThat(cli.runWith(
                                "größe",
                                "exchange",
                                "publish",
                                "",
                                "--key",
                                "jobs",
                                "--properties",
                                properties.replace('\'', '"'))
                        .err())
                .isEmpty();

        assertThat(run(0, "queue get jobs")).contains(headers, "größe").containsPattern("jobs +no +7 ");
        assertThat(run(0, "queue get jobs --settle reject --truncate 2 -o json"))
                .contains("'body' : 'gr'", "'bodyBytes' : 7", "'isRedelivered' : true");
        await().atMost(Duration.ofMinutes(1))
                .untilAsserted(() -> assertThat(run(0, "consume --queue failed --format json"))
                        .contains("'message_id':'007'", "'x-death':[{", "'reason':'rejected'"));
        assertThat(run(0, "queue get failed --settle ack")).contains("'reason':'rejected'");
        assertThat(run(0, "queue get failed")).doesNotContain("größe");
    }

    @Test
    void showsABrokerAndItsRefusals() {
        assertThat(run(0, "cluster broker 1"))
                .containsPattern("amqp +127.0.0.1:" + broker.port("amqp"))
                .containsPattern("kafka +disabled +kafka.port")
                .containsPattern("amqp.port +command line +0");
        assertThat(run(5, "cluster broker 9")).contains("no broker 9");
        run(6, "topic list --namespace absent");
        assertThat(run(0, "client refusals")).containsPattern("gRPC +127.0.0.1 .*namespace");
    }

    @Test
    void keepsBinaryValuesAndTimestamps() {
        run(0, "queue declare scans");
        byte[] bytes = {-1, 0};
        Map<String, @Nullable Object> properties = new TreeMap<>();
        properties.put("headers", Map.of("digest", bytes, "taken", Instant.ofEpochSecond(60)));
        client.exchanges().publish(new ExchangeMessage("", "scans", properties, bytes));
        assertThat(run(0, "queue get scans -o json"))
                .contains("'digest' : '/wA='", "'taken' : '1970-01-01T00:01:00Z'", "'bodyBase64' : '/wA='");
    }

    @Test
    void purgesAndDeletesAQueue() {
        run(0, "queue declare scratch");
        run(0, "exchange bind amq.topic --queue scratch --key #");
        run(0, "exchange publish amq.topic --body a");
        assertThatThrownBy(() -> client.amqpQueues().delete("scratch", false, true))
                .hasMessageContaining("empty");
        assertThat(client.amqpQueues().purge("scratch")).isOne();
        run(0, "exchange publish amq.topic --body b");
        assertThat(client.amqpQueues().delete("scratch", true, false)).isOne();
        run(6, "queue stats scratch");
        assertThat(client.exchanges().bindings("amq.topic")).isEmpty();
    }

    @Test
    void importsAFileOfRabbitmqAndCopiesANamespace() throws IOException {
        assertThat(run(0, "definitions import --dry-run", PikaPrograms.FOLDER.resolve("definitions.json")))
                .contains("would import", "3 exchanges, 4 queues and 5 bindings", "ha-mode");
        assertThat(run(0, "namespace list")).doesNotContain("shop");
        assertThat(run(0, "definitions import", PikaPrograms.FOLDER.resolve("definitions.json")))
                .contains("3 exchanges, 4 queues and 5 bindings", "ha-mode")
                .containsPattern("skipped +user .*guest");
        assertThat(run(0, "definitions export --namespace shop")).contains("'max-length'");

        String exported = run(0, "definitions export --namespace shop");
        assertThat(exported).contains("invoices").doesNotContain("Aufträge");
        run(0, "namespace create staging");
        run(0, "definitions import --namespace staging", file(exported, "UTF-8"));
        assertThat(run(0, "definitions export --namespace staging")).isEqualTo(exported);
        assertThat(run(0, "definitions export --namespace shop --all-namespaces"))
                .contains("Aufträge");
    }

    @ParameterizedTest
    @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE"})
    void importsEveryUnicodeEncoding(String encoding) throws IOException {
        String name = "größe-" + encoding;
        String json = "{'exchanges':\r\n[{'name':'" + name + "','type':'fanout'}]}";
        run(0, "definitions import", file("\uFEFF" + json, encoding));
        assertThat(client.exchanges().describe(name).type()).isEqualTo("fanout");
    }

    @Test
    void namesWhatIsWrongWithAFile() throws IOException {
        assertThat(run(5, "definitions import", file("{'queues':[{'name':'größe'}]}", "ISO-8859-1")))
                .contains("is not valid UTF-8 (line 1). Save it as UTF-8.");
        assertThat(run(5, "definitions import", file("{'queues':[", "UTF-8"))).contains("JSON");
        assertThat(run(5, "definitions import", file("", "UTF-8"))).contains("JSON");
        run(6, "definitions import", directory.resolve("absent.json"));
        Path mixed = file("{'exchanges':[{'name':'twice','type':'topic'},{'name':'twice','type':'direct'}]}", "UTF-8");
        assertThat(run(5, "definitions import", mixed))
                .contains("1 exchange,")
                .containsPattern("failed +exchange .*twice");
    }

    private static Path file(String json, String encoding) throws IOException {
        return Files.writeString(directory.resolve("import.json"), json.replace('\'', '"'), Charset.forName(encoding));
    }

    @Test
    void listsAndClosesAConnection() throws Exception {
        Prerequisites.require(
                new ProcessBuilder(PikaPrograms.INTERPRETER, "-c", "import pika")
                                .start()
                                .waitFor()
                        == 0,
                "pika is not installed");
        try (PikaPrograms programs = new PikaPrograms(directory)) {
            programs.work(PikaPrograms.Address.local(broker.port("amqp")));
            await().atMost(Duration.ofMinutes(1))
                    .untilAsserted(() ->
                            assertThat(run(0, "client list --queue confirmed")).contains("Pika"));
            String id = client.clientConnections().list().connections().stream()
                    .filter(one -> one.library().contains("Pika"))
                    .findAny()
                    .orElseThrow()
                    .id();
            assertThat(run(0, "client list --queue other")).doesNotContain("Pika");
            assertThat(run(0, "client describe " + id)).containsPattern("confirmed +1 +0 +yes +no");

            assertThat(run(0, "client list --protocol grpc"))
                    .contains("grpc-java")
                    .doesNotContain("Pika");
            run(0, "client close " + id);
            await().atMost(Duration.ofMinutes(1)).untilAsserted(() -> run(6, "client describe " + id));
        }
    }

    @Test
    void aUserWithoutRightsSeesAndChangesNothing(@TempDir Path data) throws IOException {
        ExchangeDefinition exchange = new ExchangeDefinition("secret", "fanout", true, false, false, new TreeMap<>());
        QueueDefinition queue = new QueueDefinition("secret", true, false, new TreeMap<>());
        BindingDefinition binding = new BindingDefinition("secret", "secret", true, "", new TreeMap<>());
        // This broker has no AMQP port, which the operations do not need.
        try (SecuredBroker secured = new SecuredBroker(data);
                MillraceClient eve = secured.connect("", secured.user("eve"))) {
            secured.admin().exchanges().declare(exchange);
            secured.admin().amqpQueues().declare(queue);
            secured.admin().exchanges().bind(binding);
            String definitions = secured.admin().definitions().exportJson(DefinitionsScope.CLUSTER);

            List<Runnable> calls = List.of(
                    () -> eve.exchanges().describe("secret"),
                    () -> eve.exchanges().describe("absent"),
                    () -> eve.exchanges().testRoute("secret", "", new TreeMap<>()),
                    () -> eve.exchanges().testRoute("", "secret", new TreeMap<>()),
                    () -> eve.exchanges().declare(exchange),
                    () -> eve.exchanges().delete("secret", false),
                    () -> eve.exchanges().bind(binding),
                    () -> eve.exchanges().unbind(binding),
                    () -> eve.exchanges().publish(new ExchangeMessage("secret", "", new TreeMap<>(), new byte[0])),
                    () -> eve.exchanges().publish(new ExchangeMessage("", "secret", new TreeMap<>(), new byte[0])),
                    () -> eve.amqpQueues().describe("secret"),
                    () -> eve.amqpQueues().describe("absent"),
                    () -> eve.amqpQueues().declare(queue),
                    () -> eve.amqpQueues().purge("secret"),
                    () -> eve.amqpQueues().delete("secret", false, false),
                    () -> eve.amqpQueues().get(new MessageRequest("secret", 1, MessageRequest.Settlement.ACK, 1)));
            assertThat(calls)
                    .allSatisfy(call -> assertThatThrownBy(call::run)
                            .isInstanceOfSatisfying(
                                    MillraceException.class,
                                    e -> assertThat(e.code()).isEqualTo(ErrorCode.NOT_AUTHORIZED)));
            assertThat(eve.exchanges().list()).doesNotContain(exchange);
            assertThat(eve.exchanges().bindings()).isEmpty();
            assertThat(eve.amqpQueues().list()).isEmpty();
            assertThat(eve.definitions().exportJson(DefinitionsScope.CLUSTER)).doesNotContain("secret");
            assertThat(eve.definitions()
                            .importJson(definitions.replace("secret", "other"), DefinitionsScope.CLUSTER)
                            .hasFailures())
                    .isTrue();
            assertThat(secured.admin().definitions().exportJson(DefinitionsScope.CLUSTER))
                    .isEqualTo(definitions);
        }
    }
}
