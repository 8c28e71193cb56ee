package io.millrace.it.failover;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.fixture.Failures;
import io.millrace.broker.fixture.ProduceCall;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.broker.fixture.TestCluster;
import io.millrace.broker.fixture.WireRecords;
import io.millrace.it.load.Pace;
import io.millrace.replication.RaftVoter;
import io.millrace.replication.ratis.RatisHost;
import io.millrace.testing.DiskUse;
import io.millrace.testing.FullStage;
import io.millrace.testing.Nightly;
import io.millrace.v1.BrokerChange;
import io.millrace.v1.ChangeBrokerRequest;
import io.millrace.v1.DescribeClusterResponse;
import io.millrace.v1.FetchResult;
import io.millrace.v1.ShardDescription;
import io.millrace.v1.TopicDescription;
import java.io.File;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A replica that lacks what no log has any more copies its shard from the leader's broker, while records are written. */
@FullStage
@Timeout(300)
final class ShardCopyTest {
    private static final String[] SHORT_LOG = {"cluster.retained-entries=10", "cluster.retained-bytes=1MiB"};
    private static final String FILLING = "x".repeat(20_000);
    private static final Duration LONG = Duration.ofSeconds(90);

    @TempDir
    Path directory;

    /** The number of acknowledged records. The test keeps none of their values. */
    private int acknowledged; // of the thread that writes

    private boolean write(TestCluster cluster, TopicDescription topic, int count) {
        int leader = cluster.leader(1, topic, 0);
        if (!cluster.running().containsKey(leader)) {
            return false;
        }
        try (ProduceCall call = new ProduceCall(cluster.broker(leader))) {
            for (int i = 0; i < count; i++) {
                if (call.send(WireRecords.batch(topic.getName(), 0, acknowledged + FILLING))
                        .getResults(0)
                        .hasError()) {
                    return false;
                }
                acknowledged++;
            }
            return true;
        } catch (RuntimeException | AssertionError e) {
            return false; // the stream broke
        }
    }

    private void writeSome(TestCluster cluster, TopicDescription topic) {
        Awaitility.await("records are taken").atMost(LONG).until(() -> write(cluster, topic, 60));
    }

    /** All that was acknowledged, once and in order; a record whose answer was lost may stand there too. */
    private void assertAllThere(TestCluster cluster, TopicDescription topic) {
        List<Integer> numbers = new ArrayList<>();
        Awaitility.await("all is read").atMost(LONG).until(() -> {
            int leader = cluster.leader(1, topic, 0);
            if (!cluster.running().containsKey(leader)) {
                return false;
            }
            FetchResult result = WireRecords.fetchOne(cluster.broker(leader), topic.getName(), 0, numbers.size());
            List<String> more = WireRecords.values(result);
            more.forEach(value -> numbers.add(number(value)));
            return !result.hasError() && more.isEmpty();
        });
        assertThat(numbers.stream().distinct().toList())
                .isEqualTo(IntStream.range(0, acknowledged).boxed().toList());
    }

    private static int number(String value) {
        assertThat(value).endsWith(FILLING);
        return Integer.parseInt(value.substring(0, value.length() - FILLING.length()));
    }

    private static long figure(TestBroker broker, String name) {
        Matcher found =
                Pattern.compile("(?m)^" + name + "(?:\\{[^}]*})? ([0-9.E]+)$").matcher(broker.metrics());
        return found.find() ? (long) Double.parseDouble(found.group(1)) : -1;
    }

    private static long firstIndex(TestBroker broker) {
        return broker.internals().shards().raft().replicas(1).firstIndex();
    }

    /** Goes on without a broker until nobody's log reaches back to what it has. Ratis purges whole segments, and each term begins one. */
    private void leaveBehind(TestCluster cluster, int away, TopicDescription topic) {
        long before = figure(cluster.broker(1), "millrace_shard_applied_index");
        cluster.stop(away);
        for (int restarted : List.of(2, 1, 2)) {
            writeSome(cluster, topic);
            cluster.stop(restarted);
            cluster.start(restarted);
        }
        writeSome(cluster, topic);
        Awaitility.await("the logs are purged")
                .atMost(LONG)
                .until(() -> firstIndex(cluster.broker(1)) > before + 1 && firstIndex(cluster.broker(2)) > before + 1);
    }

    /** Writes until it is told to stop. */
    private final class Load implements AutoCloseable {
        private final AtomicBoolean isStopping = new AtomicBoolean();
        private final Thread thread;

        Load(TestCluster cluster, TopicDescription topic) {
            thread = new Thread(
                    () -> {
                        BooleanSupplier isDue = Pace.of(() -> !isStopping.get());
                        while (isDue.getAsBoolean()) {
                            write(cluster, topic, 1);
                        }
                    },
                    "load");
            thread.start();
        }

        /** It was there all the time. */
        void assertRunning() {
            assertThat(thread.isAlive()).isTrue();
        }

        @Override
        public void close() {
            isStopping.set(true);
            try {
                thread.join(60_000);
            } catch (InterruptedException e) {
                throw new AssertionError(e);
            }
        }
    }

    private static void awaitCopied(TestCluster cluster, int id) {
        Awaitility.await("broker " + id + " has copied the shard")
                .atMost(LONG)
                .until(() -> figure(cluster.broker(id), "millrace_copies_installed_total") >= 1);
        cluster.awaitNoProblems(1, LONG);
    }

    /** The status omits the move of a shard that has no leader, or whose leader has not responded. */
    private static boolean areMovesDone(TestCluster cluster) {
        DescribeClusterResponse seen = cluster.describe(1);
        return seen.getMovesList().isEmpty()
                && seen.getShardsList().stream()
                        .map(ShardDescription::getLeader)
                        .allMatch(leader -> leader > 0
                                && !seen.getProblemsList().contains("Broker " + leader + " is not responding."));
    }

    private void assertServes(TestCluster cluster, int id, TopicDescription topic) {
        cluster.awaitReady();
        int other = 2; // the metadata prefers 1
        // With it and one other there is a majority, whichever leads.
        cluster.stop(other);
        try {
            Awaitility.await("broker " + id + " counts").atMost(LONG).until(() -> write(cluster, topic, 1));
        } finally {
            cluster.start(other);
        }
        cluster.awaitReady();
    }

    private static List<String> names(Path place) throws IOException {
        if (!Files.isDirectory(place)) {
            return List.of();
        }
        try (Stream<Path> found = Files.list(place)) {
            return found.map(each -> String.valueOf(each.getFileName())).toList();
        }
    }

    @Test
    void aFollowerThatWasAwayWhileTheLogWasPurgedComesBackUnderLoad() throws Exception {
        try (TestCluster cluster = TestCluster.start(directory, 3, SHORT_LOG)) {
            TopicDescription topic = cluster.broker(1).createTopic("flights", 1);
            writeSome(cluster, topic);
            leaveBehind(cluster, 3, topic);
            try (Load load = new Load(cluster, topic)) {
                cluster.start(3);
                awaitCopied(cluster, 3);
                load.assertRunning();
            }
            assertThat(figure(cluster.broker(3), "millrace_copies_read_bytes_total"))
                    .isPositive();
            assertServes(cluster, 3, topic);
            assertAllThere(cluster, topic);
            assertThat(names(cluster.directory(3).resolve("shards/1"))).doesNotContain("incoming", "installing");
        }
    }

    @Test
    @Nightly
    void aCopyThatWasCutOffGoesOnWhereItWas() throws Exception {
        try (TestCluster cluster = TestCluster.start(directory, 3, SHORT_LOG)) {
            TopicDescription topic = cluster.broker(1).createTopic("flights", 1);
            for (int i = 0; i < 15; i++) {
                writeSome(cluster, topic); // some files of 4 MiB
            }
            leaveBehind(cluster, 3, topic);
            Path incoming = cluster.directory(3).resolve("shards/1/incoming/log");
            try (Load load = new Load(cluster, topic)) {
                // Some seconds for each file.
                cluster.startLater(3, "cluster.copy-rate=1MiB")
                        .thenAccept(cluster::adopt)
                        .get(60, TimeUnit.SECONDS);
                Awaitility.await("some files are here")
                        .atMost(LONG)
                        .until(() -> names(incoming).size() >= 3);
                Awaitility.await("the copy is told")
                        .atMost(LONG)
                        .until(() -> cluster.describe(1).getProblemsList().stream()
                                .anyMatch(problem ->
                                        problem.contains("Shard 1 on broker 3 is being copied from broker")));
                cluster.stop(3);
                assertThat(names(incoming)).hasSizeGreaterThanOrEqualTo(3);
                cluster.start(3);
                awaitCopied(cluster, 3);
                load.assertRunning();
            }
            long stored = size(cluster.directory(3).resolve("shards/1/log"));
            assertThat(figure(cluster.broker(3), "millrace_copies_read_bytes_total"))
                    .as("read again, of " + stored)
                    .isLessThan(stored - (8L << 20));
            assertServes(cluster, 3, topic);
            assertAllThere(cluster, topic);
        }
    }

    /**
     * The shard needs the vote of the corrupt replica until the lost one has been copied from the third. Byte 100 is in a
     * data block, which a copy passes on. The last byte is in the footer, without which there is no checkpoint.
     */
    @ParameterizedTest
    @ValueSource(longs = {100, -1})
    void aLostDiskAndACorruptIndexOnTheLeaderAreBothRepaired(long position) throws IOException {
        try (TestCluster cluster = TestCluster.start(directory, 3)) {
            TopicDescription topic = cluster.createTopic(1, "flights", 1);
            for (int i = 0; i < 3; i++) {
                writeSome(cluster, topic);
            }
            cluster.stop(3);
            Files.move(cluster.directory(3), directory.resolve("lost"));
            TestBroker leader = cluster.broker(Awaitility.await("a leader")
                    .until(() -> cluster.leader(1, topic, 0), cluster.running()::containsKey));
            corruptIndex(leader, position);
            leader.internals().shards().required(1).stored().verification().ensureRead();
            Awaitility.await("the status reports the index")
                    .untilAsserted(() -> assertThat(cluster.describe(1).getProblemsList())
                            .anyMatch(
                                    problem -> problem.contains("on broker " + leader.id() + " has a corrupt index")));

            TestBroker emptied = cluster.start(3);

            Awaitility.await("the corrupt replica is rebuilt")
                    .atMost(LONG)
                    .until(() -> figure(leader, "millrace_refills_total") == 1);
            cluster.awaitNoProblems(1, LONG);
            assertThat(figure(emptied, "millrace_refills_total")).isZero();
            assertServes(cluster, 3, topic);
            assertAllThere(cluster, topic);
        }
    }

    /** Flips a byte in the largest table of shard 1, which lists the extents. A checkpoint flushes the index first. */
    private static void corruptIndex(TestBroker broker, long position) throws IOException {
        var checkpoints = broker.internals().shards().checkpoints(1);
        checkpoints.release(checkpoints.open().id());
        Path index = broker.internals().shards().paths(1).index();
        File table = DiskUse.files(index, file -> file.toString().endsWith(".sst")).stream()
                .map(Path::toFile)
                .max(Comparator.comparingLong(File::length))
                .orElseThrow();
        try (RandomAccessFile file = new RandomAccessFile(table, "rw")) {
            file.seek(Math.floorMod(position, file.length()));
            int flipped = ~file.read();
            file.seek(file.getFilePointer() - 1);
            file.write(flipped);
        }
    }

    private static long size(Path place) {
        return DiskUse.of(place, any -> true);
    }

    /** The logs are purged during each transfer of the whole shard, so no single pass can succeed. */
    @Test
    @Nightly
    void aCopyEndsAlthoughItTakesLongerThanTheLogIsRetained() {
        try (TestCluster cluster =
                TestCluster.start(directory, 3, SHORT_LOG[0], SHORT_LOG[1], "cluster.copy-rate=4MiB")) {
            TopicDescription topic = cluster.broker(1).createTopic("flights", 1);
            for (int i = 0; i < 20; i++) {
                writeSome(cluster, topic);
            }
            cluster.stop(3);
            purgeLogs(cluster, topic);
            TestBroker added = cluster.join(4);
            cluster.broker(1)
                    .admin()
                    .changeBroker(ChangeBrokerRequest.newBuilder()
                            .setChange(BrokerChange.REPLACE)
                            .setBroker(3)
                            .setSuccessor(4)
                            .build());

            AtomicLong purgeAt = new AtomicLong(4L << 20);
            Awaitility.await("all replicas are in place").atMost(LONG).until(() -> {
                long read = figure(added, "millrace_copies_read_bytes_total");
                assertThat(read).as("bytes transferred").isLessThan(2L * acknowledged * FILLING.length());
                if (read >= purgeAt.get()) {
                    purgeAt.addAndGet((long) acknowledged * FILLING.length() + (8L << 20));
                    purgeLogs(cluster, topic);
                }
                return added.internals().shards().applied(1) > 0 && areMovesDone(cluster);
            });

            assertServes(cluster, 4, topic);
            assertAllThere(cluster, topic);
        }
    }

    /** Purges all present entries of shard 1 on brokers 1 and 2. A new term closes the open segment of the Raft log. */
    private void purgeLogs(TestCluster cluster, TopicDescription topic) {
        writeSome(cluster, topic);
        List<TestBroker> both = List.of(cluster.broker(1), cluster.broker(2));
        long applied = cluster.broker(1).internals().shards().applied(1);
        Awaitility.await("the logs are purged")
                .atMost(LONG)
                .ignoreExceptionsMatching(Failures::isRetriable)
                .untilAsserted(() -> {
                    int leader = cluster.leader(1, topic, 0);
                    RatisHost raft = cluster.broker(leader).internals().shards().raft();
                    RaftVoter other = raft.replicas(1).voters().stream()
                            .filter(voter -> voter.brokerId() == 3 - leader)
                            .findFirst()
                            .orElseThrow(AssertionError::new);
                    raft.transfer(1, other, 5_000).get();
                    writeSome(cluster, topic);
                    both.forEach(each ->
                            each.internals().shards().required(1).files().checkpoint());
                    assertThat(both).allMatch(each -> firstIndex(each) > applied);
                });
    }

    @Test
    @Nightly
    void aBrokerThatComesLaterBeginsWithACopy() throws Exception {
        try (TestCluster cluster = TestCluster.start(directory, 3, SHORT_LOG)) {
            TopicDescription topic = cluster.broker(1).createTopic("flights", 1);
            leaveBehind(cluster, 3, topic);
            cluster.join(4);
            try (Load load = new Load(cluster, topic)) {
                cluster.broker(1)
                        .admin()
                        .changeBroker(ChangeBrokerRequest.newBuilder()
                                .setChange(BrokerChange.REPLACE)
                                .setBroker(3)
                                .setSuccessor(4)
                                .build());
                Awaitility.await("all replicas are in place").atMost(LONG).until(() -> areMovesDone(cluster));
                load.assertRunning();
            }
            assertThat(figure(cluster.broker(4), "millrace_copies_installed_total"))
                    .isPositive();
            assertServes(cluster, 4, topic);
            assertAllThere(cluster, topic);
        }
    }
}
