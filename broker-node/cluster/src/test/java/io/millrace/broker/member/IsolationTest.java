package io.millrace.broker.member;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.login.MetadataState;
import io.millrace.broker.metadata.image.ShardEntry;
import io.millrace.broker.ops.BrokerStatus;
import io.millrace.broker.ops.Reach;
import io.millrace.replication.Leadership;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** This is broker 1. It has replicas of the shards 0 and 1, but not of shard 2. */
class IsolationTest {
    private static final List<ShardEntry> SHARDS = List.of(
            new ShardEntry(0, ShardEntry.Kind.METADATA, List.of(1, 2, 3)),
            new ShardEntry(1, ShardEntry.Kind.DATA, List.of(1, 2, 3)),
            new ShardEntry(2, ShardEntry.Kind.DATA, List.of(3, 4, 5)));

    private final Isolation isolation = new Isolation();
    private long now;
    private boolean leadsAny;
    private Set<Integer> led = Set.of(0, 1, 2);
    private Set<Integer> leaderless = Set.of();
    private Set<Integer> silent = Set.of();
    private Set<Integer> stopped = Set.of();
    private Set<Integer> followed = Set.of();

    private Reach after(Duration time) {
        Isolation.Sample sample = new Isolation.Sample(
                SHARDS,
                led.contains(0),
                leadsAny,
                led::contains,
                leaderless::contains,
                broker -> !silent.contains(broker) && !stopped.contains(broker),
                silent::contains,
                followed::contains);
        isolation.observe(now, sample);
        now += time.toNanos();
        isolation.observe(now, sample);
        return isolation.reach(false);
    }

    @Test
    void aBrokerThatIsCutOffReleasesAllClientsUntilItReachesALeader() {
        silent = Set.of(2, 3, 4, 5);
        led = Set.of();

        assertThat(after(Isolation.PATIENCE.minusNanos(1))).isEqualTo(Reach.FULL);
        assertThat(after(Duration.ofNanos(1))).isEqualTo(new Reach(true, Set.of(), false));
        assertThat(after(Isolation.LONG_PATIENCE)).isEqualTo(new Reach(true, Set.of(0, 1, 2), true));
        assertThat(isolation.reach(true)).isEqualTo(new Reach(false, Set.of(0, 1, 2), false));

        silent = Set.of();
        led = Set.of(0, 1, 2);
        assertThat(after(Duration.ZERO)).isEqualTo(Reach.FULL);
    }

    @Test
    void anElectionAfterAFrozenLeaderHasNoEffect() {
        silent = Set.of(2);
        led = Set.of(2);
        var _ = after(Isolation.PATIENCE.minusNanos(1));
        assertThat(isolation.shouldLeave(false)).isFalse();
        assertThat(isolation.declinesLeadership()).isTrue();

        led = Set.of(0, 1, 2);
        assertThat(after(Duration.ofMinutes(1))).isEqualTo(Reach.FULL);
        assertThat(isolation.declinesLeadership()).isFalse();
    }

    @Test
    void aBrokerThatIsCutFromTheMetadataKeepsItsKafkaClientsWhileItLeads() {
        silent = Set.of(2);
        led = Set.of(1, 2);
        leadsAny = true;
        assertThat(after(Isolation.LONG_PATIENCE)).isEqualTo(new Reach(false, Set.of(0), false));
        assertThat(isolation.shouldLeave(false)).isTrue();

        leadsAny = false;
        assertThat(after(Isolation.PATIENCE).isStranded()).isTrue();
    }

    @Test
    void theLeaderOfTheMetadataLeavesOnlyIfTheOtherEndOfTheCutDoesNot() {
        silent = Set.of(2);
        led = Set.of(0, 2);
        leadsAny = true;
        var _ = after(Isolation.LONG_PATIENCE.minusNanos(1));
        assertThat(isolation.shouldLeave(false)).isTrue();
        assertThat(isolation.shouldLeave(true)).isFalse();

        var _ = after(Duration.ofNanos(1));
        assertThat(isolation.shouldLeave(true)).isTrue();
    }

    @Test
    void aLeaderThatOthersFollowIsUnreachableAlthoughItNeverBecameSilent() {
        stopped = Set.of(2);
        led = Set.of(0, 2);
        leadsAny = true;
        assertThat(after(Isolation.LONG_PATIENCE)).isEqualTo(Reach.FULL);

        followed = Set.of(2, 3);
        assertThat(after(Isolation.LONG_PATIENCE)).isEqualTo(new Reach(false, Set.of(1), false));
        assertThat(isolation.shouldLeave(false)).isTrue();

        // Both ends of the cut have transferred their shards.
        isolation.leadershipLeft();
        followed = Set.of(3);
        led = Set.of(0, 1, 2);
        assertThat(after(Duration.ofMinutes(1))).isEqualTo(Reach.FULL);
        assertThat(isolation.declinesLeadership()).isTrue();

        stopped = Set.of();
        var _ = after(Duration.ZERO);
        assertThat(isolation.declinesLeadership()).isFalse();
    }

    @Test
    void aShardWithoutAMajorityIsNoReasonToLeave() {
        silent = Set.of(4, 5);
        led = Set.of(0, 1);

        assertThat(after(Duration.ofMinutes(1))).isEqualTo(Reach.FULL);
        assertThat(isolation.shouldLeave(false)).isFalse();
    }

    @Test
    void shardsThatAConnectedMajorityReportsWithoutALeaderIsolateNoBroker() {
        silent = Set.of(3);
        led = Set.of(1);
        leaderless = Set.of(0, 2);

        assertThat(after(Duration.ofMinutes(1))).isEqualTo(Reach.FULL);
        assertThat(isolation.shouldLeave(false)).isFalse();
        assertThat(isolation.declinesLeadership()).isFalse();
    }

    @Test
    void withoutAMajorityOfTheMetadataTheOtherShardsKeepTheirClients() {
        stopped = Set.of(2, 3);
        led = Set.of(2);

        assertThat(after(Duration.ofMinutes(1))).isEqualTo(Reach.FULL);
    }

    @Test
    void theSurvivorOfStoppedBrokersKeepsItsAmqpClients() {
        stopped = Set.of(2, 3, 4, 5);
        followed = Set.of(2);
        led = Set.of();

        assertThat(after(Duration.ofMinutes(1))).isEqualTo(new Reach(true, Set.of(), false));
    }

    @Test
    void electionsOfTheMetadataCauseNoWithdrawal() {
        for (int election = 0; election < 3; election++) {
            led = Set.of(1, 2);
            assertThat(after(Isolation.METADATA_PATIENCE.minusNanos(1))).isEqualTo(Reach.FULL);
            assertThat(isolation.shouldWithdraw()).isFalse();
            assertThat(isolation.metadataState(false)).isEqualTo(MetadataState.UNCONFIRMED);
            led = Set.of(0, 1, 2);
            assertThat(after(Duration.ofSeconds(1))).isEqualTo(Reach.FULL);
        }
    }

    private void assertWithdrawn(boolean expected) {
        assertThat(isolation.metadataState(false))
                .isEqualTo(expected ? MetadataState.OUTDATED : MetadataState.UNCONFIRMED);
        assertThat(isolation.reach(false).isStranded()).isEqualTo(expected);
    }

    @Test
    void aBrokerIsOutdatedAndStrandedOnlyWhileOthersCanReplaceIt() {
        led = Set.of(1, 2);
        var _ = after(Isolation.METADATA_PATIENCE);
        assertThat(isolation.shouldWithdraw()).isTrue();
        assertWithdrawn(false);

        isolation.withdrew(true);
        assertWithdrawn(true);
        isolation.withdrew(false);
        assertWithdrawn(false);
        isolation.withdrew(true);
        assertThat(isolation.metadataState(true)).isEqualTo(MetadataState.CURRENT);
        assertThat(isolation.reach(true)).isEqualTo(Reach.FULL);

        led = Set.of(0, 1, 2);
        var _ = after(Duration.ZERO);
        assertWithdrawn(false);
        // A transfer can end after the metadata has returned.
        isolation.withdrew(true);
        assertWithdrawn(false);
    }

    @Test
    void aReplicaOfTheMetadataWithoutALeaderDoesNotFollow() {
        BrokerStatus follower = LeaderStates.status(LeaderStates.follower(0, 2, ""));
        BrokerStatus candidate = LeaderStates.status(LeaderStates.follower(0, Leadership.NO_LEADER, ""));
        BrokerStatus other = LeaderStates.status(LeaderStates.follower(1, 2, ""));

        assertThat(List.of(follower, candidate, other))
                .map(Isolation::followsMetadata)
                .containsExactly(true, false, true);
    }

    @Test
    void leadershipReturnsWhenTheSilenceEndsOrAfterALimit() {
        silent = Set.of(2);
        isolation.leadershipLeft();
        var _ = after(Isolation.MAX_DECLINE.minusNanos(1));
        assertThat(isolation.declinesLeadership()).isTrue();
        var _ = after(Duration.ofNanos(1));
        assertThat(isolation.declinesLeadership()).isFalse();

        isolation.leadershipLeft();
        silent = Set.of();
        var _ = after(Duration.ZERO);
        assertThat(isolation.declinesLeadership()).isFalse();
    }
}
