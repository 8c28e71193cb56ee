package io.millrace.it.backup;

import static io.millrace.broker.fixture.TextRecords.committed;
import static io.millrace.broker.fixture.TextRecords.record;
import static io.millrace.it.backup.BackupSteps.EVENTUALLY;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.fixture.Failures;
import io.millrace.broker.fixture.PreferredLeaders;
import io.millrace.broker.fixture.Reassigner;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.broker.fixture.TestCluster;
import io.millrace.client.Consumer;
import io.millrace.client.ConsumerRecord;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewTopic;
import io.millrace.client.Producer;
import io.millrace.client.Replay;
import io.millrace.client.Transactions;
import io.millrace.client.admin.Backups;
import io.millrace.client.admin.Restore;
import io.millrace.error.ErrorCode;
import io.millrace.it.load.Meanwhile;
import io.millrace.replication.state.row.OffsetGaps;
import io.millrace.testing.FullStage;
import io.millrace.testing.Nightly;
import io.millrace.testing.TestSize;
import io.millrace.time.Time;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Jobs copy records between the shards of three brokers while restore points are taken. Each point is restored, and must
 * be a state that a power failure could have left.
 */
@FullStage
@Timeout(600)
class RestorePointsIT {
    private static final List<String> TOPICS = List.of("input", "plain", "left", "right");
    private static final Duration POLL = Duration.ofMillis(50);

    private record Points(String repository, List<Instant> times) {}

    @Test
    void noPositionIsAheadOfItsOutputAndEveryTransactionIsWhole(@TempDir Path directory) throws IOException {
        assertConsistentPoints(TestStore.Kind.DIRECTORY, directory);
    }

    @Test
    @Nightly
    void restorePointsInS3AreConsistent(@TempDir Path directory) throws IOException {
        assertConsistentPoints(TestStore.Kind.S3, directory);
    }

    private static void assertConsistentPoints(TestStore.Kind kind, Path directory) throws IOException {
        int count = TestSize.of(4, 20);
        try (TestStore store = new TestStore(kind, directory)) {
            String[] settings = store.settings("backup.interval=1d", "storage.shards=3");
            Points points;
            try (TestCluster cluster = TestCluster.of(directory.resolve("source"), 3, settings)) {
                cluster.openStoresWith(any -> store.open());
                cluster.startAll();
                PreferredLeaders.elect(cluster);
                points = backUpDuringJobs(cluster, count);
            }
            try (TestBroker target = TestBroker.start(
                            directory.resolve("target"), Time.system(), any -> store.open(), settings);
                    MillraceClient client = connect(target)) {
                Backups backups = BackupSteps.awaitBackups(client);
                for (Instant time : points.times()) {
                    BackupSteps.restore(
                            backups, Restore.cluster().from(points.repository()).at(time));
                    check(client);
                    TOPICS.forEach(client.admin()::deleteTopic);
                }
            }
        }
    }

    private static Points backUpDuringJobs(TestCluster cluster, int count) {
        List<Instant> points = new ArrayList<>();
        try (MillraceClient client = connect(cluster.broker(1))) {
            TOPICS.forEach(topic -> client.admin().createTopic(NewTopic.of(topic, 1)));
            Reassigner shards = new Reassigner(cluster.broker(1));
            assertThat(List.of(shards.shardOf("input", 0), shards.shardOf("plain", 0), shards.shardOf("left", 0)))
                    .doesNotHaveDuplicates();
            Backups backups = BackupSteps.awaitBackups(client);
            try (Meanwhile writer = Meanwhile.run("writer", running -> write(client, running));
                    Meanwhile plain = Meanwhile.run("plain copier", running -> copy(client, running));
                    Meanwhile exact =
                            Meanwhile.run("transactional copier", running -> copyInTransactions(client, running))) {
                EVENTUALLY
                        .ignoreExceptionsMatching(Failures.retriableOr(ErrorCode.UNKNOWN_GROUP))
                        .until(() -> position(client, "plain") > 0 && position(client, "exact") > 0);
                while (points.size() < count) {
                    points.add(Objects.requireNonNull(backups.create().newest()).time());
                }
                List.of(writer, plain, exact).forEach(Meanwhile::finish);
            }
            return new Points(backups.status().repository(), points);
        }
    }

    private static void check(MillraceClient client) {
        List<String> input = committed(client, "input");
        assertThat(input).isEqualTo(numbers(input.size()));
        List<String> plain = committed(client, "plain");
        assertThat(plain).isEqualTo(numbers(plain.size()));
        assertThat((long) plain.size()).isBetween(position(client, "plain"), (long) input.size());
        List<String> processed = numbers(position(client, "exact"));
        assertThat(processed).isNotEmpty().hasSizeLessThanOrEqualTo(input.size());
        assertThat(committed(client, "left")).isEqualTo(processed);
        assertThat(committed(client, "right")).isEqualTo(processed);
    }

    private static void write(MillraceClient client, BooleanSupplier running) {
        try (Producer producer = client.newProducer()) {
            for (long next = 0; running.getAsBoolean(); next++) {
                producer.send(record("input", Long.toString(next))).join();
            }
        }
    }

    /** Commits each position as soon as its output is acknowledged. */
    private static void copy(MillraceClient client, BooleanSupplier running) {
        try (Consumer consumer = client.newConsumer();
                Producer producer = client.newProducer()) {
            consumer.replay(Replay.of("input").partitions(0).group("plain").follow());
            while (running.getAsBoolean()) {
                consumer.poll(POLL).stream()
                        .map(one -> producer.send(record("plain", text(one))))
                        .toList()
                        .forEach(sent -> sent.join());
                consumer.commit();
            }
        }
    }

    private static void copyInTransactions(MillraceClient client, BooleanSupplier running) {
        Transactions transactions = client.transactions("exact");
        try (Consumer consumer = client.newConsumer()) {
            consumer.replay(Replay.of("input").partitions(0).group("exact").follow());
            while (running.getAsBoolean()) {
                transactions.run(consumer, POLL, (transaction, records) -> {
                    for (ConsumerRecord one : records) {
                        transaction.send(record("left", text(one)));
                        transaction.send(record("right", text(one)));
                    }
                });
            }
        }
    }

    private static long position(MillraceClient client, String group) {
        // A restored group without lag has passed the gap.
        return client.admin().positions(group, "input").get(0).position() % OffsetGaps.SIZE;
    }

    private static List<String> numbers(long end) {
        return LongStream.range(0, end).mapToObj(Long::toString).toList();
    }

    private static String text(ConsumerRecord record) {
        return new String(Objects.requireNonNull(record.value()), UTF_8);
    }

    private static MillraceClient connect(TestBroker broker) {
        return Millrace.connect("127.0.0.1:" + broker.broker.grpcPort());
    }
}
