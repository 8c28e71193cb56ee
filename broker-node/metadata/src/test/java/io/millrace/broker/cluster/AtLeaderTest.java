package io.millrace.broker.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.error.Effect;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class AtLeaderTest {
    private static final int SHARD = 5;

    private final LeaderTable leaders = new LeaderTable();
    private final AtLeader atLeader = new AtLeader(leaders, System::nanoTime);

    private static long in(long millis) {
        return System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(millis);
    }

    /** A deadline of a day: only the end of the search can end the call. */
    @Test
    void aBrokerThatKnowsOfNoLeaderSaysSoInTimeForAnother() {
        assertThatThrownBy(() -> atLeader.call(SHARD, in(86_400_000), in(100), leader -> leader))
                .isInstanceOfSatisfying(FaultException.class, e -> {
                    assertThat(e.fault().code()).isEqualTo(ErrorCode.SHARD_UNAVAILABLE);
                    assertThat(e.fault().effect()).isEqualTo(Effect.NOT_WRITTEN);
                });
    }

    @Test
    void aLeaderThatIsElectedMeanwhileIsCalled() throws Exception {
        CompletableFuture<Integer> call =
                CompletableFuture.supplyAsync(() -> atLeader.call(SHARD, in(50_000), in(50_000), leader -> leader));
        leaders.announced(SHARD, 1, 3);
        assertThat(call.get(30, TimeUnit.SECONDS)).isEqualTo(3);
    }

    /** What may have been done is not left open before its deadline. */
    @Test
    void theSearchEndsNoCallThatMayHaveHadAnEffect() {
        leaders.announced(SHARD, 1, 3);
        AtomicInteger attempts = new AtomicInteger();
        long end = in(400);
        assertThatThrownBy(() -> atLeader.call(SHARD, end, in(0), leader -> {
                    attempts.incrementAndGet();
                    leaders.gone(leader);
                    throw Fault.unknown(ErrorCode.UNKNOWN_OUTCOME, "broker/3", "The connection broke.")
                            .asException();
                }))
                .isInstanceOfSatisfying(
                        FaultException.class,
                        e -> assertThat(e.fault().effect()).isEqualTo(Effect.UNKNOWN));
        assertThat(attempts).hasValue(1);
        assertThat(System.nanoTime() - end).isNotNegative();
    }
}
