package io.millrace.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.ClusterDescription;
import java.util.List;
import org.junit.jupiter.api.Test;

final class ClusterChangeTest {
    private static ClusterDescription cluster(int leader, boolean responds) {
        return new ClusterDescription(
                "c",
                List.of(new ClusterDescription.Broker(1, "a", 1, "", "active", responds, "", 3)),
                List.of(new ClusterDescription.Shard(1, "data", leader, 1, 0, List.of())),
                List.of(),
                List.of(),
                "",
                1,
                3,
                null);
    }

    @Test
    void theAbsenceOfMovesCountsOnlyIfEveryLeaderHasResponded() {
        assertThat(ClusterChange.isWhole(cluster(1, true))).isTrue();
        assertThat(ClusterChange.isWhole(cluster(1, false))).isFalse();
        assertThat(ClusterChange.isWhole(cluster(-1, true))).isFalse();
    }
}
