package io.millrace.amqp;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.broker.config.ConfigException;
import io.millrace.broker.fixture.SecuredBroker;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.broker.fixture.TestCluster;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.management.DefinitionsScope;
import io.millrace.management.ImportReport;
import io.millrace.testing.FullStage;
import io.millrace.v1.AccessOperation;
import io.millrace.v1.AccessResourceKind;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The setting {@code definitions.file}. */
@FullStage
class DeclaredResourcesTest {
    private static final String FILE = """
            {'vhosts':[{'name':'prod/eu','default_queue_type':'quorum'}],
             'topics':[{'name':'orders','partitions':2,'config':{'retention.millis':6.048e+08}},{'name':'log','vhost':'prod/eu'}],
             'exchanges':[{'name':'größe','type':'fanout'}],
             'queues':[{'name':'work'},{'name':'typed','vhost':'prod/eu'}],
             'bindings':[{'source':'größe','destination':'work','destination_type':'queue'}],
             'policies':[{'name':'cap','pattern':'^work','definition':{'max-length':1}}]}
            """;

    @TempDir
    Path directory;

    private String setting(String json, Charset charset) throws IOException {
        return "definitions.file="
                + Files.writeString(directory.resolve("definitions.json"), json.replace('\'', '"'), charset);
    }

    private TestBroker start(String json, Charset charset) throws IOException {
        return TestBroker.start(directory.resolve("data"), setting(json, charset), ManagementClient.PORT);
    }

    private static MillraceClient connect(TestBroker broker) {
        return Millrace.connect("127.0.0.1:" + broker.port("grpc"));
    }

    private static void assertDeclared(MillraceClient client) {
        ImportReport report = client.definitions().previewJson(FILE.replace('\'', '"'), DefinitionsScope.CLUSTER);
        assertThat(report).isEqualTo(new ImportReport(1, 1, 2, 1, 0, List.of(), 2, 1, 0, List.of()));
    }

    @Test
    void aRestartAddsWhatIsMissingAndKeepsChangesAndMessages() throws Exception {
        try (TestBroker broker = start("\uFEFF" + FILE.replace("\n", "\r\n"), StandardCharsets.UTF_16LE);
                MillraceClient client = connect(broker)) {
            ManagementClient api = new ManagementClient(broker);
            assertDeclared(client);
            assertThat(api.get("queues/prod%2Feu/typed?columns=type")).contains("quorum");
            api.expect(
                    200,
                    "POST definitions",
                    FILE.replace("'max-length':1", "'max-length':9")
                            .replace("quorum", "classic")
                            .replace("typed", "other"));
            api.publish(200, "work", "a", "{}");
            api.publish(200, "work", "b", "{}");
            api.expect(
                    200,
                    "POST exchanges/prod%2Feu/amq.default/publish",
                    "{'routing_key':'typed','payload':'c','payload_encoding':'string'}");
        }
        String edited = FILE.replace("6.048e+08", "1000")
                .replace("'log'", "'added'")
                .replace("fanout", "topic")
                .replace(
                        "'policies':[",
                        "'policies':[{'name':'new','pattern':'','priority':1,'definition':{'max-length':0}},"
                                + "{'name':'idle','vhost':'prod/eu','pattern':'','definition':{'expires':1}},");
        try (TestBroker broker = start("\uFEFF" + edited, StandardCharsets.UTF_8);
                MillraceClient client = connect(broker)) {
            ManagementClient api = new ManagementClient(broker);
            assertThat(broker.readiness()).startsWith("200");
            assertThat(api.get("definitions"))
                    .contains("'max-length':9", "fanout")
                    .doesNotContain("'new'", "'idle'", "'default_queue_type':'quorum'");
            assertThat(api.get("queues/%2F/work?columns=messages")).isEqualTo("{'messages':2}");
            assertThat(client.admin().describeTopic("orders").config()).containsEntry("retention.millis", "604800000");
            assertThat(broker.broker.core().metadata().image().topics().all())
                    .extracting(Topic::name)
                    .contains("log", "added");
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            ``                                                                | 1 | empty
            {~'topics':[~{'name':'a'},]}                                      | 3 | Unexpected character
            {~'topics':[                                                      | 2 | end of input
            {'topics':[],~'topics':[]}                                        | 2 | Duplicate
            {~'topics':{}}                                                    | 2 | array of objects
            {'topics':[{'name':'a'},~{}]}                                     | 2 | 'name' must be
            {'topics':[{~'name':'a b'}]}                                      | 2 | topic name
            {'topics':[{'name':'a',~'partitions':0}]}                         | 2 | at least 1
            {'topics':[{'name':'a',~'partition':1}]}                          | 2 | no field 'partition'
            {'topics':[{'name':'a',~'config':{~'retention.millis':'x'}}]}     | 3 | retention.millis
            {'vhosts':[~{'name':'a b'}]}                                      | 2 | namespace name
            {'exchanges':[{'name':'a',~'type':'TOPIC'}]}                      | 2 | unknown exchange type
            {'queues':[{'name':'a',~'arguments':{'x-max-length':-1}}]}        | 2 | x-max-length
            {'queues':[~{'name':'größe'}]}                                    | 2 | not valid UTF-8
            {'policies':[~{'name':'a','pattern':'','definition':{'max':1}}]}  | 2 | not a policy key
            """)
    void aBadFileIsRefusedWithItsLineAndCause(String json, int line, String cause) {
        assertThatThrownBy(() -> start(json.replace("~", "\r\n"), StandardCharsets.ISO_8859_1)
                        .close())
                .isInstanceOf(ConfigException.class)
                .hasMessageContainingAll("definitions.json", "line " + line, cause);
        assertThat(directory.resolve("data")).doesNotExist();
    }

    @Test
    void aMissingFileIsRefused() {
        assertThatThrownBy(() -> TestBroker.start(directory, "definitions.file=" + directory.resolve("absent"))
                        .close())
                .hasMessageContaining("does not exist");
    }

    @Test
    void aSecuredBrokerNeedsNoUserButAnImportNeedsPermissions() throws IOException {
        try (SecuredBroker secured = SecuredBroker.startWithAmqp(directory, setting(FILE, StandardCharsets.UTF_8));
                MillraceClient eve = secured.connect("", secured.user("eve"))) {
            assertDeclared(secured.admin());
            assertThat(eve.definitions()
                            .importJson("not even parsed", DefinitionsScope.CLUSTER)
                            .hasFailures())
                    .isTrue();

            secured.allow("eve", AccessOperation.ACCESS_CREATE, AccessResourceKind.ACCESS_QUEUE, "own");
            String json =
                    "{'topics':[{'name':'own'}],'queues':[{'name':'own'}],'policies':[{'name':'wide','pattern':'','definition':{'max-length':7}}]}";
            assertThat(eve.definitions()
                            .importJson(json.replace('\'', '"'), DefinitionsScope.CLUSTER)
                            .skipped())
                    .map(item -> item.kind() + " " + item.isFailure())
                    .containsExactly("policy false", "topic true");
            assertThat(secured.admin().definitions().exportJson(DefinitionsScope.CLUSTER))
                    .contains("\"x-max-length\":7")
                    .doesNotContain("wide");
        }
    }

    @Test
    void allBrokersStartWithTheFileAtOnceAndOneRestarts() throws IOException {
        try (TestCluster cluster = TestCluster.of(directory, 3, setting(FILE, StandardCharsets.UTF_8))) {
            cluster.startAll();
            cluster.awaitReady();
            List<UUID> created = topicIds(cluster.broker(2));
            assertThat(created).hasSize(4);
            cluster.stop(2);
            cluster.start(2);
            cluster.awaitReady();

            assertThat(topicIds(cluster.broker(2))).hasSameElementsAs(created);
            try (MillraceClient client = connect(cluster.broker(2))) {
                assertDeclared(client);
                assertThat(client.admin().describeTopic("orders").replication()).isEqualTo(3);
            }
        }
    }

    private static List<UUID> topicIds(TestBroker broker) {
        return broker.broker.core().metadata().image().topics().all().stream()
                .map(Topic::id)
                .toList();
    }
}
