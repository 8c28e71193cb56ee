package io.millrace.bench.measure;

import static io.millrace.bench.measure.Figures.print;
import static io.millrace.bench.measure.Figures.scaled;
import static io.millrace.bench.measure.Figures.secondsSince;
import static io.millrace.it.mirror.Migration.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.common.math.Quantiles;
import io.millrace.broker.fixture.Failures;
import io.millrace.error.ErrorCode;
import io.millrace.it.cluster.CliTool;
import io.millrace.it.cluster.ProcessCost;
import io.millrace.it.load.Meanwhile;
import io.millrace.it.load.Program;
import io.millrace.it.mirror.KafkaClients;
import io.millrace.it.mirror.Migration;
import io.millrace.testing.ApacheKafka;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Measures a link, and MirrorMaker 2 between the same Kafka and the same broker. Records have 1,000 bytes, and were
 * written with the defaults of Kafka's producer. Needs an idle machine.
 */
@Timeout(1800)
final class MirrorMeasurement {
    private static final String TOPIC = "speed";
    private static final int PARTITIONS = 6;
    private static final int VALUE_BYTES = 1_000;
    private static final int RECORDS = PARTITIONS * scaled(500_000);
    private static final int RECORDS_PER_SECOND = 10_000;
    private static final List<String> FULL_JVM = List.of("-Xms512m", "-Xmx512m", "-XX:+UseParallelGC");

    /** For each group, the number of records in each partition that it has not read. */
    private static final Map<String, Integer> UNREAD = Map.of("current", 0, "behind", RECORDS / PARTITIONS / 10);

    @TempDir
    static Path directory;

    private static Migration migration;
    private static KafkaClients source;

    /** The CPU times are seconds for each GB: of the processes that copy and store, and of Kafka. */
    private record Copy(double megabytesPerSecond, double cpu, double sourceCpu) {}

    @BeforeAll
    static void start() throws IOException {
        migration = new Migration(directory, 1, kafka -> kafka.jvm(FULL_JVM)).startBrokers();
        source = migration.source;
    }

    @AfterAll
    static void stop() {
        migration.close();
    }

    @Test
    void measuresACopyBesideMirrorMaker() throws Exception {
        source.createTopic(TOPIC, PARTITIONS);
        String value = value();
        source.write(RECORDS, i -> new ProducerRecord<>(TOPIC, i % PARTITIONS, null, value));
        UNREAD.forEach((group, unread) -> Stream.of(TOPIC, "maker")
                .forEach(copier -> source.commit(copier + "-" + group, TOPIC, offsets(unread))));
        // Also warms up the broker for both copies.
        double produce = benchProduce();

        migration.link(TOPIC);
        Copy link = measure(TOPIC, List.of(migration.cluster.pid(1)));
        UNREAD.keySet().forEach(group -> migration.awaitCommitted(TOPIC + "-" + group, TOPIC));
        long linkRepeats = report("a link", link, TOPIC, TOPIC);
        migration.millrace("mirror", "pause", TOPIC);

        Copy maker;
        try (Program program = startMirrorMaker()) {
            maker = measure("kafka." + TOPIC, List.of(migration.cluster.pid(1), program.pid()));
            awaitTranslation();
            report("MirrorMaker 2", maker, "maker", "kafka." + TOPIC);
        }

        print(
                "a link copies %,d MB at %.1f times the rate of MirrorMaker 2 (target: 2), and at %.0f %% of the %.0f MB/s of bench produce (target: 50 %%)",
                (long) RECORDS * VALUE_BYTES / 1_000_000,
                link.megabytesPerSecond / maker.megabytesPerSecond,
                100 * link.megabytesPerSecond / produce,
                produce);
        assertThat(linkRepeats).isZero();
    }

    /** The delay is from the producer's send at Kafka to a consumer's poll at the mirror. */
    @Test
    void measuresTheDelayAtTenMegabytesPerSecond() {
        String topic = "steady";
        // Four new JVMs need several seconds before they keep up.
        int warmUp = scaled(20 * RECORDS_PER_SECOND);
        int records = warmUp + scaled(60 * RECORDS_PER_SECOND);
        source.createTopic(topic, PARTITIONS);
        migration.link(topic);
        migration.awaitCopied(topic);
        List<Long> delays = new ArrayList<>();
        long begin = System.nanoTime();
        try (var consumer = migration.target().consumer();
                Meanwhile producer = Meanwhile.run("producer", goesOn -> writePaced(topic, records))) {
            consumer.assign(source.partitions(topic));
            eventually("all records").pollInterval(Duration.ofNanos(1)).until(() -> {
                consumer.poll(Duration.ofMillis(100))
                        .forEach(record -> delays.add(System.currentTimeMillis() - record.timestamp()));
                return delays.size() >= records;
            });
            producer.finish();
        }
        double rate = (double) records * VALUE_BYTES / 1e6 / secondsSince(begin);
        migration.millrace("mirror", "pause", topic);

        Map<Integer, Double> millis =
                Quantiles.percentiles().indexes(50, 99, 100).compute(delays.subList(warmUp, records));
        print(
                "at %.1f MB/s a consumer of the mirror is %.0f ms behind the producer; p99 %.0f ms, at most %.0f ms (target: 1,000 ms)",
                rate, millis.get(50), millis.get(99), millis.get(100));
    }

    private static void writePaced(String topic, int records) {
        String value = value();
        long begin = System.nanoTime();
        source.write(records, i -> {
            if (i % 100 == 0) {
                LockSupport.parkNanos(begin + i * 1_000_000_000L / RECORDS_PER_SECOND - System.nanoTime());
            }
            return new ProducerRecord<>(topic, i % PARTITIONS, null, value);
        });
    }

    private static String value() {
        return "x".repeat(VALUE_BYTES);
    }

    private static List<Long> offsets(int unread) {
        return Collections.nCopies(PARTITIONS, (long) RECORDS / PARTITIONS - unread);
    }

    /** Returns MB/s. */
    private static double benchProduce() throws Exception {
        CliTool.Run bench = migration.cli.launch(
                "",
                "bench",
                "produce",
                "--record-bytes=" + VALUE_BYTES,
                "--partitions=" + PARTITIONS,
                "--seconds=" + Math.min(30, scaled(10)),
                "--output=json");
        assertThat(bench.exitCode()).as(bench.err()).isZero();
        return new ObjectMapper()
                        .readTree(bench.out())
                        .findValue("recordsPerSecond")
                        .asDouble()
                * VALUE_BYTES
                / 1e6;
    }

    /** Measures from the first copied records to the last, so that the start of a process does not count. */
    private static Copy measure(String topic, List<Long> pids) {
        List<Long> kafka = List.of(migration.kafka.pid(1));
        long first = eventually("the first records of " + topic)
                .ignoreExceptionsMatching(Failures.retriableOr(ErrorCode.UNKNOWN_TOPIC))
                .until(() -> migration.copied(topic), copied -> copied > 0);
        long begin = System.nanoTime();
        long cpu = ProcessCost.cpuNanos(pids);
        long sourceCpu = ProcessCost.cpuNanos(kafka);
        eventually("all records of " + topic)
                .ignoreExceptionsMatching(Failures::isRetriable)
                .until(() -> migration.copied(topic) >= RECORDS);
        // Nanoseconds for each byte are seconds for each GB.
        double bytes = (double) (RECORDS - first) * VALUE_BYTES;
        Copy copy = new Copy(
                bytes / 1e6 / secondsSince(begin),
                (ProcessCost.cpuNanos(pids) - cpu) / bytes,
                (ProcessCost.cpuNanos(kafka) - sourceCpu) / bytes);
        // So both copies have the source's offsets, and the groups' offsets can be compared.
        assertThat(migration.target().ends(topic)).isEqualTo(offsets(0));
        return copy;
    }

    /** Returns the number of records that the groups would read twice. */
    private static long report(String copier, Copy copy, String groups, String topic) {
        long current = repeats(groups, "current", topic);
        long behind = repeats(groups, "behind", topic);
        print(
                "%s: %.0f MB/s; %.1f CPU s for each GB, and %.1f at Kafka; read twice: %,d records by a group at the end, %,d by one 10 %% behind",
                copier, copy.megabytesPerSecond, copy.cpu, copy.sourceCpu, current, behind);
        return current + behind;
    }

    private static long repeats(String groups, String group, String topic) {
        long read = offsets(Objects.requireNonNull(UNREAD.get(group))).get(0);
        List<Long> copied = migration.target().committed(groups + "-" + group, topic);
        assertThat(copied).hasSize(PARTITIONS).allMatch(offset -> offset <= read);
        return copied.stream().mapToLong(offset -> read - offset).sum();
    }

    /** Waits until MirrorMaker has translated all offsets, and has not improved them for ten of its intervals. */
    private static void awaitTranslation() {
        AtomicReference<List<Long>> last = new AtomicReference<>(List.of());
        eventually("the translated offsets")
                .pollInterval(Duration.ofSeconds(1))
                .during(Duration.ofSeconds(10))
                .until(() -> {
                    List<Long> offsets = UNREAD.keySet().stream()
                            .flatMap(group -> migration.target().committed("maker-" + group, "kafka." + TOPIC).stream())
                            .toList();
                    return offsets.equals(last.getAndSet(offsets)) && offsets.size() == UNREAD.size() * PARTITIONS;
                });
    }

    /** It has a task for each core, large batches, and the shortest intervals for offsets. */
    private static Program startMirrorMaker() throws IOException {
        List<String> settings = new ArrayList<>(List.of(
                "clusters=kafka,millrace",
                "kafka.bootstrap.servers=" + source.bootstrap,
                "millrace.bootstrap.servers=" + migration.target().bootstrap,
                "kafka->millrace.enabled=true",
                "kafka->millrace.topics=" + TOPIC,
                "kafka->millrace.groups=maker-.*",
                "tasks.max=" + Runtime.getRuntime().availableProcessors(),
                "millrace.producer.batch.size=524288",
                "millrace.producer.linger.ms=20",
                "millrace.offset.flush.interval.ms=1000",
                "sync.group.offsets.enabled=true",
                "sync.group.offsets.interval.seconds=1",
                "emit.checkpoints.interval.seconds=1",
                "refresh.groups.interval.seconds=5",
                "sync.topic.acls.enabled=false",
                "emit.heartbeats.enabled=false",
                "replication.factor=1"));
        Stream.of("checkpoints.topic", "offset-syncs.topic", "offset.storage", "status.storage", "config.storage")
                .forEach(topic -> settings.add(topic + ".replication.factor=1"));
        Path file = Files.write(directory.resolve("mirror-maker.properties"), settings);
        return migration.startProgram(ApacheKafka.command(
                FULL_JVM, "org.apache.kafka.connect.mirror.MirrorMaker", file.toString(), "--clusters", "millrace"));
    }
}
