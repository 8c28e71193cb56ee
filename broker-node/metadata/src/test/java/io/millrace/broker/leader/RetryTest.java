package io.millrace.broker.leader;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.cluster.LeaderTable;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** When the next attempt runs, on an event loop with simulated time. */
final class RetryTest {
    private static final int SHARD = 5;

    private final EmbeddedChannel loop = new EmbeddedChannel();
    private final LeaderTable leaders = new LeaderTable();
    private final Retry retry = new Retry(leaders, () -> SHARD, System::nanoTime, 0);
    private int attempts;

    @BeforeEach
    void freezeTime() {
        loop.freezeTime();
    }

    private void schedule() {
        retry.schedule(loop.eventLoop(), () -> attempts++);
    }

    /** Returns the milliseconds until the next attempt, up to a second. */
    private int awaitAttempt() {
        int before = attempts;
        int millis = 0;
        for (loop.runPendingTasks(); attempts == before && millis < 1_000; loop.runPendingTasks()) {
            loop.advanceTimeBy(1, TimeUnit.MILLISECONDS);
            millis++;
        }
        return millis;
    }

    private int nextDelay() {
        schedule();
        return awaitAttempt();
    }

    @Test
    void theDelayDoublesUpToItsMaximumUntilItIsReset() {
        assertThat(IntStream.range(0, 7).map(any -> nextDelay())).containsExactly(10, 20, 40, 80, 160, 300, 300);
        assertThat(IntStream.range(0, 100).map(any -> nextDelay())).containsOnly(300);
        retry.reset();
        assertThat(nextDelay()).isEqualTo(10);
    }

    @Test
    void aNewLeaderEndsTheDelayAndTheAttemptRunsOnce() {
        schedule();
        leaders.announced(SHARD, 1, 3);
        assertThat(awaitAttempt()).isZero();
        leaders.announced(SHARD, 2, 4);
        awaitAttempt();
        assertThat(attempts).isEqualTo(1);
    }

    @Test
    void aLeaderThatWasElectedDuringTheAttemptIsTriedAtOnce() {
        leaders.announced(SHARD, 1, 3);
        assertThat(nextDelay()).isZero();
        assertThat(nextDelay()).isEqualTo(20);
    }

    @Test
    void otherChangesDoNotEndTheDelay() {
        leaders.announced(SHARD, 1, 3);
        nextDelay();
        schedule();
        leaders.announced(SHARD + 1, 1, 4);
        leaders.gone(3);
        assertThat(awaitAttempt()).isEqualTo(20);
    }
}
