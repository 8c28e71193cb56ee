package io.millrace.amqp.state;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** When a batch waits for the requests that follow a burst of responses. */
final class LingerTest {
    private static final int MIN_BURST = 16;

    private final Linger linger = new Linger(MIN_BURST, Duration.ofMillis(4));

    /** The monotonic clock has no fixed origin: this one overflows after 50 ms. */
    private static long at(int millis) {
        return Long.MAX_VALUE + TimeUnit.MILLISECONDS.toNanos(millis - 50L);
    }

    @Test
    void fewConfirmsCauseNoWait() {
        assertThat(linger.remainingNanos(1, at(0))).isZero();
        linger.responded(MIN_BURST - 1, at(0));
        assertThat(linger.remainingNanos(1, at(0))).isZero();
        linger.responded(1, at(1));
        assertThat(linger.remainingNanos(1, at(1))).isPositive();
    }

    @Test
    void aPublisherThatReactsSlowlyFillsOneBatch() {
        linger.responded(200, at(0));
        assertThat(linger.remainingNanos(1, at(20))).isPositive();
        assertThat(linger.remainingNanos(199, at(22))).isPositive();
        assertThat(linger.remainingNanos(200, at(22))).isZero();
    }

    @Test
    void theExpectationExpiresAfterTheLastConfirm() {
        linger.responded(20, at(0));
        linger.responded(20, at(60));
        assertThat(linger.remainingNanos(39, at(159))).isPositive();
        assertThat(linger.remainingNanos(1, at(160))).isZero();
    }

    @Test
    void aConfirmAfterAPauseDoesNotRenewTheExpectation() {
        linger.responded(200, at(0));
        linger.batched(1);
        linger.responded(1, at(500));
        assertThat(linger.remainingNanos(1, at(501))).isZero();
    }

    @Test
    void messagesInABatchAreNoLongerExpected() {
        linger.responded(20, at(0));
        linger.batched(50);
        linger.responded(50, at(1));
        linger.batched(30);
        assertThat(linger.remainingNanos(19, at(2))).isPositive();
        assertThat(linger.remainingNanos(20, at(2))).isZero();
    }

    @Test
    void aTimeoutEndsTheExpectation() {
        linger.responded(200, at(0));
        assertThat(linger.remainingNanos(1, at(1))).isEqualTo(4_000_000);
        assertThat(linger.remainingNanos(2, at(4))).isEqualTo(1_000_000);
        assertThat(linger.remainingNanos(2, at(5))).isZero();
        linger.batched(2);
        assertThat(linger.remainingNanos(1, at(5))).isZero();
    }
}
