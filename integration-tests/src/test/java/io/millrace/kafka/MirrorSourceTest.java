package io.millrace.kafka;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import com.google.common.base.Throwables;
import io.millrace.broker.fixture.SecuredBroker;
import io.millrace.broker.metadata.topic.TopicConfigs;
import io.millrace.error.ErrorCode;
import io.millrace.error.FaultException;
import io.millrace.internal.v1.LinkQuery;
import io.millrace.kafka.source.KafkaConnector;
import io.millrace.mirror.source.MirrorSource;
import io.millrace.mirror.source.SourceFiles;
import io.millrace.mirror.source.SourcePartition;
import io.millrace.mirror.source.SourceReader;
import io.millrace.mirror.source.SourceReader.FetchQuery;
import io.millrace.mirror.source.SourceReader.Fetched;
import io.millrace.mirror.source.SourceReader.Reply;
import io.millrace.mirror.source.SourceReader.Target;
import io.millrace.mirror.source.SourceTopic;
import io.millrace.record.BatchValidator;
import io.millrace.replication.state.Retention;
import io.millrace.testing.FreePorts;
import io.millrace.testing.FullStage;
import io.millrace.time.Time;
import java.io.IOException;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A link's client against a broker with TLS and logins. */
@FullStage
class MirrorSourceTest {
    private static final String SECRET = "hunter2-secret";
    private static final SourcePartition ORDERS = new SourcePartition("orders", 0);
    private static SecuredBroker broker;

    @TempDir
    Path directory;

    private MirrorSource source;

    @BeforeAll
    static void start(@TempDir Path data) throws Exception {
        broker = SecuredBroker.startWithKafka(data);
        broker.user("link", true);
        broker.user("stranger", false);
        try (Admin admin = Admin.create(login("PLAIN"));
                var producer = new KafkaProducer<>(login("PLAIN"), new StringSerializer(), new StringSerializer())) {
            Map<String, String> settings = Map.of("retention.ms", "90000", "segment.ms", "5000");
            admin.createTopics(List.of(new NewTopic("orders", 1, (short) 1).configs(settings)))
                    .all()
                    .get();
            producer.send(new ProducerRecord<>("orders", "one")).get();
            admin.alterConsumerGroupOffsets(
                            "billing", Map.of(new TopicPartition("orders", 0), new OffsetAndMetadata(1, "note")))
                    .all()
                    .get();
        }
    }

    @AfterAll
    static void stop() {
        broker.close();
    }

    @BeforeEach
    void open() {
        source = files(directory).open("old", LinkQuery.getDefaultInstance());
    }

    @AfterEach
    void close() {
        source.close();
    }

    private static SourceFiles files(Path directory) {
        return new SourceFiles(
                directory, new KafkaConnector(), new TopicConfigs(1 << 20, Retention.FOREVER), Time.system());
    }

    private static Map<String, Object> login(String mechanism) {
        return broker.kafkaConfig(mechanism, "link", SecuredBroker.PASSWORD);
    }

    private void write(Map<String, Object> values, String... changes) throws IOException {
        Properties properties = new Properties();
        properties.putAll(values);
        for (int i = 0; i < changes.length; i += 2) {
            properties.put(changes[i], changes[i + 1]);
        }
        try (Writer out = Files.newBufferedWriter(directory.resolve("old.properties"))) {
            properties.store(out, null);
        }
    }

    private void assertFails(ErrorCode code, String cause) {
        FaultException failure = catchThrowableOfType(FaultException.class, source::cluster);
        assertThat(failure.fault().message()).contains(cause);
        assertThat(failure.fault().code()).isEqualTo(code);
        assertThat(Throwables.getStackTraceAsString(failure)).doesNotContain(SECRET, SecuredBroker.PASSWORD);
    }

    @Test
    void readsTopicsSettingsAndGroups() throws IOException {
        write(login("SCRAM-SHA-512"));

        int epoch = requireNonNull(source.cluster().topics().get("orders"))
                .leaders()
                .get(0)
                .epoch();
        assertThat(requireNonNull(
                                source.epochEnds(Map.of(ORDERS, epoch)).values().get(ORDERS))
                        .endOffset())
                .isEqualTo(1);
        var bounds = source.bounds(List.of(ORDERS, new SourcePartition("missing", 0)));
        assertThat(bounds.values()).isEqualTo(Map.of(ORDERS, new MirrorSource.Bounds(0, 1, 1)));
        assertThat(bounds.problems()).hasSize(1);
        var settings =
                requireNonNull(source.settings(List.of("orders")).values().get("orders"));
        assertThat(settings.copied())
                .containsEntry("retention.millis", "90000")
                .containsEntry("max.batch.bytes", "1048576")
                .doesNotContainKeys("backup", "local.retention.bytes");
        assertThat(settings.skipped()).containsOnlyKeys("segment.ms", "max.message.bytes");
        assertThat(settings.allowsLargerBatches()).isTrue();
        assertThat(source.groups()).containsOnlyKeys("billing");
        assertThat(source.offsets(List.of("billing"), true).values())
                .isEqualTo(Map.of("billing", Map.of(ORDERS, new MirrorSource.Committed(1, -1, "note"))));
        assertThat(source.assignedTopics(List.of("billing", "missing")).values())
                .isEqualTo(Map.of("billing", Set.of(), "missing", Set.of()));
    }

    @Test
    void fetchesBatchesByTopicId() throws IOException {
        write(login("PLAIN"));
        try (SourceReader reader = source.reader()) {
            SourceTopic topic = requireNonNull(
                    reader.await(reader.cluster(List.of("orders"))).topics().get("orders"));
            SourceTopic.Leader leader = topic.leaders().get(0);
            Target target = new Target(ORDERS, topic.id(), leader.epoch());

            var found = reader.await(
                    reader.fetch(leader.broker(), List.of(new FetchQuery(target, 0, 1)), 1, Duration.ZERO));
            var beyond = reader.await(
                    reader.fetch(leader.broker(), List.of(new FetchQuery(target, 5, 1)), 1, Duration.ZERO));

            Fetched fetched = ((Reply.Value<Fetched>) requireNonNull(found.get(ORDERS))).value();
            assertThat(BatchValidator.verify(fetched.batches(), 0).recordCount())
                    .isEqualTo(1);
            assertThat(fetched.connection()).isEqualTo(1);
            assertThat(beyond.get(ORDERS)).isInstanceOf(Reply.OutOfRange.class);
        }
    }

    @Test
    void aRefusedLoginIsNamedAndACorrectedFileIsReadAgain() throws IOException {
        write(broker.kafkaConfig("SCRAM-SHA-512", "link", SECRET));
        assertFails(ErrorCode.SOURCE_UNAVAILABLE, "refused the login");

        write(login("SCRAM-SHA-512"));
        assertThat(source.cluster().topics()).containsKey("orders");
    }

    @Test
    void aMissingRightIsNamed() throws IOException {
        write(broker.kafkaConfig("PLAIN", "stranger", SecuredBroker.PASSWORD));

        assertThat(source.bounds(List.of(ORDERS)).problems().get(ORDERS)).contains("denied access");
    }

    @Test
    void eachFailureToConnectIsNamed() throws IOException {
        String closed = "127.0.0.1:" + FreePorts.take(1).get(0);
        write(login("PLAIN"), "bootstrap.servers", closed);
        assertFails(ErrorCode.SOURCE_UNAVAILABLE, "is unreachable at " + closed);

        write(login("PLAIN"), "bootstrap.servers", closed + ",127.0.0.1:" + broker.broker.kafkaPort());
        assertThat(source.cluster().topics()).containsKey("orders");

        Map<String, Object> distrusting = login("PLAIN");
        distrusting.keySet().removeIf(key -> key.startsWith("ssl."));
        write(distrusting);
        assertFails(ErrorCode.SOURCE_UNAVAILABLE, "failed the TLS handshake");

        write(Map.of("bootstrap.servers", "127.0.0.1:" + broker.broker.grpcPort()));
        assertFails(ErrorCode.SOURCE_UNAVAILABLE, "security.protocol");
    }

    @Test
    void anInvalidFileIsNamedWithoutItsContent() throws IOException {
        assertFails(ErrorCode.INVALID_CONFIG, "old.properties does not exist");
        Files.writeString(directory.resolve("old.properties"), "password=Köln", StandardCharsets.ISO_8859_1);
        assertFails(ErrorCode.INVALID_CONFIG, "old.properties is not valid UTF-8 (line 1). Save it as UTF-8.");
        Files.writeString(directory.resolve("old.properties"), "bootstrap.servers=no port", StandardCharsets.UTF_16);
        assertFails(ErrorCode.INVALID_CONFIG, "HOST:PORT");
        Files.writeString(directory.resolve("old.properties"), "\uFEFFbootstrap.servers=no port");
        assertFails(ErrorCode.INVALID_CONFIG, "HOST:PORT");
        write(Map.of());
        assertFails(ErrorCode.INVALID_CONFIG, "bootstrap.servers is missing");
        write(login("PLAIN"), "bootstrap.servers", SECRET);
        assertFails(ErrorCode.INVALID_CONFIG, "HOST:PORT");
        write(login("PLAIN"), "security.protocol", "SASL_SSL password=" + SECRET);
        assertFails(ErrorCode.INVALID_CONFIG, "the value of security.protocol is invalid");
        write(login("PLAIN"), "sasl.jaas.config", "Module required password=my " + SECRET + ";");
        assertFails(ErrorCode.INVALID_CONFIG, "sasl.jaas.config must have the form");
        write(login("GSSAPI"));
        assertFails(ErrorCode.INVALID_CONFIG, "Kerberos is not supported");
        write(
                login("PLAIN"),
                "ssl.truststore.location",
                directory.resolve("absent.pem").toString());
        assertFails(ErrorCode.INVALID_CONFIG, "absent.pem");
    }

    @Test
    void anUnsupportedLoginIsNamedWithItsAlternatives() throws IOException {
        String handler = "sasl.client.callback.handler.class";
        write(login("PLAIN"), "sasl.mechanism", "AWS_MSK_IAM");
        assertFails(ErrorCode.INVALID_CONFIG, "unsupported login (MSK IAM");
        for (String mechanism : List.of("AWS_MSK_IAM", "OAUTHBEARER")) {
            write(login("PLAIN"), "sasl.mechanism", mechanism, handler, "software.amazon.msk.auth.iam.Handler");
            assertFails(ErrorCode.INVALID_CONFIG, "unsupported login (MSK IAM");
        }
        write(login("PLAIN"), "sasl.login.callback.handler.class", "org.example.Handler");
        assertFails(ErrorCode.INVALID_CONFIG, "unsupported login (sasl.login.callback.handler.class");
        write(login("PLAIN"), "sasl.jaas.config", "org.example.Module required;");
        assertFails(ErrorCode.INVALID_CONFIG, "unsupported login (sasl.jaas.config");
        write(login("PLAIN"), "sasl.mechanism", SECRET);
        assertFails(ErrorCode.INVALID_CONFIG, "set sasl.mechanism to SCRAM-SHA-512");
    }

    @Test
    void aNameCannotLeaveTheDirectory() {
        for (String name : List.of("../old", "a/b", "", ".hidden")) {
            FaultException failure = catchThrowableOfType(
                    FaultException.class, () -> files(directory).open(name, LinkQuery.getDefaultInstance()));
            assertThat(failure.fault().code()).isEqualTo(ErrorCode.INVALID_REQUEST);
        }
    }
}
