package io.millrace.it.upgrade;

import static io.millrace.it.upgrade.UpgradedCluster.EVENTUALLY;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.linesOf;
import static org.junit.jupiter.api.Assertions.assertAll;

import io.millrace.broker.metadata.image.Formats;
import io.millrace.client.Admin;
import io.millrace.client.ClientConfig;
import io.millrace.client.MessagePage;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.MillraceException;
import io.millrace.client.NewTopic;
import io.millrace.client.OffsetRange;
import io.millrace.client.Placement;
import io.millrace.client.Producer;
import io.millrace.client.ProducerRecord;
import io.millrace.client.QueueInspector;
import io.millrace.client.QueueSettings;
import io.millrace.client.TopicDescription;
import io.millrace.error.ErrorCode;
import io.millrace.it.check.HistoryChecker;
import io.millrace.it.cluster.ForkedCluster;
import io.millrace.it.load.ReleasedClients;
import io.millrace.it.load.Workload;
import io.millrace.testing.AlsoNightly;
import io.millrace.testing.FullStage;
import io.millrace.testing.Nightly;
import io.millrace.testing.Release;
import io.millrace.testing.TestSize;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Three brokers under load are upgraded from a release one after the other, downgraded, and upgraded again. After the
 * upgrade is finalized, every feature must work on the data that the release has stored.
 */
@FullStage
@Timeout(900)
class UpgradeIT {
    static final String LOAD = "t";

    /** Records per second. The busy rate saturates two cores, so it lasts only for one step. */
    private static final int RATE = 30;

    private static final int BUSY_RATE = 2_000;
    private static final int PRODUCERS = 2;
    private static final int PARTITIONS = 6;
    private static final Duration RECOVERY = Duration.ofSeconds(60);
    private static final Pattern TRANSFER = Pattern.compile("Transferred leadership of shard [1-9]");

    @TempDir
    Path directory;

    @Test
    @AlsoNightly
    void aRollingUpgradeFromTheLastReleaseLosesNothing() throws Exception {
        upgradeFrom(Release.LATEST);
    }

    @Test
    @Nightly
    void theClientsOfBothReleasesContinueDuringARollingUpgrade() throws Exception {
        try (UpgradedCluster cluster = new UpgradedCluster(directory, Release.LATEST);
                Workload load = startLoad(cluster.brokers, LOAD, RATE)) {
            ForkedCluster brokers = cluster.brokers;
            brokers.createTopic(NewTopic.of(ReleasedClients.TOPIC, 1));
            try (ReleasedClients released = new ReleasedClients(Release.LATEST, brokers.bootstrap(), directory)) {
                released.awaitProgress();
                for (int id : brokers.ids()) {
                    restart(cluster, id, null, load);
                    released.awaitProgress();
                }
                released.finish();
            }
            check(load);
        }
    }

    static Stream<Release> olderReleases() {
        return Stream.of(Release.values()).filter(release -> release != Release.LATEST);
    }

    @Nightly
    @ParameterizedTest
    @MethodSource("olderReleases")
    void aRollingUpgradeFromAnOlderReleaseLosesNothing(Release release) throws Exception {
        upgradeFrom(release);
    }

    private void upgradeFrom(Release release) throws Exception {
        try (UpgradedCluster cluster = new UpgradedCluster(directory, release)) {
            ForkedCluster brokers = cluster.brokers;
            brokers.awaitHealthy();
            NewFeatures features = new NewFeatures(cluster);
            try (Workload load = startLoad(brokers, LOAD, RATE)) {
                for (int id : brokers.ids()) {
                    restart(cluster, id, null, load);
                    brokers.ids().forEach(broker -> inspect(cluster, broker, broker <= id));
                }
                features.assertDataUnchanged();

                // One broker has a replica of every shard, so it reads all that this build has written.
                List<Integer> downgraded = TestSize.of(List.of(1), brokers.ids());
                downgraded.forEach(id -> restart(cluster, id, release, load));
                features.assertDataUnchanged();

                downgraded.forEach(id -> restart(cluster, id, null, load));
                assertThat(cluster.client.admin().finalizeFormats()).isEqualTo(Formats.NEWEST);
                cluster.enableAllProtocols();
                restartWhileBusy(cluster);
                assertAll(features::useAll, () -> check(load));
            }
        }
    }

    /** Although its log never stops growing, a broker transfers its leadership, and becomes ready again. */
    private static void restartWhileBusy(UpgradedCluster cluster) {
        try (Workload busy = startLoad(cluster.brokers, "busy", BUSY_RATE)) {
            // Broker 1 has just been restarted, and may lead no shard yet.
            boolean transferred = Stream.of(2, 3, 1).anyMatch(id -> restart(cluster, id, null, busy) > 0);
            assertThat(transferred)
                    .as("a broker transferred the leadership of a data shard when it stopped")
                    .isTrue();
            check(busy);
        }
    }

    private static Workload startLoad(ForkedCluster cluster, String topic, int rate) {
        cluster.awaitHealthy();
        cluster.createTopic(NewTopic.of(topic, PARTITIONS).replicatedBy(3));
        Workload load = new Workload(
                cluster.bootstrap(), topic, new Workload.Size(PRODUCERS, 1, PARTITIONS, 24, rate / PRODUCERS, 200));
        load.start();
        try {
            load.awaitProgress(RECOVERY);
        } catch (RuntimeException e) {
            load.close();
            throw e;
        }
        return load;
    }

    private static void check(Workload load) {
        load.awaitProgress(RECOVERY);
        load.finish();
        assertThat(HistoryChecker.violations(load.history())).isEmpty();
        assertThat(load.history().acknowledged()).isPositive();
    }

    /**
     * Restarts a broker, and waits until the cluster has recovered. Returns how many data shards it transferred.
     *
     * @param build null: the build under test
     */
    private static long restart(UpgradedCluster cluster, int id, @Nullable Release build, Workload load) {
        ForkedCluster brokers = cluster.brokers;
        long before = transfers(brokers, id);
        brokers.stop(id);
        long transferred = transfers(brokers, id) - before;
        cluster.install(id, build);
        brokers.restart(id);
        brokers.awaitReady(id);
        brokers.awaitWhole();
        load.awaitProgress(RECOVERY);
        brokers.ids().forEach(broker -> createAndDeleteTopic(brokers.bootstrap(broker)));
        return transferred;
    }

    /** Counts the transfers of data shards in a broker's log. Clients cannot tell a transfer from a fast election. */
    private static long transfers(ForkedCluster cluster, int id) {
        return linesOf(cluster.log(id), StandardCharsets.UTF_8).stream()
                .filter(TRANSFER.asPredicate())
                .count();
    }

    /** An upgraded broker searches at older leaders too. Other inspections are right, or name the older release. */
    private static void inspect(UpgradedCluster cluster, int broker, boolean isUpgraded) {
        String bootstrap = cluster.brokers.bootstrap(broker);
        boolean mayBeUnsupported = !cluster.hadFormats3();
        try (MillraceClient client = Millrace.connect(
                ClientConfig.builder().bootstrap(bootstrap).forward(true).build())) {
            client.queues().createIfAbsent("q", LOAD, true, QueueSettings.DEFAULT);
            QueueInspector queue = client.queues().inspect("q");
            for (int number = 0; number < PARTITIONS; number++) {
                List<OffsetRange> first = List.of(OffsetRange.of(number, 0));
                MessagePage.Position start = new MessagePage.Position(number, 0);
                attempt(
                        mayBeUnsupported && !isUpgraded,
                        () -> assertThat(client.search(LOAD)
                                        .ranges(first)
                                        .run(record -> {})
                                        .scannedOffsets())
                                .isOne());
                attempt(
                        mayBeUnsupported,
                        () -> assertThat(queue.browse(QueueInspector.View.READY, start, 1)
                                        .messages())
                                .hasSize(1));
                attempt(
                        mayBeUnsupported,
                        () -> assertThat(queue.resolve(
                                                QueueInspector.Action.RETURN,
                                                new QueueInspector.Selection(first, null, null))
                                        .skipped())
                                .isOne());
            }
            // The list does not wait for a shard that is changing its leader.
            attempt(
                    mayBeUnsupported,
                    () -> EVENTUALLY.untilAsserted(
                            () -> assertThat(queue.consumers().problems())
                                    .allMatch(problem -> mayBeUnsupported && problem.contains("older release"))));
        }
    }

    private static void attempt(boolean mayBeUnsupported, Runnable check) {
        try {
            check.run();
        } catch (MillraceException e) {
            if (!mayBeUnsupported || e.code() != ErrorCode.UNSUPPORTED_VERSION) {
                throw e;
            }
        }
    }

    /** A topic is usable when its creation is answered, whichever releases the brokers run. */
    private static void createAndDeleteTopic(String bootstrap) {
        try (MillraceClient client = Millrace.connect(bootstrap);
                Producer producer = client.newProducer()) {
            Admin admin = client.admin();
            TopicDescription topic =
                    admin.createTopic(NewTopic.of("temporary", 3).placedBy(Placement.MODULO));
            if (admin.describeCluster().formats() >= 2) {
                topic = admin.addPartitions("temporary", PARTITIONS);
            }
            IntStream.range(0, topic.partitions().size())
                    .mapToObj(number -> producer.send(
                            ProducerRecord.of("temporary", new byte[1]).toPartition(number)))
                    .toList()
                    .forEach(sent -> assertThat(sent.join().offset()).isZero());
            admin.deleteTopic("temporary");
        }
    }
}
