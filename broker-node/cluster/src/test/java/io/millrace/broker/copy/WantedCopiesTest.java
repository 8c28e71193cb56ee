package io.millrace.broker.copy;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.copy.WantedCopies.Wanted;
import io.millrace.broker.ops.CopyState;
import io.millrace.testing.ManualTime;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Whoever wants a copy gets one, once, and not again at once where it went wrong. */
@Timeout(60)
class WantedCopiesTest {
    private final ManualTime time = new ManualTime();
    private final WantedCopies wanted = new WantedCopies(time);

    private Wanted next() throws InterruptedException {
        Wanted next = wanted.next(0);
        assertThat(next).isNotNull();
        return next == null ? new Wanted(-1, -1) : next;
    }

    @Test
    void oneThatIsAskedForAgainAndAgainIsMadeOnce() throws Exception {
        for (int i = 0; i < 5; i++) {
            wanted.behind(1);
            wanted.behind(2);
        }
        assertThat(wanted.count()).isEqualTo(2);
        assertThat(wanted.state(2)).isEqualTo(new CopyState("is waiting to be copied", ""));
        Wanted first = next();
        assertThat(first).isEqualTo(new Wanted(1, -1));
        wanted.behind(1); // while it is copied
        wanted.progress("half");
        assertThat(wanted.state(1)).isEqualTo(new CopyState("half", ""));
        wanted.done(first, null);
        assertThat(next().shard()).isEqualTo(2);
        assertThat(wanted.next(0)).isNull();
        assertThat(wanted.state(1)).isEqualTo(CopyState.NONE);
    }

    @Test
    void oneThatFailedIsLeftAloneForAMoment() throws Exception {
        assertThat(wanted.order(1, 7)).isNull();
        Wanted first = next();
        assertThat(first.isOrdered()).isTrue();
        wanted.done(first, "no space");
        assertThat(wanted.state(1)).isEqualTo(new CopyState("", "no space"));
        assertThat(wanted.order(1, 7)).isEqualTo("no space");
        wanted.behind(1);
        assertThat(wanted.next(0)).isNull();
        time.advance(Duration.ofSeconds(3));
        assertThat(wanted.order(1, 7)).isNull();
        wanted.done(next(), null);
        assertThat(wanted.state(1)).isEqualTo(CopyState.NONE);
    }

    @Test
    void oneThatNobodyWantsAnyMoreIsForgotten() throws Exception {
        long minute = Duration.ofMinutes(1).toNanos();
        assertThat(wanted.isForgotten(1, minute)).isTrue();
        wanted.behind(1);
        assertThat(wanted.isForgotten(1, minute)).isFalse();
        wanted.done(next(), "not reached");
        time.advance(Duration.ofSeconds(59));
        assertThat(wanted.isForgotten(1, minute)).isFalse();
        time.advance(Duration.ofSeconds(2));
        assertThat(wanted.isForgotten(1, minute)).isTrue();
        assertThat(wanted.state(1)).as("old news").isEqualTo(CopyState.NONE);
    }

    @Test
    void whatIsBarredIsGivenUpAndNotBegun() throws Exception {
        wanted.behind(1);
        Wanted active = next();
        CompletableFuture<Boolean> barred = CompletableFuture.supplyAsync(() -> {
            try {
                return wanted.bar(1, TimeUnit.SECONDS.toNanos(30));
            } catch (InterruptedException e) {
                throw new AssertionError(e);
            }
        });
        while (!wanted.isGivenUp(1)) {
            Thread.onSpinWait();
        }
        assertThat(barred).isNotDone();
        wanted.done(active, null);
        assertThat(barred.get(30, TimeUnit.SECONDS)).isTrue();
        wanted.behind(1);
        assertThat(wanted.next(0)).isNull();
        wanted.unbar(1);
        wanted.behind(1);
        assertThat(next().shard()).isEqualTo(1);
        assertThat(wanted.bar(1, 0)).as("it is still copied").isFalse();
        assertThat(wanted.isGivenUp(1)).isFalse();
    }

    @Test
    void theLeaderMustSaySoAgain() throws Exception {
        wanted.behind(1);
        long made = time.getAsLong();
        assertThat(wanted.awaitBehind(1, made, 0)).isFalse();
        time.advance(Duration.ofMillis(1));
        wanted.behind(1);
        assertThat(wanted.awaitBehind(1, made, 0)).isTrue();
        wanted.close();
        assertThat(wanted.awaitBehind(1, made, 0)).isFalse();
        assertThat(wanted.next(Long.MAX_VALUE / 4)).isNull();
    }
}
