package io.millrace.amqp.server;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class PendingWorkTest {
    private final PendingWork work = new PendingWork();

    @Test
    void workThatOverlapsIsNotStuck() {
        int previous = work.begin();
        for (int i = 0; i < 3; i++) {
            assertThat(work.isStuck()).isFalse();
            int next = work.begin();
            work.end(previous);
            previous = next;
        }
    }

    @Test
    void workThatLastsAPeriodIsStuckAlthoughLaterWorkEnds() {
        int first = work.begin();
        assertThat(work.isStuck()).isFalse();
        work.end(work.begin());
        assertThat(work.isStuck()).isTrue();

        work.end(first);
        assertThat(work.isStuck()).isFalse();
    }
}
