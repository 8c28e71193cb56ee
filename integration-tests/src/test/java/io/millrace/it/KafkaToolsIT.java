package io.millrace.it;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.millrace.client.Consumer;
import io.millrace.client.ConsumerRecord;
import io.millrace.client.Header;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.Producer;
import io.millrace.client.ProducerRecord;
import io.millrace.it.cluster.ForkedBroker;
import io.millrace.testing.FreePorts;
import io.millrace.testing.FullStage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Clients of Apache Kafka in C, Python and JavaScript, unchanged, against a real broker. */
@FullStage
@Timeout(120)
final class KafkaToolsIT {
    private static final Path PROGRAMS = Path.of("clients/kafka").toAbsolutePath();

    /** The system's own, for which its packages are installed; another one may come first on the path. */
    private static final String PYTHON = "/usr/bin/python3";

    @TempDir
    static Path directory;

    private static ForkedBroker broker;
    private static String kafka;

    @BeforeAll
    static void start() {
        int port = FreePorts.take(1).get(0);
        kafka = "127.0.0.1:" + port;
        broker = ForkedBroker.in(directory)
                .with("--kafka-port", Integer.toString(port))
                .start();
    }

    @AfterAll
    static void stop() {
        broker.close();
    }

    @ParameterizedTest
    @ValueSource(strings = {"none", "gzip", "snappy", "lz4", "zstd"})
    void kcatReadsWhatItWrote(String codec) throws Exception {
        require("kcat", "-V");
        String lines = IntStream.rangeClosed(1, 20_000)
                .mapToObj(Integer::toString)
                .collect(Collectors.joining("\n", "", "\n"));
        String topic = "kcat-" + codec;
        run(lines, "kcat", "-b", kafka, "-P", "-t", topic, "-p", "0", "-z", codec, "-X", "enable.idempotence=true");
        assertThat(run("", "kcat", "-b", kafka, "-C", "-t", topic, "-e", "-q")).isEqualTo(lines);
    }

    @Test
    void bothProtocolsReadTheSameRecords() throws Exception {
        require("kcat", "-V");
        long time;
        try (MillraceClient client = Millrace.connect(broker.bootstrap());
                Producer producer = client.newProducer()) {
            run("ada:tea\n", "kcat", "-b", kafka, "-P", "-t", "orders", "-p", "0", "-K:", "-H", "trace=42");
            ConsumerRecord read = first(client, "orders");
            assertThat(text(read.key()) + ":" + text(read.value())).isEqualTo("ada:tea");
            assertThat(read.headers()).singleElement().satisfies(header -> {
                assertThat(header.key()).isEqualTo("trace");
                assertThat(header.value()).asString(UTF_8).isEqualTo("42");
            });
            time = read.timestampMillis();
            producer.send(ProducerRecord.of("orders", bytes("bob"), bytes("cake"))
                            .toPartition(0)
                            .atTime(1_700_000_000_123L)
                            .withHeaders(List.of(new Header("trace", bytes("43")))))
                    .get(30, TimeUnit.SECONDS);
        }
        assertThat(run("", "kcat", "-b", kafka, "-C", "-t", "orders", "-p", "0", "-e", "-q", "-f", "%T %k %s %h\n"))
                .isEqualTo(time + " ada tea trace=42\n1700000000123 bob cake trace=43\n");
    }

    @Test
    void confluentsClientForPython() throws Exception {
        require(PYTHON, "-c", "import confluent_kafka");
        assertThat(run("", PYTHON, PROGRAMS.resolve("confluent.py").toString(), kafka))
                .contains("5000 records read");
    }

    @Test
    void kafkaPython() throws Exception {
        require(PYTHON, "-c", "import kafka");
        assertThat(run("", PYTHON, PROGRAMS.resolve("kafka_python.py").toString(), kafka))
                .contains("2000 records read");
    }

    @Test
    void kafkajs() throws Exception {
        require("test", "-d", PROGRAMS.resolve("node_modules").toString());
        assertThat(run("", "node", PROGRAMS.resolve("kafkajs.js").toString(), kafka))
                .contains("2000 records stored");
    }

    @Test
    void groupsOfConfluentsClient() throws Exception {
        require(PYTHON, "-c", "import confluent_kafka");
        assertThat(run("", PYTHON, PROGRAMS.resolve("confluent_group.py").toString(), kafka))
                .contains("a group read 2000 records");
    }

    @Test
    void groupsOfKafkaPython() throws Exception {
        require(PYTHON, "-c", "import kafka");
        assertThat(run("", PYTHON, PROGRAMS.resolve("kafka_python_group.py").toString(), kafka))
                .contains("a group read 1000 records");
    }

    @Test
    void groupsOfKafkajs() throws Exception {
        require("test", "-d", PROGRAMS.resolve("node_modules").toString());
        assertThat(run("", "node", PROGRAMS.resolve("kafkajs_group.js").toString(), kafka))
                .contains("a group read 1000 records");
    }

    @Test
    void kafkajsRecoversFromAPositionOutOfRange() throws Exception {
        require("test", "-d", PROGRAMS.resolve("node_modules").toString());
        assertThat(run("", "node", PROGRAMS.resolve("kafkajs_reset.js").toString(), kafka))
                .contains("resumed at offset 6");
    }

    private static ConsumerRecord first(MillraceClient client, String topic) {
        try (Consumer consumer = client.newConsumer()) {
            consumer.assign(topic);
            List<ConsumerRecord> found = List.of();
            while (found.isEmpty()) {
                found = consumer.poll(Duration.ofSeconds(1));
            }
            return found.get(0);
        }
    }

    private static String text(byte @Nullable [] bytes) {
        return new String(Objects.requireNonNull(bytes), UTF_8);
    }

    private static byte[] bytes(String text) {
        return text.getBytes(UTF_8);
    }

    /** Skips a test where its client is not installed, except in CI. */
    private static void require(String... command) throws Exception {
        boolean isThere;
        try {
            isThere = new ProcessBuilder(command)
                            .redirectErrorStream(true)
                            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                            .start()
                            .waitFor()
                    == 0;
        } catch (IOException e) {
            isThere = false;
        }
        assumeTrue(isThere || System.getenv("CI") != null, () -> String.join(" ", command) + " fails");
    }

    /** Returns what the command printed; it must succeed. */
    private static String run(String input, String... command) throws IOException, InterruptedException {
        Path in = Files.writeString(Files.createTempFile(directory, "in", ".txt"), input);
        Path out = Files.createTempFile(directory, "out", ".txt");
        Path errors = Files.createTempFile(directory, "err", ".txt");
        Process process = new ProcessBuilder(command)
                .redirectInput(in.toFile())
                .redirectOutput(out.toFile())
                .redirectError(errors.toFile())
                .start();
        try {
            assertThat(process.waitFor(60, TimeUnit.SECONDS))
                    .as(String.join(" ", command))
                    .isTrue();
            assertThat(process.exitValue()).as(Files.readString(errors)).isZero();
            return Files.readString(out);
        } finally {
            process.destroyForcibly();
        }
    }
}
