package io.millrace.replication.ratis.transport;

import static io.millrace.replication.ratis.transport.CommitPace.STEP_NANOS;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class CommitPaceTest {
    private final CommitPace pace = new CommitPace();

    @Test
    void raisesTheIndexInStepsWhileRecordsArrive() {
        assertThat(pace.next(7, true, 0)).isEqualTo(7);
        assertThat(pace.next(8, true, STEP_NANOS / 2)).isEqualTo(7);
        assertThat(pace.next(9, true, STEP_NANOS - 1)).isEqualTo(7);
        assertThat(pace.next(10, true, STEP_NANOS)).isEqualTo(10);
        assertThat(pace.next(11, true, STEP_NANOS + 1)).isEqualTo(10);
    }

    @Test
    void sendsTheIndexAtOnceWithHeartbeatsAndCommands() {
        assertThat(pace.next(7, true, 0)).isEqualTo(7);
        assertThat(pace.next(8, false, 1)).isEqualTo(8);
        assertThat(pace.next(9, true, 2)).isEqualTo(8);
    }
}
