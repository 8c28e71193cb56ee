package io.millrace.broker.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.millrace.broker.cluster.LeaderTable;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.metadata.routing.Routes;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

final class LeaderWaitTest {
    private static final int SELF = 1;

    /** Longer than any test may take: only news can end the wait. */
    private static final long FOR_EVER = TimeUnit.MINUTES.toMillis(10);

    private final LeaderTable leaders = new LeaderTable();
    private final AtomicInteger answers = new AtomicInteger();
    private final LeaderWait wait = new LeaderWait(
            new Partitions(
                    () -> ClusterImage.EMPTY,
                    shard -> null,
                    Routes.inCluster(SELF, shard -> null, leaders, () -> ClusterImage.EMPTY, () -> true, () -> false)),
            Runnable::run,
            FOR_EVER);

    private void ask(long mostMillis, Integer... shards) {
        wait.then(List.of(shards), mostMillis, answers::incrementAndGet);
    }

    @Test
    void answersAtOnceWhereNothingIsMissingOrNobodyWantsToWait() {
        leaders.announced(1, 1, 2);
        ask(FOR_EVER, 1);
        assertThat(answers).hasValue(1);
        ask(0, 1, 2);
        assertThat(answers).hasValue(2);
        ask(FOR_EVER);
        assertThat(answers).hasValue(3);
    }

    @Test
    void answersOnceWhenOneOfTheMissingLeadersIsKnown() {
        leaders.announced(1, 1, 2);
        ask(FOR_EVER, 1, 2, 3);
        leaders.announced(1, 2, 3);
        assertThat(answers).as("that was known before").hasValue(0);
        leaders.announced(2, 1, 3);
        assertThat(answers).hasValue(1);
        leaders.announced(3, 1, 3);
        assertThat(answers).hasValue(1);
    }

    @Test
    void answersWhenTheTimeIsOver() {
        ask(1, 1);
        await().untilAtomic(answers, org.hamcrest.Matchers.equalTo(1));
        leaders.announced(1, 1, 2);
        assertThat(answers).hasValue(1);
    }

    @Test
    void waitsNoLongerThanTheBrokerAllows() {
        new LeaderWait(wait.partitions(), Runnable::run, 1).then(List.of(1), FOR_EVER, answers::incrementAndGet);
        await().untilAtomic(answers, org.hamcrest.Matchers.equalTo(1));
    }
}
