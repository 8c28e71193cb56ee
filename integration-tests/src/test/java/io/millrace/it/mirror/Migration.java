package io.millrace.it.mirror;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.MillraceException;
import io.millrace.client.PartitionDescription;
import io.millrace.client.admin.MirrorTopic;
import io.millrace.client.admin.Mirrors;
import io.millrace.client.admin.NewLink;
import io.millrace.it.cluster.CliTool;
import io.millrace.it.cluster.ForkedCluster;
import io.millrace.it.load.Program;
import io.millrace.testing.ApacheKafka;
import io.millrace.testing.TestSize;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.jspecify.annotations.Nullable;

/**
 * Apache Kafka, and Millrace brokers that have it as their source {@value #SOURCE}. All are processes with a heap of
 * 512 MiB. The tests of a class share them, each with a link of its own. Used by one thread at a time.
 */
public final class Migration implements AutoCloseable {
    static final String SOURCE = "kafka";

    final Path directory;
    final Path sources;
    public final ApacheKafka kafka;
    public final KafkaClients source;
    public final ForkedCluster cluster;
    public final CliTool cli;

    /** Has the default request timeout, because the calls of a link wait for the source and are not retried. */
    private final MillraceClient client;

    private @Nullable KafkaClients target;

    /** Starts Kafka, but no broker of Millrace. */
    public Migration(Path directory, int brokers, UnaryOperator<ApacheKafka.Builder> options) throws IOException {
        this.directory = directory;
        sources = Files.createDirectory(directory.resolve("sources"));
        kafka = options.apply(ApacheKafka.in(directory.resolve("kafka"))).start();
        source = new KafkaClients(kafka.bootstrap());
        cluster = ForkedCluster.in(directory)
                .brokers(0)
                .capacity(brokers)
                .onLoopback()
                .start();
        cli = CliTool.in(directory, cluster.bootstrap());
        client = Millrace.connect(cluster.bootstrap());
        cluster.useHeap("512m");
        cluster.configure("kafka.port=0");
        if (brokers > 1) {
            cluster.useSeeds(brokers);
        }
        Files.writeString(sources.resolve(SOURCE + ".properties"), "bootstrap.servers=" + kafka.bootstrap() + "\n");
    }

    public static ConditionFactory eventually(String what) {
        return Awaitility.await(what)
                .atMost(Duration.ofSeconds(TestSize.of(120, 400)))
                .pollInSameThread()
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(100));
    }

    /** Starts one broker of each. */
    static Migration start(Path directory) throws IOException {
        return new Migration(directory, 1, kafka -> kafka).startBrokers();
    }

    public Migration startBrokers() {
        try {
            cluster.configure("mirror.sources=" + sources);
            IntStream.range(0, cluster.capacity()).forEach(any -> cluster.join());
            cluster.awaitHealthy();
            return this;
        } catch (RuntimeException e) {
            close();
            throw e;
        }
    }

    /** Returns Kafka's clients for Millrace. A restart of a broker changes their addresses. */
    public KafkaClients target() {
        String bootstrap = cluster.awaitDescription().brokers().stream()
                .map(broker -> broker.kafka().get(0))
                .collect(Collectors.joining(","));
        if (target == null || !target.bootstrap.equals(bootstrap)) {
            closeTarget();
            target = new KafkaClients(bootstrap);
        }
        return target;
    }

    Mirrors mirrors() {
        return client.admin().mirrors();
    }

    /** Creates a link for the topics and groups whose names begin with its own. */
    public void link(String name) {
        var _ = mirrors().create(NewLink.of(name, SOURCE).topics(name + "*").groups(name + "*"));
    }

    /** Pauses a link, and waits until the topic of its name falls behind: the copy stops only after the command. */
    void pause(String link) {
        millrace("mirror", "pause", link);
        await(
                "the pause of " + link,
                () -> assertThat(mirrors().describe(link, link).behindMillis().orElse(0))
                        .isGreaterThan(3_000));
    }

    /** Waits until the mirror has the log starts and ends that the source has now. */
    public void awaitCopied(String topic) {
        List<Long> starts = source.starts(topic);
        List<Long> ends = source.ends(topic);
        await("the copy of " + topic, () -> {
            List<PartitionDescription> partitions = partitions(topic);
            assertThat(partitions).map(PartitionDescription::logEnd).isEqualTo(ends);
            assertThat(partitions).map(PartitionDescription::logStart).isEqualTo(starts);
        });
    }

    /** Waits until the mirror has the source's offsets of a group. */
    public void awaitCommitted(String group, String topic) {
        List<Long> offsets = source.committed(group, topic);
        assertThat(offsets).isNotEmpty();
        await(
                "the offsets of " + group,
                () -> assertThat(target().committed(group, topic)).isEqualTo(offsets));
    }

    /** Waits until the assertions hold. A failure also shows what the links say of themselves. */
    void await(String what, Runnable assertions) {
        try {
            eventually(what).ignoreExceptionsInstanceOf(MillraceException.class).untilAsserted(assertions::run);
        } catch (RuntimeException e) {
            throw new AssertionError(
                    e.getMessage() + "\n"
                            + mirrors().list().stream()
                                    .map(link -> mirrors().describe(link.name()))
                                    .toList(),
                    e);
        }
    }

    MirrorTopic awaitState(String link, String topic, MirrorTopic.State state) {
        await(
                topic + " is " + state,
                () -> assertThat(mirrors().describe(link, topic).state()).isEqualTo(state));
        return mirrors().describe(link, topic);
    }

    /** Checks that a consumer reads the same in both clusters, and returns the number of records. */
    int assertEqualRecords(String topic) {
        List<String> expected = source.content(topic);
        List<String> found = target().content(topic);
        for (int i = 0; i < Math.min(expected.size(), found.size()); i++) {
            assertThat(found.get(i)).isEqualTo(expected.get(i));
        }
        assertThat(found.size()).as("records of " + topic).isEqualTo(expected.size());
        return found.size();
    }

    void promote(String link, String topic) {
        await(
                "the promotion of " + topic,
                () -> assertThat(mirrors().promote(link, List.of(topic)).blockers())
                        .isEmpty());
    }

    List<PartitionDescription> partitions(String topic) {
        return cluster.admin().describeTopic(topic).partitions();
    }

    /** Returns the sum of the log ends of a topic in Millrace. */
    public long copied(String topic) {
        return partitions(topic).stream()
                .mapToLong(PartitionDescription::logEnd)
                .sum();
    }

    int metadataLeader() {
        return cluster.awaitDescription().shards().stream()
                .filter(shard -> shard.id() == 0)
                .findAny()
                .orElseThrow()
                .leader();
    }

    /** Runs a command of Millrace, which must succeed, and returns its output. */
    public String millrace(String... arguments) {
        CliTool.Run run = cli.run(arguments);
        assertThat(run.exitCode())
                .as("%s: %s%s", List.of(arguments), run.out(), run.err())
                .isZero();
        return run.out();
    }

    /** @param arguments separated by spaces */
    Program startTool(String mainClass, String arguments) {
        return startProgram(ApacheKafka.command(mainClass, arguments.split(" ", -1)));
    }

    public Program startProgram(List<String> command) {
        try {
            return Program.start(directory, Map.of(), command);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Waits for the end of a program, which must succeed, and returns its output. */
    static String finish(Program program) {
        try (program) {
            eventually("the end of a program")
                    .untilAsserted(() ->
                            assertThat(program.isAlive()).as(program::output).isFalse());
            assertThat(program.awaitEnd()).as(program::output).isZero();
            return program.output();
        }
    }

    private void closeTarget() {
        if (target != null) {
            target.close();
        }
    }

    @Override
    public void close() {
        try (kafka;
                source;
                cluster;
                client) {
            closeTarget();
        }
    }
}
