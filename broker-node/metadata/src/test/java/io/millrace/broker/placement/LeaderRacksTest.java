package io.millrace.broker.placement;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.metadata.image.BrokerEntry;
import io.millrace.broker.metadata.image.ClusterImage;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** Brokers 1, 2 and 3 are in the racks a, b and c. */
final class LeaderRacksTest {
    private static final ClusterImage IMAGE = Images.of(
            Map.of(1, broker(1, "a"), 2, broker(2, "b"), 3, broker(3, "c")),
            Map.of(
                    0,
                    List.of(3, 1, 2),
                    1,
                    List.of(1, 2, 3),
                    2,
                    List.of(3, 1, 2),
                    3,
                    List.of(3, 1, 2),
                    4,
                    List.of(2, 3, 1)));

    private static BrokerEntry broker(int id, String rack) {
        return Images.broker(id, 1, BrokerEntry.State.ACTIVE, rack);
    }

    private static List<List<Integer>> candidates(String... racks) {
        return List.copyOf(new TreeMap<>(new LeaderRacks(List.of(racks)).candidates(IMAGE)).values());
    }

    @Test
    void thePreferredLeaderLeadsIfNoReplicaIsInTheRacks() {
        assertThat(candidates())
                .isEqualTo(List.of(List.of(3), List.of(1), List.of(3), List.of(3), List.of(2)))
                .isEqualTo(candidates("unknown"));
    }

    @Test
    void onlyTheShardsOfOtherRacksMoveAndAreDividedEvenly() {
        assertThat(candidates("a", "b"))
                .isEqualTo(List.of(List.of(1, 2), List.of(1, 2), List.of(1, 2), List.of(2, 1), List.of(2, 1)));
    }
}
