package io.millrace.amqp.state;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** When a batch waits for the messages that follow a burst of confirms. */
final class ExpectedBurstTest {
    private final ExpectedBurst burst = new ExpectedBurst();

    /** The monotonic clock has no fixed origin: this one overflows after 50 ms. */
    private static long at(int millis) {
        return Long.MAX_VALUE + TimeUnit.MILLISECONDS.toNanos(millis - 50L);
    }

    @Test
    void fewConfirmsCauseNoWait() {
        assertThat(burst.isIncomplete(1, at(0))).isFalse();
        burst.confirmed(ExpectedBurst.MIN_MESSAGES - 1, at(0));
        assertThat(burst.isIncomplete(1, at(0))).isFalse();
        burst.confirmed(1, at(1));
        assertThat(burst.isIncomplete(1, at(1))).isTrue();
    }

    @Test
    void aPublisherThatReactsSlowlyFillsOneBatch() {
        burst.confirmed(200, at(0));
        assertThat(burst.isIncomplete(1, at(20))).isTrue();
        assertThat(burst.isIncomplete(199, at(22))).isTrue();
        assertThat(burst.isIncomplete(200, at(22))).isFalse();
    }

    @Test
    void theExpectationExpiresAfterTheLastConfirm() {
        burst.confirmed(20, at(0));
        burst.confirmed(20, at(60));
        assertThat(burst.isIncomplete(39, at(159))).isTrue();
        assertThat(burst.isIncomplete(1, at(160))).isFalse();
    }

    @Test
    void aConfirmAfterAPauseDoesNotRenewTheExpectation() {
        burst.confirmed(200, at(0));
        burst.batched(1);
        burst.confirmed(1, at(500));
        assertThat(burst.isIncomplete(1, at(501))).isFalse();
    }

    @Test
    void messagesInABatchAreNoLongerExpected() {
        burst.confirmed(20, at(0));
        burst.batched(50);
        burst.confirmed(50, at(1));
        burst.batched(30);
        assertThat(burst.isIncomplete(19, at(2))).isTrue();
        assertThat(burst.isIncomplete(20, at(2))).isFalse();
    }

    @Test
    void aTimeoutEndsTheExpectation() {
        burst.confirmed(200, at(0));
        burst.timedOut();
        assertThat(burst.isIncomplete(1, at(5))).isFalse();
    }
}
