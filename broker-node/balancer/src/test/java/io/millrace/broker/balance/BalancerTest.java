package io.millrace.broker.balance;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.metadata.image.BrokerEntry;
import io.millrace.broker.metadata.image.BrokerTransitions;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.ShardEntry;
import io.millrace.broker.metadata.replica.ImageParts;
import io.millrace.broker.metadata.scale.BalanceChanges;
import io.millrace.broker.placement.Racks;
import io.millrace.internal.v1.MetadataPart;
import io.millrace.testing.FullStage;
import io.millrace.testing.TestSize;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The large size also simulates 100,000 and 1,000,000 partitions, which needs a heap of 2 GB. */
final class BalancerTest {
    private static final Load IDLE = new Load(0, 1_000, 1);
    private static final Load BUSY = new Load(1e6, 1 << 30, 1);

    private final BalancedCluster cluster = new BalancedCluster(1, new SplittableRandom(1));

    static IntStream sizes() {
        return TestSize.isLarge() ? IntStream.of(10_000, 100_000, 1_000_000) : IntStream.of(10_000);
    }

    @ParameterizedTest
    @MethodSource("sizes")
    @FullStage
    @Timeout(3600)
    void growsToAHundredBrokersAndBack(int partitions) {
        growAndShrink(
                100,
                partitions,
                1,
                line -> System.out.printf(Locale.ROOT, "scale: %,d partitions: %s%n", partitions, line));
    }

    @ParameterizedTest
    @ValueSource(ints = {4, 5, 6, 12})
    void growsToAFewBrokersAndBack(int brokers) {
        growAndShrink(brokers, 1_000, brokers, line -> {});
    }

    /** Traffic and sizes are log-normal: the busiest tenth of the partitions has about 40 % of the traffic. */
    private static void growAndShrink(int brokers, int partitions, long seed, Consumer<String> report) {
        SplittableRandom random = new SplittableRandom(seed);
        BalancedCluster large = new BalancedCluster(2, random);
        for (int created = 0; created < partitions; created += 20) {
            large.createTopic(20, number -> {
                double weight = Math.exp(random.nextGaussian()) / partitions;
                return new Load(3e8 * weight, (long) (1e12 * weight * Math.exp(random.nextGaussian() / 2)), 1);
            });
        }
        large.runToRest();
        // The part of all bytes that the additional brokers have in an even distribution.
        double necessary = 3.0 * large.total().bytes() * (brokers - 3) / brokers;
        large.growTo(brokers);
        // With k < 3 new brokers, only k replicas of a new shard are on them. Filling the shards copies the necessary
        // bytes, and the new brokers then still lack (3 - k) / 3 of their share, which they get as whole replicas.
        report.accept(settle(large, brokers, necessary, 1.3 + Math.max(0, 6 - brokers) / 3.0));
        large.shrinkTo(3);
        report.accept(settle(large, 3, necessary, 1.3));

        long start = BalancedCluster.cpuNanos();
        assertThat(large.candidates(large.image.servingShards().get(0), large.total(), 1))
                .isNotEmpty();
        double listMillis = (BalancedCluster.cpuNanos() - start) / 1e6;
        List<Long> passes = large.passNanos.stream().sorted().toList();
        report.accept(String.format(
                Locale.ROOT,
                "a pass takes %.1f ms (median), at most %.0f ms; ranking one of six shards takes %.0f ms",
                passes.get(passes.size() / 2) / 1e6,
                passes.get(passes.size() - 1) / 1e6,
                listMillis));
    }

    private static String settle(BalancedCluster large, int brokers, double necessaryBytes, double maxCopied) {
        large.copiedBytes = 0;
        Duration time = large.runToRest();
        double copied = (double) large.copiedBytes / necessaryBytes;
        List<Double> loads = large.relativeLoads();
        assertThat(loads)
                .hasSize(2 * brokers)
                .allSatisfy(load -> assertThat(load).isBetween(0.65, 1.35));
        assertThat(copied).as("copied bytes, as a part of the necessary ones").isLessThanOrEqualTo(maxCopied);
        assertThat(Set.copyOf(large.image.slots())).hasSize(2 * brokers);
        long metadataBytes = ImageParts.split(large.image, ClusterImage.EMPTY).stream()
                .mapToLong(MetadataPart::getSerializedSize)
                .sum();
        return String.format(
                Locale.ROOT,
                "%d brokers at rest after %d min, copied %.2f times the necessary bytes, loads %.2f to %.2f, metadata %.2f MB",
                brokers,
                time.toMinutes(),
                copied,
                Collections.min(loads),
                Collections.max(loads),
                metadataBytes / 1e6);
    }

    private void assertWaits(String reason) {
        assertThat(cluster.last.waits()).anyMatch(wait -> wait.contains(reason));
    }

    /** Returns the load of a topic whose busy partitions are all in shard 1. */
    private static Load skewed(int partition) {
        return partition % 3 == 0 ? BUSY : IDLE;
    }

    @Test
    void anIdleClusterRestsButNewBrokersGetTheirShare() {
        cluster.createTopic(24, number -> new Load(number % 3 == 0 ? 100 : 0, 1_000, 1));
        cluster.runMinutes(60);
        cluster.growTo(6);
        cluster.runMinutes(1);
        assertThat(cluster.actions).isEmpty();
        assertWaits("3 shards will be added");

        cluster.runToRest();

        assertThat(cluster.image.topics().partitionsOfShards().values())
                .hasSize(6)
                .containsOnly(4);
        assertThat(cluster.image.servingShards())
                .extracting(shard -> Collections.frequency(cluster.image.slots(), shard))
                .allMatch(slots -> slots >= 170);
    }

    @Test
    void relievesAShardOnlyIfItsLoadLasts() {
        UUID topic = cluster.createTopic(18, BalancerTest::skewed);
        cluster.runMinutes(4);
        assertWaits("is uneven");
        cluster.setLoad(topic, number -> BUSY, 10);
        cluster.runMinutes(1);
        cluster.setLoad(topic, BalancerTest::skewed, 10);
        cluster.runMinutes(4);
        assertThat(cluster.actions).isEmpty();

        cluster.runToRest();

        assertThat(cluster.relativeLoads()).allMatch(load -> Math.abs(load - 1) < 0.1);
        assertThat(cluster.copiedBytes).isEqualTo(3 * 4 * BUSY.bytes());
    }

    @Test
    void balancesTheOthersAroundOneHugePartition() {
        UUID huge = cluster.createTopic(1, number -> new Load(1e9, 1L << 40, 1));
        cluster.createTopic(30, number -> BUSY);
        cluster.growTo(6);
        cluster.runToRest();
        assertThat(cluster.shardsOf(huge)).containsExactly(1);
        assertThat(IntStream.rangeClosed(2, 6).mapToObj(cluster::load))
                .allMatch(load -> Math.abs(load.partitions() - 6) <= 1);
    }

    @Test
    void aNewBrokerIsAReplacementWhileAnotherIsDownOrDraining() {
        cluster.growTo(4);
        cluster.room.remove(2);
        cluster.runMinutes(30);
        assertWaits("broker 2 is not responding");
        cluster.room.put(2, 1L);
        cluster.apply(BrokerTransitions.setState(cluster.image, 2, BrokerEntry.State.DRAINING));
        cluster.runMinutes(30);
        assertWaits("broker 2 is draining");
        assertThat(cluster.actions).isEmpty();
    }

    @Test
    void saysWhyItMovesNothing() {
        UUID topic = cluster.createTopic(18, BalancerTest::skewed);
        cluster.obstacles.put(1, "A replica is offline.");
        cluster.runMinutes(30);
        assertWaits("offline");
        cluster.obstacles.clear();
        cluster.room.put(3, 0L);
        cluster.runMinutes(30);
        assertWaits("disk of broker 3");
        cluster.room.put(3, 1_000_000L);
        cluster.runMinutes(30);
        assertWaits("do not fit");
        cluster.room.put(3, Long.MAX_VALUE);
        cluster.setLoad(topic, BalancerTest::skewed, Candidate.MAX_ROWS + 1);
        cluster.runMinutes(30);
        assertWaits("of topic topic-0 has more than 1000000 state rows");
        cluster.exclude(topic);
        cluster.runMinutes(30);
        assertWaits("excluded from balancing");
        assertThat(cluster.actions).isEmpty();
    }

    @Test
    void movesNoReplicaToADiskThatIsTooSmall() {
        cluster.createTopic(24, number -> BUSY);
        cluster.growTo(4);
        cluster.room.put(4, 8 * BUSY.bytes());
        cluster.runToRest();
        assertThat(cluster.actions).noneMatch(Action.Place.class::isInstance);
        assertWaits("the disk of broker 4 would exceed");

        cluster.room.put(4, 20 * BUSY.bytes());
        cluster.runToRest();
        assertThat(cluster.actions).anyMatch(Action.Place.class::isInstance);
    }

    @ParameterizedTest
    @ValueSource(ints = {5, 8, 9, 10})
    void eachRemainingBrokerLeadsOneShard(int brokers) {
        SplittableRandom random = new SplittableRandom(brokers);
        cluster.createTopic(120, number -> new Load(random.nextDouble(1e6), 1 << 20, 1));
        cluster.growTo(12);
        cluster.runToRest();
        cluster.shrinkTo(brokers);
        cluster.runToRest();

        assertThat(cluster.image.shards().tailMap(1).values())
                .extracting(shard -> shard.replicas().get(0))
                .hasSize(brokers)
                .doesNotHaveDuplicates();
    }

    private Stream<Integer> racksOfShards() {
        return cluster.image.shards().values().stream()
                .map(shard -> Racks.of(cluster.image, shard.replicas()).count());
    }

    @ParameterizedTest
    @ValueSource(strings = {"aabc", "aabbcc", "aaabbbccc", "aaaaabc"})
    void spreadsEveryShardAndTheMetadataOverThreeRacks(String racks) {
        cluster.createTopic(60, number -> BUSY);
        cluster.setRacks(racks);

        cluster.runToRest();

        assertThat(racksOfShards()).containsOnly(3);
        assertThat(cluster.last.waits()).noneMatch(wait -> wait.contains("rack"));
    }

    @Test
    void separatesRacksWhileAnUnrelatedBrokerIsDownButFillsNoDisk() {
        cluster.createTopic(3, number -> BUSY);
        cluster.setRacks("aabcc");
        cluster.room.remove(4);
        cluster.room.put(5, BUSY.bytes());
        cluster.runMinutes(3);
        assertThat(cluster.actions)
                .first()
                .isEqualTo(new Action.Place(Map.of(0, List.of(1, 5, 3), 1, List.of(2, 3, 5))));

        cluster.room.put(5, Long.MAX_VALUE);
        cluster.runMinutes(1);
        assertThat(racksOfShards()).containsOnly(3);
    }

    @Test
    void saysWhyOneRackCanStopAShard() {
        cluster.setRacks("aab");
        cluster.runMinutes(30);
        assertWaits("would stop 4 shards. No replicas move, because the brokers are in only two racks");
        cluster.apply(BrokerTransitions.register(cluster.image, BrokerEntry.of(4, 4, "c", "broker-4", 1, null)));
        cluster.runMinutes(30);
        assertWaits("no broker in another rack runs");
        cluster.apply(BalanceChanges.setBalancing(cluster.image, false));
        cluster.runMinutes(1);
        assertWaits("the balancer is off");
        assertThat(cluster.actions).isEmpty();
    }

    @Test
    void doesNothingWhileItIsOff() {
        cluster.createTopic(18, BalancerTest::skewed);
        cluster.apply(BalanceChanges.setBalancing(cluster.image, false));
        cluster.growTo(6);
        cluster.runMinutes(60);
        assertThat(cluster.actions).isEmpty();
    }

    @Test
    void aReassignmentHasAtMostAMillionStateRows() {
        cluster.setLoad(cluster.createTopic(90, number -> IDLE), BalancerTest::skewed, 400_000);
        cluster.runToRest();
        assertThat(cluster.actions)
                .isNotEmpty()
                .allMatch(
                        action -> ((Action.Begin) action).request().partitions().size() <= 2);
    }

    @Test
    void cancelsAReassignmentThatCopiesNothingAndTriesOtherPartitions() {
        cluster.createTopic(18, BalancerTest::skewed);
        cluster.isCopying = false;
        cluster.runMinutes(14);
        assertThat(cluster.actions).hasSize(1);
        Action.Begin first = (Action.Begin) cluster.actions.get(0);
        cluster.runMinutes(3);
        assertThat(cluster.actions.get(1)).isInstanceOf(Action.Cancel.class);
        assertThat(((Action.Begin) cluster.actions.get(2)).request().partitions())
                .doesNotContainAnyElementsOf(first.request().partitions());
    }

    @Test
    void keepsShardsThatCannotBeEmptied() {
        cluster.growTo(6);
        cluster.runToRest();
        UUID pinned = cluster.createTopic(4, number -> IDLE);
        cluster.exclude(pinned);
        cluster.setLoad(cluster.createTopic(1, number -> IDLE), number -> IDLE, Candidate.MAX_ROWS + 1);
        cluster.shrinkTo(3);
        cluster.runMinutes(30);
        assertThat(ShardCount.inState(cluster.image, ShardEntry.State.ACTIVE))
                .isEqualTo(cluster.image.servingShards())
                .containsExactly(1, 2, 3, 4, 5);
        assertWaits("Shard 5 cannot be removed");
        assertWaits("2 shards cannot be removed");
    }

    @Test
    void aNewLeaderContinuesToFillANewShard() {
        cluster.createTopic(240, number -> BUSY);
        cluster.growTo(4);
        cluster.runMinutes(4);
        cluster.actions.clear();

        cluster.changeLeader();
        cluster.runMinutes(3);

        assertThat(cluster.last.isWorking()).isTrue();
        assertThat(cluster.actions).isNotEmpty().allMatch(Action.Begin.class::isInstance);
    }

    @Test
    void aNewLeaderReturnsRetiringShardsThatAreNeededAgain() {
        cluster.createTopic(60, number -> BUSY);
        cluster.growTo(5);
        cluster.runToRest();
        cluster.shrinkTo(3);
        cluster.runMinutes(3);
        assertThat(ShardCount.inState(cluster.image, ShardEntry.State.RETIRING)).hasSize(2);
        cluster.growTo(7);
        cluster.changeLeader();
        cluster.runToRest();
        assertThat(cluster.image.servingShards()).containsExactly(1, 2, 3, 4, 5);
        assertThat(cluster.relativeLoads()).allMatch(load -> Math.abs(load - 1) < 0.25);
    }
}
