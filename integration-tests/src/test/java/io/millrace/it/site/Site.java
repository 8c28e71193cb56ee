package io.millrace.it.site;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.fixture.TestBroker;
import io.millrace.client.Admin;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.MirrorTopic;
import io.millrace.client.Mirrors;
import io.millrace.client.NewLink;
import io.millrace.client.PartitionDescription;
import io.millrace.client.Producer;
import io.millrace.client.ProducerRecord;
import io.millrace.client.RecordMetadata;
import io.millrace.it.cluster.CliTool;
import io.millrace.testing.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.jspecify.annotations.Nullable;

/** A standalone broker in this process that can be another one's source. It keeps its ports when it restarts. */
final class Site implements AutoCloseable {
    final String name;
    private final Path home;
    private final int port;
    private final int kafkaPort;
    private @Nullable TestBroker broker;
    private @Nullable MillraceClient client;

    /** @param home shared by all sites of a test */
    Site(Path home, String name) throws IOException {
        List<Integer> ports = FreePorts.take(2);
        this.name = name;
        this.home = home;
        this.port = ports.get(0);
        this.kafkaPort = ports.get(1);
        Files.createDirectories(home.resolve("sources"));
        Files.writeString(home.resolve("sources/" + name + ".properties"), "bootstrap.servers=" + kafkaAddress());
        start();
    }

    static ConditionFactory await() {
        return Awaitility.await()
                .atMost(Duration.ofSeconds(90))
                .pollInterval(Duration.ofMillis(100))
                .pollInSameThread();
    }

    void start() {
        broker = TestBroker.start(
                data(),
                "listen.port=" + port,
                "kafka.port=" + kafkaPort,
                "amqp.port=-1",
                "stop.grace=0s",
                "mirror.sources=" + home.resolve("sources"));
        client = Millrace.connect(address());
    }

    Path data() {
        return home.resolve(name);
    }

    String address() {
        return "127.0.0.1:" + port;
    }

    String kafkaAddress() {
        return "127.0.0.1:" + kafkaPort;
    }

    MillraceClient client() {
        return Objects.requireNonNull(client);
    }

    Admin admin() {
        return client().admin();
    }

    Mirrors mirrors() {
        return admin().mirrors();
    }

    /** Returns the name of the other sites' links to this one. */
    String link() {
        return "from-" + name;
    }

    /** Returns a link that copies all of this site. */
    NewLink everything() {
        return NewLink.of(link(), name).topics("*").groups("*");
    }

    /** Writes records whose keys are their values. */
    List<RecordMetadata> write(String topic, String... values) {
        return write(Stream.of(values).map(value -> record(topic, value)).toList());
    }

    List<RecordMetadata> write(List<ProducerRecord> records) {
        try (Producer producer = client().newProducer()) {
            return records.stream().map(producer::send).toList().stream()
                    .map(CompletableFuture::join)
                    .toList();
        }
    }

    static ProducerRecord record(String topic, String value) {
        return ProducerRecord.of(topic, value.getBytes(UTF_8), value.getBytes(UTF_8));
    }

    /** Returns the output of a command that must succeed. */
    List<String> run(String... arguments) {
        CliTool.Run run = CliTool.in(home, address()).run(arguments);
        assertThat(run.exitCode()).as(run.err()).isZero();
        return run.lines();
    }

    List<String> read(String topic) {
        return run("consume", topic);
    }

    List<Long> ends(String topic) {
        return admin().describeTopic(topic).partitions().stream()
                .map(PartitionDescription::logEnd)
                .toList();
    }

    MirrorTopic awaitState(String link, String topic, MirrorTopic.State state) {
        await().untilAsserted(() -> assertThat(mirrors().describe(link).topics())
                .anyMatch(one -> one.name().equals(topic) && one.state() == state));
        return mirrors().describe(link, topic);
    }

    void awaitCopy(Site source, String topic) {
        awaitState(source.link(), topic, MirrorTopic.State.MIRRORING);
        await().ignoreExceptions().untilAsserted(() -> assertThat(ends(topic)).isEqualTo(source.ends(topic)));
    }

    void promote(Site source, String topic) {
        await().untilAsserted(() -> assertThat(
                        mirrors().promote(source.link(), List.of(topic)).blockers())
                .isEmpty());
    }

    @Override
    public void close() {
        if (client != null && broker != null) {
            client.close();
            broker.close();
        }
        client = null;
        broker = null;
    }
}
