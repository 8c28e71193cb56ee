package io.millrace.replication.payload;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class PullWindowTest {
    private static final int PAYLOAD_BYTES = 2 << 20;
    private static final long SECOND = TimeUnit.SECONDS.toNanos(1);

    private final PullWindow window = new PullWindow();

    /** Pulls over a connection that answers in order, and returns the longest wait for an answer. */
    private long longestWait(long bytesPerSecond) {
        Deque<Long> asked = new ArrayDeque<>();
        long now = 0;
        long longest = 0;
        for (int i = 0; i < 500; i++) {
            while ((long) asked.size() * PAYLOAD_BYTES < window.bytes()) {
                asked.add(now);
            }
            now += PAYLOAD_BYTES * SECOND / bytesPerSecond;
            long took = now - asked.remove();
            window.ended(PAYLOAD_BYTES, took);
            longest = Math.max(longest, took);
        }
        return longest;
    }

    @Test
    void noPullTimesOutOnASlowConnection() {
        assertThat(longestWait(5_000_000)).isLessThan(2 * SECOND);
    }

    @Test
    void aFastConnectionGetsTheWholeWindowUntilItSlowsDown() {
        var _ = longestWait(1_000_000_000);
        assertThat(window.bytes()).isEqualTo(PullWindow.MAX_BYTES);

        var _ = longestWait(2_000_000);
        assertThat(window.bytes()).isEqualTo(PullWindow.MIN_BYTES);
    }
}
