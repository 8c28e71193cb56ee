package io.millrace.broker.rpc.fetch;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class CommitWindowTest {
    private static final long SECOND_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final ArrayDeque<Integer> responses = new ArrayDeque<>();
    private long nowNanos;

    /** Runs a member that commits each response, and returns the most records that were uncommitted at its last one. */
    private int run(CommitWindow window, int recordsPerSecond, int commits) {
        int uncommitted = 0;
        for (int i = 0; i < commits; i++) {
            for (int records = window.responseRecords(); records > 0; records = window.responseRecords()) {
                window.sent(records, nowNanos);
                responses.add(records);
            }
            uncommitted = window.uncommitted();
            int records = responses.remove();
            nowNanos += records * SECOND_NANOS / recordsPerSecond;
            window.committed(records, nowNanos);
        }
        return uncommitted;
    }

    @Test
    void aMemberGetsASecondOfWorkWithinBounds() {
        CommitWindow window = new CommitWindow(0, 0);
        assertThat(run(window, 20_000, 1)).isEqualTo(1_000);
        assertThat(run(window, 20_000, 1)).isEqualTo(20_000);
        assertThat(run(window, 1_000_000, 200)).isEqualTo(100_000);
        assertThat(run(window, 10, 20)).isEqualTo(1_000);
    }

    @Test
    void idleTimeIsNoSlowness() {
        CommitWindow window = new CommitWindow(0, 0);
        window.sent(100, 60 * SECOND_NANOS);
        window.committed(100, 60 * SECOND_NANOS + SECOND_NANOS / 100);
        assertThat(window.responseRecords()).isEqualTo(10_000 / 4);
    }

    @Test
    void aSlowMemberCanFinishWithinHalfOfItsHandoverTimeout() {
        CommitWindow window = new CommitWindow(0, 10 * SECOND_NANOS);
        assertThat(run(window, 10, 1)).isEqualTo(16);
        assertThat(run(window, 10, 20)).isEqualTo(50);
    }

    @Test
    void aLimitOfTheRequestIsFixed() {
        assertThat(run(new CommitWindow(8, SECOND_NANOS), 1_000_000, 20)).isEqualTo(8);
    }
}
