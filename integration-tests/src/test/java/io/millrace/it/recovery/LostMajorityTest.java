package io.millrace.it.recovery;

import static io.millrace.it.recovery.OfflineTools.checksums;
import static io.millrace.it.recovery.OfflineTools.export;
import static io.millrace.it.recovery.OfflineTools.inspect;
import static io.millrace.it.recovery.OfflineTools.mustRecover;
import static io.millrace.it.recovery.OfflineTools.recover;
import static io.millrace.it.recovery.OfflineTools.recoverAnswering;
import static io.millrace.it.recovery.Records.PATIENCE;
import static io.millrace.it.recovery.Records.numbered;
import static io.millrace.it.recovery.Records.read;
import static io.millrace.it.recovery.Records.write;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.millrace.broker.fixture.Failures;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.broker.fixture.TestCluster;
import io.millrace.broker.host.DataDirectory;
import io.millrace.broker.metadata.image.BrokerEntry;
import io.millrace.broker.metadata.image.RecoveryChanges;
import io.millrace.broker.metadata.replica.PlacementUpdate;
import io.millrace.broker.recovery.DirectoryRecovery;
import io.millrace.client.Header;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewTopic;
import io.millrace.client.Producer;
import io.millrace.client.ProducerRecord;
import io.millrace.common.Directories;
import io.millrace.error.ErrorCode;
import io.millrace.error.FaultException;
import io.millrace.internal.v1.RecoveryInput;
import io.millrace.it.cluster.CliTool;
import io.millrace.testing.DiskImage;
import io.millrace.testing.FreePorts;
import io.millrace.testing.FullStage;
import io.millrace.time.Time;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Recovers clusters in this process. Copies of directories from different moments stand for replicas that lag. */
@FullStage
@Timeout(400)
final class LostMajorityTest {
    private static final String[] SETTINGS = {"cluster.form-delay=0s", "kafka.port=-1"};
    private static final int GROWN_PARTITIONS = 8;

    @TempDir
    Path root;

    private static MillraceClient client(TestCluster cluster, int broker) {
        return Millrace.connect("127.0.0.1:" + cluster.broker(broker).broker.grpcPort());
    }

    private static int shardOf(MillraceClient client, String topic) {
        return client.admin().describeTopic(topic).partitions().get(0).shard();
    }

    private static void move(MillraceClient client, String topic, int shard) {
        await().atMost(PATIENCE).ignoreExceptionsMatching(Failures::isRetriable).until(() -> {
            if (shardOf(client, topic) != shard) {
                client.admin().balancing().moveTopic(topic, List.of(0), shard);
            }
            return shardOf(client, topic) == shard;
        });
    }

    /** Waits until the replicas are equal, and no reassignment is left. */
    private static void awaitSettled(TestCluster cluster) {
        await().atMost(PATIENCE)
                .until(() -> cluster.brokers().stream()
                        .allMatch(one -> one.broker
                                .core()
                                .metadata()
                                .image()
                                .layout()
                                .reassignments()
                                .isEmpty()));
        await().atMost(PATIENCE)
                .ignoreExceptionsMatching(Failures::isRetriable)
                .until(() -> cluster.describe(1).getShardsList().stream()
                        .allMatch(shard -> shard.getLeader() > 0
                                && shard.getReplicasList().stream()
                                        .filter(replica -> cluster.running().containsKey(replica.getBroker()))
                                        .allMatch(replica -> replica.getAppliedIndex() >= shard.getAppliedIndex())));
    }

    private static void awaitWhole(TestCluster cluster) {
        await().atMost(PATIENCE).ignoreExceptionsMatching(Failures::isRetriable).untilAsserted(() -> {
            var description = cluster.describe(1);
            assertThat(description.getMovesList()).isEmpty();
            assertThat(description.getProblemsList()).isEmpty();
        });
    }

    private static void replace(Path target, Path source) throws IOException {
        Directories.delete(target);
        var _ = DiskImage.copy(source, target);
    }

    /** Repeats a copy that overlaps a checkpoint, because it could mix files from before and after it. */
    private static Path copyWhileRunning(Path source, Path target) {
        await().atMost(PATIENCE)
                .pollDelay(Duration.ZERO)
                .ignoreExceptionsMatching(
                        e -> e instanceof NoSuchFileException || e.getCause() instanceof NoSuchFileException)
                .until(() -> {
                    Map<Path, Long> before = fileSizes(source);
                    replace(target, source);
                    return fileSizes(source).equals(before);
                });
        return target;
    }

    private static Map<Path, Long> fileSizes(Path directory) throws IOException {
        try (Stream<Path> files = Files.walk(directory)) {
            return files.filter(Files::isRegularFile)
                    .collect(
                            Collectors.toMap(file -> file, file -> file.toFile().length()));
        }
    }

    private static void assertRefused(CompletableFuture<TestBroker> start, ErrorCode code) {
        assertThatThrownBy(start::join)
                .cause()
                .isInstanceOfSatisfying(
                        FaultException.class, e -> assertThat(e.fault().code()).isEqualTo(code));
    }

    @Test
    void aRecoveryIsGuardedSurvivesInterruptionsAndFencesTheLostBrokers() throws IOException {
        try (TestCluster cluster = TestCluster.start(root, 3, SETTINGS)) {
            Path survivor = cluster.directory(1);
            List<String> written;
            String printed;
            try (MillraceClient client = client(cluster, 1)) {
                client.admin().createTopic(NewTopic.of("orders", 1));
                written = write(client, "orders", "order", 20);
                client.admin().createTopic(NewTopic.of("mixed", 1));
                try (Producer producer = client.newProducer()) {
                    var _ = producer.send(Records.of("mixed", " {\"a\": [1]}")
                            .withHeaders(List.of(new Header("h", new byte[] {-1}))));
                    producer.send(ProducerRecord.of("mixed", new byte[] {'k'}, new byte[] {-2, 0}))
                            .join();
                }
                printed = CliTool.in(root, client.config().bootstrap())
                        .run("consume", "mixed", "--from", "start", "--format", "json")
                        .out();
                awaitSettled(cluster);
            }
            assertThat(recover(survivor, "--lost", "2,3", "--yes").exitCode()).isEqualTo(4);
            // The index of this copy lacks the records, as after a crash.
            Path crashed = copyWhileRunning(survivor, root.resolve("crashed"));
            cluster.stopAll();
            replace(survivor, crashed);

            Map<Path, Integer> before = checksums(survivor);
            assertThat(export(survivor, "orders")).isEqualTo(written);
            assertThat(inspect(survivor, "--export", "mixed").out())
                    .hasLineCount(2)
                    .isEqualTo(printed);
            assertThat(inspect(survivor, "--export", "orders", "--from", "18", "--format", "key-value")
                            .lines())
                    .containsExactly("\torder-18", "\torder-19");
            assertThat(inspect(survivor, "--export", "missing").exitCode()).isEqualTo(2);
            assertThat(recover(survivor, "--lost", "2,3", "--dry-run").out())
                    .contains("orders/0: records from offset 20 on may be missing");
            assertThat(recover(survivor, "--lost", "2,3").exitCode()).isEqualTo(2);
            assertThat(recoverAnswering("no", survivor, "--lost", "2,3").exitCode())
                    .isEqualTo(2);
            assertThat(checksums(survivor)).isEqualTo(before);

            assertThat(interruptAfterEachStep(cluster)).isGreaterThan(8);
            assertThat(recoverAnswering("recover", survivor).out())
                    .contains("was interrupted", "Broker 1 is recovered");
            Map<Path, Integer> recovered = checksums(survivor);
            assertThat(mustRecover(survivor, "--lost", "3,2", "--offset-gap", "1000"))
                    .contains("Broker 1 is recovered");
            assertThat(checksums(survivor)).isEqualTo(recovered);

            // The lost brokers have a majority of their own, until the survivor calls them from its new address.
            CompletableFuture<TestBroker> two = cluster.startLater(2);
            cluster.start(3);
            cluster.adopt(two.join());
            try (MillraceClient client = client(cluster, 2)) {
                write(client, "orders", "late", 5);
            }
            cluster.usePorts(1, FreePorts.take(3));
            cluster.updateSeeds();
            cluster.start(1);
            for (int lost = 2; lost <= 3; lost++) {
                TestBroker broker = cluster.broker(lost);
                await().atMost(PATIENCE).until(() -> broker.broker.refusal() != null);
                cluster.stop(lost);
                assertThat(cluster.directory(lost).resolve("fenced")).exists();
                assertRefused(cluster.startLater(lost), ErrorCode.STALE_BROKER);
                assertThat(export(cluster.directory(lost), "orders")).hasSize(25);
                Directories.delete(cluster.directory(lost));
            }

            cluster.startAll();
            awaitWhole(cluster);
            cluster.stop(1);
            try (MillraceClient client = client(cluster, 2)) {
                write(client, "orders", "new", 1);
                assertThat(read(client, "orders"))
                        .hasSize(21)
                        .startsWith(written.toArray(String[]::new))
                        .endsWith("new-0");
            }
        }
    }

    /** Each attempt gets one step further. Returns the number of steps, all of which are done except the last. */
    private static int interruptAfterEachStep(TestCluster cluster) {
        RecoveryInput request = RecoveryInput.newBuilder()
                .addLostBrokers(2)
                .addLostBrokers(3)
                .setOffsetGap(1_000)
                .build();
        List<String> steps = new ArrayList<>();
        while (!steps.contains("Recorded the lost brokers.")) {
            try (DataDirectory directory = DataDirectory.openForRecovery(cluster.directory(1), 1, new Random())) {
                DirectoryRecovery recovery = DirectoryRecovery.plan(directory, request, Time.system());
                assertThatThrownBy(() -> recovery.run(new Random(), step -> {
                            if (!steps.contains(step)) {
                                steps.add(step);
                                throw new CancellationException();
                            }
                        }))
                        .isInstanceOf(CancellationException.class);
            }
            assertRefused(cluster.startLater(1), ErrorCode.DAMAGED_DIRECTORY);
        }
        return steps.size();
    }

    @Test
    void shardsThatAreAheadOfOrBehindTheMetadataKeepTheirRecords() throws IOException {
        try (TestCluster cluster = TestCluster.start(root, 3, SETTINGS)) {
            Path survivor = cluster.directory(1);
            int source;
            try (MillraceClient client = client(cluster, 2)) {
                client.admin().balancing().setEnabled(false);
                client.admin().createTopic(NewTopic.of("moved", 1));
                client.admin().createTopic(NewTopic.of("grown", 1));
                write(client, "moved", "early", 10);
                source = shardOf(client, "moved");
                awaitSettled(cluster);
                cluster.stop(1);
                var _ = DiskImage.copy(survivor, root.resolve("early"));
                cluster.start(1);
                client.admin().addPartitions("grown", GROWN_PARTITIONS);
                move(client, "moved", source % 3 + 1);
                write(client, "moved", "late", 5);
                client.admin().createTopic(NewTopic.of("created", 1));
                write(client, "created", "created", 3);
                awaitSettled(cluster);
            }
            cluster.stopAll();
            Path late = DiskImage.copy(survivor, root.resolve("late"));

            replace(survivor.resolve("shards/0"), root.resolve("early/shards/0"));
            String plan = mustRecover(survivor, "--lost", "2,3");
            Matcher unknown = Pattern.compile("Export it as topic (\\S+)").matcher(plan);
            assertThat(unknown.find()).as(plan).isTrue();
            assertServesAndMoves(cluster, source, 15);
            try (MillraceClient client = client(cluster, 1)) {
                assertThat(client.admin()
                                .addPartitions("grown", GROWN_PARTITIONS)
                                .partitions())
                        .hasSize(GROWN_PARTITIONS);
            }
            cluster.stop(1);
            assertThat(export(survivor, unknown.group(1))).isEqualTo(numbered("created", 3));

            replace(survivor, root.resolve("early"));
            replace(survivor.resolve("shards/0"), late.resolve("shards/0"));
            assertThat(mustRecover(survivor, "--lost", "2,3")).contains("created/0: all records are missing");
            assertServesAndMoves(cluster, source % 3 + 1, 10);
            try (MillraceClient client = client(cluster, 1)) {
                assertThat(write(client, "created", "again", 2)).isEqualTo(read(client, "created"));
            }
        }
    }

    private static void assertServesAndMoves(TestCluster cluster, int target, int records) {
        cluster.start(1);
        try (MillraceClient client = client(cluster, 1)) {
            assertThat(read(client, "moved")).hasSize(records);
            assertThat(shardOf(client, "moved")).isNotEqualTo(target);
            move(client, "moved", target);
            write(client, "moved", "recovered", 1);
            assertThat(read(client, "moved")).hasSize(records + 1);
        }
    }

    /** Damages an early record in a copy of the directory whose replica of shard 1 is chosen. */
    private void assertDamageNeedsAChoice(Path chosen, String[] options) throws IOException {
        Path copy = DiskImage.copy(chosen, root.resolve("damaged"));
        try (Stream<Path> files = Files.walk(copy.resolve("shards/1"))) {
            for (Path file :
                    files.filter(one -> one.toString().endsWith(".seg")).toList()) {
                String bytes = Files.readString(file, StandardCharsets.ISO_8859_1);
                Files.writeString(file, bytes.replace("early-3", "EARLY-3"), StandardCharsets.ISO_8859_1);
            }
        }
        CliTool.Run refused = recover(copy, TestBroker.concat(options, "--yes"));
        assertThat(refused.exitCode()).isEqualTo(2);
        assertThat(refused.err()).contains("shard 1 has DAMAGED records", "in-1/0: offsets", "--prefer");
        assertThat(recover(copy, TestBroker.concat(options, "--dry-run", "--prefer", "1"))
                        .out())
                .contains("Shard 1 continues on broker 1");
        assertThat(recover(copy, TestBroker.concat(options, "--dry-run", "--prefer", "2"))
                        .out())
                .contains("Shard 1 continues on broker 2", "in-1/0: offsets");
    }

    @Test
    void singleShardsAreRecoveredWhileTheOthersRun() throws IOException {
        try (TestCluster cluster = TestCluster.start(root, 3, SETTINGS);
                MillraceClient client = client(cluster, 3)) {
            client.admin().balancing().setEnabled(false);
            for (int shard = 1; shard <= 3; shard++) {
                client.admin().createTopic(NewTopic.of("in-" + shard, 1));
                move(client, "in-" + shard, shard);
                write(client, "in-" + shard, "early", 10);
            }
            cluster.join(4);
            cluster.join(5);
            var _ = cluster.broker(1)
                    .broker
                    .core()
                    .metadata()
                    .brokers()
                    .update(image -> PlacementUpdate.of(image)
                            .withReplicas(Map.of(1, List.of(4, 5, 1, 2), 2, List.of(4, 5, 1))));
            awaitWhole(cluster);
            cluster.stop(1);
            write(client, "in-1", "late", 5);
            await().atMost(PATIENCE)
                    .ignoreExceptionsMatching(Failures::isRetriable)
                    .until(() -> cluster.describe(2).getShards(1).getReplicasList().stream()
                            .anyMatch(replica -> replica.getBroker() == 2 && replica.getLag() == 0));
            cluster.stop(4);
            cluster.stop(5);
            cluster.stop(2);
            Directories.delete(cluster.directory(1).resolve("shards/2/index"));

            String one = root.resolve("1.report").toString();
            String two = root.resolve("2.report").toString();
            assertThat(recover(cluster.directory(1), "--lost", "4,5", "--shard", "1,2")
                            .err())
                    .contains("neither lost nor reported: 2");
            assertThat(recover(cluster.directory(1), "--report", one).exitCode())
                    .isZero();
            assertThat(recover(cluster.directory(2), "--report", two).exitCode())
                    .isZero();
            String[] options = {"--lost", "4,5", "--shard", "1,2", "--with", one + "," + two};
            assertThat(recover(cluster.directory(1), options).err())
                    .contains("--allow-empty", "Shard 2 on broker 1: its index is missing");
            options = TestBroker.concat(options, "--allow-empty");
            assertDamageNeedsAChoice(cluster.directory(2), options);
            String plan = mustRecover(cluster.directory(1), options);
            assertThat(plan)
                    .contains("Shard 1 continues on broker 2", "Shard 2 starts EMPTY on broker 1")
                    .doesNotContain("Shard 0", "Shard 3");
            assertThat(mustRecover(cluster.directory(2), options))
                    .doesNotContain("unreadable")
                    .startsWith(plan.lines().findFirst().orElseThrow());

            cluster.start(1);
            cluster.start(2);
            assertThat(read(client, "in-1")).hasSize(15);
            assertThat(write(client, "in-2", "new", 2)).isEqualTo(read(client, "in-2"));
            assertThat(read(client, "in-3")).hasSize(10);
            await().atMost(PATIENCE)
                    .until(() ->
                            cluster.broker(3).broker.core().metadata().image().brokers().tailMap(4).values().stream()
                                    .noneMatch(broker -> broker.former().isEmpty()));
            for (int lost = 4; lost <= 5; lost++) {
                assertRefused(cluster.startLater(lost), ErrorCode.STALE_BROKER);
                assertThat(export(
                                cluster.directory(lost),
                                client.admin().listTopics().stream()
                                        .filter(topic -> topic.name().equals("in-2"))
                                        .map(topic ->
                                                topic.id().replaceFirst("(.{8})(.{4})(.{4})(.{4})", "$1-$2-$3-$4-"))
                                        .findAny()
                                        .orElseThrow()))
                        .hasSize(10);
                Directories.delete(cluster.directory(lost));
            }
            cluster.startAll();
            awaitWhole(cluster);
            awaitSettled(cluster);

            // A lost broker that runs again must be fenced too, although it responds like a duplicate.
            var metadata = cluster.broker(3).broker.core().metadata();
            BrokerEntry running =
                    Objects.requireNonNull(metadata.image().brokers().get(5));
            var _ = metadata.brokers().register(RecoveryChanges.withoutDirectory(running));
            await().atMost(PATIENCE)
                    .until(() -> Objects.requireNonNull(
                                    metadata.image().brokers().get(5))
                            .former()
                            .contains(running.incarnation()));

            cluster.stop(1);
            assertThat(export(cluster.directory(1), "in-1")).hasSize(15);

            Files.createDirectory(DataDirectory.replica(cluster.directory(1), 2).installing());
            CliTool.Run partial = inspect(cluster.directory(1), "--export", "in-1");
            assertThat(partial.lines()).hasSize(15);
            assertThat(partial.err()).contains("shard 2 is left out");
            assertThat(partial.exitCode()).isEqualTo(6);
        }
    }
}
