package io.millrace.broker.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.metadata.image.QueueEntry;
import io.millrace.broker.queue.worker.Settling;
import io.millrace.replication.state.queue.QueueChange.Kind;
import io.millrace.replication.state.queue.QueueRecord;
import java.util.List;
import org.junit.jupiter.api.Test;

class SettlementsTest {
    @Test
    void onlyAcksWaitForAnotherWrite() {
        Settling patient = Settling.of(Kind.ACK, 0, 0, 1, 60_000);

        assertThat(Settlements.patienceNanos(List.of(patient))).isEqualTo(2_000_000);
        assertThat(Settlements.patienceNanos(List.of(patient, Settling.of(Kind.ACK, 0, 1, 1, -1))))
                .isZero();
        assertThat(Settlements.patienceNanos(List.of(patient, Settling.of(Kind.RETRY, 0, 1, 1, 60_000))))
                .isZero();
    }

    @Test
    void aWorkerCannotMarkARecordAsUnreadable() {
        Settling reject = new Settling(Kind.REJECT, 0, 0, 1, 1, 0, QueueRecord.UNREADABLE);
        assertThat(Settlements.wanted(reject, null, offset -> "", QueueEntry.Settings.DEFAULT)
                        .reason())
                .contains(QueueRecord.UNREADABLE)
                .isNotEqualTo(QueueRecord.UNREADABLE);
    }
}
