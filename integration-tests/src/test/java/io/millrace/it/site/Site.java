package io.millrace.it.site;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.fixture.Failures;
import io.millrace.client.Admin;
import io.millrace.client.MillraceClient;
import io.millrace.client.MillraceException;
import io.millrace.client.PartitionDescription;
import io.millrace.client.Producer;
import io.millrace.client.ProducerRecord;
import io.millrace.client.QueueDescription;
import io.millrace.client.QueueMessage;
import io.millrace.client.QueueWorker;
import io.millrace.client.RecordMetadata;
import io.millrace.client.admin.MirrorTopic;
import io.millrace.client.admin.Mirrors;
import io.millrace.client.admin.NewLink;
import io.millrace.it.cluster.CliTool;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;

/** A cluster that can be another one's source. It keeps its ports when it restarts. */
abstract class Site implements AutoCloseable {
    final String name;

    /** Shared by all sites of a test. */
    final Path home;

    Site(Path home, String name) {
        this.home = home;
        this.name = name;
    }

    abstract String address();

    abstract String kafkaAddress();

    abstract MillraceClient client();

    @Override
    public abstract void close();

    /** Returns the setting by which a broker finds the source files. */
    final String sourcesSetting() {
        return "mirror.sources=" + home.resolve("sources");
    }

    /** Writes the file with which other sites reach this one. Its address overrides one in the lines. */
    final void writeSourceFile(String lines) {
        try {
            Path sources = Files.createDirectories(home.resolve("sources"));
            Files.writeString(sources.resolve(name + ".properties"), lines + "bootstrap.servers=" + kafkaAddress());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    static ConditionFactory await() {
        return Awaitility.await()
                .atMost(Duration.ofMinutes(3))
                .pollInterval(Duration.ofMillis(100))
                .pollInSameThread();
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
        return runWith("", arguments).lines();
    }

    CliTool.Run runWith(String input, String... arguments) {
        CliTool.Run run = CliTool.in(home, address())
                .runWith(new ByteArrayInputStream(input.getBytes(UTF_8)), environment(), arguments);
        assertThat(run.exitCode())
                .as("%s: %s%s", List.of(arguments), run.out(), run.err())
                .isZero();
        return run;
    }

    /** Returns the variables that commands need. */
    Map<String, String> environment() {
        return Map.of();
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
        await().ignoreExceptionsInstanceOf(MillraceException.class)
                .untilAsserted(() -> assertThat(mirrors().describe(link).topics())
                        .anyMatch(one -> one.name().equals(topic) && one.state() == state));
        return mirrors().describe(link, topic);
    }

    void awaitCopy(Site source, String topic) {
        awaitState(source.link(), topic, MirrorTopic.State.MIRRORING);
        await().ignoreExceptionsMatching(Failures::isRetriable)
                .untilAsserted(() -> assertThat(ends(topic)).isEqualTo(source.ends(topic)));
    }

    void promote(Site source, String topic) {
        await().ignoreExceptionsInstanceOf(MillraceException.class)
                .untilAsserted(() -> assertThat(
                                mirrors().promote(source.link(), List.of(topic)).blockers())
                        .isEmpty());
    }

    void failOver(Site source) {
        await().ignoreExceptionsInstanceOf(MillraceException.class)
                .untilAsserted(
                        () -> assertThat(mirrors().failOverAll(source.link()).blockers())
                                .isEmpty());
    }

    /** Returns a producer whose transactions are initialized. */
    KafkaProducer<String, String> transactionalProducer() {
        KafkaProducer<String, String> producer = new KafkaProducer<>(
                Map.of("bootstrap.servers", kafkaAddress(), "transactional.id", "shop"),
                new StringSerializer(),
                new StringSerializer());
        try {
            producer.initTransactions();
            return producer;
        } catch (RuntimeException e) {
            producer.close(Duration.ZERO);
            throw e;
        }
    }

    /** Reads from the offsets of the group billing to the end, and commits. */
    List<String> consume(String topic) {
        List<Long> ends = ends(topic);
        List<TopicPartition> partitions = IntStream.range(0, ends.size())
                .mapToObj(number -> new TopicPartition(topic, number))
                .toList();
        List<String> values = new ArrayList<>();
        try (KafkaConsumer<String, String> consumer = new KafkaConsumer<>(
                Map.of(
                        "bootstrap.servers", kafkaAddress(),
                        "group.id", "billing",
                        "enable.auto.commit", "false",
                        "auto.offset.reset", "earliest",
                        "fetch.max.wait.ms", "50",
                        "isolation.level", "read_committed"),
                new StringDeserializer(),
                new StringDeserializer())) {
            consumer.assign(partitions);
            await().until(() -> {
                consumer.poll(Duration.ofMillis(50)).forEach(record -> values.add(record.value()));
                return partitions.stream().allMatch(one -> consumer.position(one) >= ends.get(one.partition()));
            });
            consumer.commitSync();
        }
        return values;
    }

    /** Returns the messages that a worker receives until the queue has no unfinished one. */
    List<String> drain(String queue) {
        Queue<String> delivered = new ConcurrentLinkedQueue<>();
        try (QueueWorker _ = client().work(queue).handle(message -> delivered.add(text(message)))) {
            awaitPending(queue, 0);
        }
        return List.copyOf(delivered);
    }

    void awaitPending(String queue, long count) {
        await().ignoreExceptionsInstanceOf(MillraceException.class).untilAsserted(() -> {
            List<QueueDescription.Partition> partitions =
                    client().queues().describe(queue).partitions();
            assertThat(partitions).allMatch(one -> one.problem().isEmpty());
            assertThat(partitions.stream()
                            .mapToLong(QueueDescription.Partition::pending)
                            .sum())
                    .as("%s", partitions)
                    .isEqualTo(count);
        });
    }

    static String text(QueueMessage message) {
        return new String(Objects.requireNonNull(message.value()), UTF_8);
    }
}
