package io.millrace.broker.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.cluster.LeaderTable;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.metadata.routing.Routes;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class ElectionsTest {
    private static final int SELF = 9;

    private final LeaderTable leaders = new LeaderTable();
    private final AtomicLong now = new AtomicLong();
    private final Elections elections = new Elections(
            new Partitions(
                    () -> ClusterImage.EMPTY,
                    shard -> null,
                    Routes.inCluster(SELF, shard -> null, leaders, () -> ClusterImage.EMPTY, () -> true, () -> false)),
            now::get);

    @Test
    void waitsUntilEachShardHasALeader() {
        leaders.announced(1, 5, 2);
        assertThat(elections.ended(Set.of(1))).isCompleted();
        leaders.gone(2);
        CompletableFuture<Void> both = elections.ended(Set.of(1, 2));
        leaders.announced(2, 1, 3);
        assertThat(both).isNotDone();
        leaders.announced(1, 6, 3);
        assertThat(both).isCompleted();
    }

    @Test
    void waitsOnceForAShardThatStaysWithoutLeader() {
        CompletableFuture<Void> first = elections.ended(Set.of(1));
        assertThat(first).isNotDone();
        now.addAndGet(Elections.LIMIT.toNanos());
        assertThat(elections.ended(Set.of(1))).isCompleted();
        assertThat(first.orTimeout(30, TimeUnit.SECONDS).join()).isNull();

        leaders.announced(1, 5, 2);
        assertThat(elections.ended(Set.of(1))).isCompleted();
        leaders.gone(2);
        assertThat(elections.ended(Set.of(1))).as("after the next loss").isNotDone();
    }
}
