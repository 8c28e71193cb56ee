package io.millrace.broker.metadata.routing;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.cluster.LeaderTable;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.error.ErrorCode;
import io.millrace.replication.Leadership;
import io.millrace.replication.Leadership.Role;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;

class RoutesTest {
    private static final int SELF = 1;
    private static final int SHARD = 5;

    private final Map<Integer, Leadership> own = new HashMap<>();
    private final Routes routes =
            Routes.inCluster(SELF, own::get, new LeaderTable(), () -> ClusterImage.EMPTY, () -> true, () -> false);

    @Test
    void aReplicaThatWasJustElectedTakesWhatIsToBeWrittenAndAnswersNothingYet() {
        own.put(SHARD, new Leadership(3, Role.ELECTED, "b1-1"));
        assertThat(routes.takesWrites(SHARD)).isTrue();
        assertThat(Objects.requireNonNull(routes.elsewhere(SHARD, "t/0")).code())
                .isEqualTo(ErrorCode.SHARD_UNAVAILABLE);
        own.put(SHARD, new Leadership(3, Role.LEADING, "b1-1"));
        assertThat(routes.takesWrites(SHARD)).isTrue();
        assertThat(routes.elsewhere(SHARD, "t/0")).isNull();
    }

    @Test
    void oneThatFollowsOrIsNotHereTakesNothing() {
        own.put(SHARD, new Leadership(3, Role.FOLLOWING, "b2-1"));
        assertThat(routes.takesWrites(SHARD)).isFalse();
        assertThat(routes.takesWrites(SHARD + 1)).isFalse();
    }
}
