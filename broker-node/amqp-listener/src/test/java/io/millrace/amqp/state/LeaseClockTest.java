package io.millrace.amqp.state;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntConsumer;
import org.junit.jupiter.api.Test;

final class LeaseClockTest {
    private final LeaseClock clock = new LeaseClock(Duration.ofSeconds(15), 0);
    private final List<Integer> requests = new ArrayList<>();

    /** Reads the clock each second for a minute. Returns the second in which the leases are ending; -1: none. */
    private int run(IntConsumer leader) {
        for (int second = 1; second <= 60; second++) {
            if (clock.isEnding(SECONDS.toNanos(second))) {
                return second;
            }
            if (clock.isDue(SECONDS.toNanos(second))) {
                clock.requested(SECONDS.toNanos(second));
                requests.add(second);
                leader.accept(second);
            }
        }
        return -1;
    }

    @Test
    void leasesOutlastAnElection() {
        assertThat(run(second -> clock.answered(SECONDS.toNanos(second), second >= 12)))
                .isEqualTo(-1);
        assertThat(requests).startsWith(5, 6, 7, 8, 9, 10, 11, 12, 17, 22);
    }

    @Test
    void leasesEndTwoSecondsEarlyIfTheLeaderDoesNotAnswer() {
        assertThat(run(second -> {})).isEqualTo(13);
        assertThat(requests).containsExactly(5, 8, 11);
    }

    @Test
    void aLeaseCountsFromItsRequest() {
        assertThat(run(second -> {
                    if (second == 11) {
                        clock.answered(SECONDS.toNanos(5), true);
                    }
                }))
                .isEqualTo(18);
    }

    @Test
    void aLateAnswerDoesNotShortenNewerLeases() {
        clock.requested(SECONDS.toNanos(5));
        clock.idle(SECONDS.toNanos(20));
        clock.answered(SECONDS.toNanos(5), true);
        assertThat(run(second -> {})).isEqualTo(33);
    }
}
