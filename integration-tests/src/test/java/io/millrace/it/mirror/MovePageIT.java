package io.millrace.it.mirror;

import static io.millrace.it.mirror.Figures.eventually;
import static io.millrace.it.mirror.Figures.print;
import static io.millrace.it.mirror.KafkaClients.get;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.it.load.Meanwhile;
import io.millrace.it.load.Program;
import io.millrace.testing.ApacheKafka;
import io.millrace.testing.NeedsApacheKafka;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the commands of the page "Migrating from Kafka" while a producer writes. A plain group moves, returns and moves
 * again; then a Kafka Streams application with exactly-once state moves.
 */
@NeedsApacheKafka
@Timeout(900)
final class MovePageIT {
    private static final Path PAGE = Path.of("../docs/start/from-kafka.md");
    private static final Pattern BLOCK = Pattern.compile("```\\w+\n(.*?)```", Pattern.DOTALL);
    private static final Pattern OFFSET = Pattern.compile("(?m)^billing +(\\S+ +\\d+ +\\d+) ");
    private static final int PARTITIONS = 2;
    private static final int KEYS = 10;

    private final AtomicInteger written = new AtomicInteger();
    private final List<Integer> billed = new ArrayList<>();

    @TempDir
    Path directory;

    @Test
    void aGroupAndAStreamsApplicationLoseAndRepeatNothing() throws IOException {
        try (Migration migration = Migration.start(directory)) {
            KafkaClients kafka = migration.source;
            KafkaClients millrace = migration.target();
            kafka.createTopic("input", PARTITIONS);
            kafka.createTopic("output", PARTITIONS);

            try (Meanwhile producer = produce(kafka);
                    Program streams = startStreams(migration, kafka)) {
                bill(kafka, 100);
                awaitOutput(kafka, streams, 100);

                Files.writeString(
                        migration.sources.resolve("kafka-prod.properties"),
                        addresses(
                                migration,
                                blocks("1. Connect the brokers to Kafka").get(0)));
                run(migration, "2. Copy the topics", 0);
                run(migration, "2. Copy the topics", 1);

                awaitEqualOffsets(migration);
                bill(millrace, 100);
                run(migration, "The way back", 0);
                bill(kafka, 100);
                awaitEqualOffsets(migration);
                bill(millrace, 100);

                awaitOutput(kafka, streams, written.get());
                producer.finish();
            }
            int atKafka = written.get();
            run(migration, "4. Move the producers", 0);

            try (Program streams = startStreams(migration, millrace)) {
                try (Meanwhile producer = produce(millrace)) {
                    awaitOutput(millrace, streams, atKafka + 200);
                    producer.finish();
                }
                awaitOutput(millrace, streams, written.get());
            }
            bill(millrace, written.get() - billed.size());
            run(migration, "5. Delete the link", 0);

            List<Integer> all = IntStream.range(0, written.get()).boxed().toList();
            assertThat(billed.stream().sorted().toList()).isEqualTo(all);
            assertThat(output(millrace).stream().sorted().toList()).isEqualTo(all);
            assertThat(migration.mirrors().list()).isEmpty();
            print(
                    "a group and Kafka Streams each processed %,d records once; %,d were written to Kafka",
                    all.size(), atKafka);
        }
    }

    /** Writes consecutive numbers, from which {@code StreamsCounter} can compute each again only if its counts are exact. */
    private Meanwhile produce(KafkaClients cluster) {
        return Meanwhile.run("producer", goesOn -> {
            try (var producer = cluster.producer("linger.ms=20")) {
                while (goesOn.getAsBoolean()) {
                    int key = written.get() % KEYS;
                    get(producer.send(new ProducerRecord<>(
                            "input", key % PARTITIONS, Integer.toString(key), Integer.toString(written.get()))));
                    written.incrementAndGet();
                }
            }
        });
    }

    /** A member of the group reads at least this many records, commits and leaves. */
    private void bill(KafkaClients cluster, int records) {
        int goal = billed.size() + records;
        String reset = billed.isEmpty() ? "earliest" : "none";
        try (var member = cluster.consumer("group.id=billing", "auto.offset.reset=" + reset)) {
            member.subscribe(List.of("input"));
            eventually("the group").until(() -> {
                member.poll(Duration.ofMillis(100)).forEach(record -> billed.add(Integer.valueOf(record.value())));
                return billed.size() >= goal;
            });
            member.commitSync();
        }
    }

    /** Closing it is a kill, so it may leave an open transaction and a member at Kafka. */
    private Program startStreams(Migration migration, KafkaClients cluster) {
        List<String> jvm = new ArrayList<>(ApacheKafka.SMALL_JVM);
        jvm.add("-Djava.io.tmpdir=" + directory);
        return migration.startProgram(ApacheKafka.command(
                jvm, "outside/kafka/StreamsCounter.java", cluster.bootstrap, Integer.toString(KEYS)));
    }

    private static List<Integer> output(KafkaClients cluster) {
        return cluster.read("output", record -> Integer.valueOf(record.value()));
    }

    private static void awaitOutput(KafkaClients cluster, Program streams, int records) {
        eventually("the output of Streams")
                .pollInterval(Duration.ofSeconds(1))
                .failFast(
                        () -> assertThat(streams.isAlive()).as(streams::output).isTrue())
                .until(() -> output(cluster).size(), size -> size >= records);
    }

    private void awaitEqualOffsets(Migration migration) {
        eventually("equal offsets").untilAsserted(() -> {
            List<List<String>> offsets = run(migration, "3. Move the consumers", 0).stream()
                    .map(table -> OFFSET.matcher(table)
                            .results()
                            .map(row -> row.group(1).replaceAll(" +", " "))
                            .sorted()
                            .toList())
                    .toList();
            assertThat(offsets.get(1)).hasSize(PARTITIONS).isEqualTo(offsets.get(0));
        });
    }

    private static List<String> blocks(String heading) {
        try {
            String page = Files.readString(PAGE);
            assertThat(page).contains("# " + heading + "\n");
            String section = page.substring(page.indexOf("# " + heading + "\n")).split("\n##", 2)[0];
            return BLOCK.matcher(section).results().map(block -> block.group(1)).toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static String addresses(Migration migration, String text) {
        return text.replace("kafka-1:9092", migration.source.bootstrap)
                .replace("millrace-1:9092", migration.target().bootstrap);
    }

    /** Runs the commands of a block, and returns the output of each. */
    private List<String> run(Migration migration, String heading, int block) {
        return addresses(migration, blocks(heading).get(block))
                .replaceAll("\\\\\n +", "")
                .replace("'", "")
                .replace("offsets.csv", directory.resolve("offsets.csv").toString())
                .lines()
                .map(line -> runCommand(migration, line))
                .toList();
    }

    private static String runCommand(Migration migration, String line) {
        String[] redirection = line.split(" > ", 2);
        String[] command = redirection[0].split(" ", 2);
        if (command[0].equals("millrace")) {
            return migration.millrace(command[1].split(" ", -1));
        }
        assertThat(command[0]).isEqualTo("kafka-consumer-groups.sh");
        // A shell gives the redirection its usual meaning, without the standard error.
        List<String> shell = new ArrayList<>(
                List.of("sh", "-c", "exec \"$@\"" + (redirection.length > 1 ? " > " + redirection[1] : ""), "sh"));
        shell.addAll(ApacheKafka.command(
                "org.apache.kafka.tools.consumer.group.ConsumerGroupCommand", command[1].split(" ", -1)));
        return Migration.finish(migration.startProgram(shell));
    }
}
