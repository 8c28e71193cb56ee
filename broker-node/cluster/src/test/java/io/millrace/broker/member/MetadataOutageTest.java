package io.millrace.broker.member;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.cluster.BrokerAddresses;
import io.millrace.broker.login.MetadataState;
import io.millrace.broker.metadata.image.ShardEntry;
import io.millrace.broker.ops.BrokerStatus;
import io.millrace.broker.ops.Build;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class MetadataOutageTest {
    private boolean isCurrent;
    private boolean canWithdraw = true;
    private int attempts;
    private final MetadataOutage outage = new MetadataOutage(() -> isCurrent, () -> {
        attempts++;
        return canWithdraw;
    });

    private MetadataState after(int checks) {
        IntStream.range(0, checks).forEach(check -> outage.check());
        return outage.state();
    }

    private static BrokerStatus leaderOf(int shard) {
        return new BrokerStatus(
                1,
                List.of(LeaderStates.of(shard, 1, 2, List.of(), false)),
                Map.of(),
                BrokerAddresses.NONE,
                Build.OWN,
                0,
                false,
                OptionalLong.empty());
    }

    @Test
    void onlyAReplicaOfTheMetadataShowsThatItHasALeader() {
        assertThat(MetadataOutage.knowsLeader(leaderOf(ShardEntry.METADATA_SHARD)))
                .isTrue();
        assertThat(MetadataOutage.knowsLeader(leaderOf(1))).isFalse();
        assertThat(MetadataOutage.follows(leaderOf(1))).isTrue();
    }

    @Test
    void electionsCauseNoTransfer() {
        for (int election = 0; election < 3; election++) {
            isCurrent = false;
            assertThat(after(MetadataOutage.PATIENCE_CHECKS - 1)).isEqualTo(MetadataState.UNCONFIRMED);
            isCurrent = true;
            assertThat(after(1)).isEqualTo(MetadataState.CURRENT);
        }

        assertThat(attempts).isZero();
    }

    @Test
    void aBrokerIsOutdatedOnlyWhileOthersCanReplaceIt() {
        assertThat(after(MetadataOutage.PATIENCE_CHECKS)).isEqualTo(MetadataState.OUTDATED);

        canWithdraw = false;
        assertThat(after(1)).isEqualTo(MetadataState.UNCONFIRMED);

        canWithdraw = true;
        assertThat(after(1)).isEqualTo(MetadataState.OUTDATED);

        isCurrent = true;
        assertThat(after(0)).isEqualTo(MetadataState.CURRENT);
    }
}
