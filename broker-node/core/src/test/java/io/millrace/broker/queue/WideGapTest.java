package io.millrace.broker.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.metadata.image.QueueEntry;
import io.millrace.broker.metadata.image.QueueLimits;
import io.millrace.broker.queue.worker.Delivery;
import io.millrace.replication.state.queue.QueueChange.Kind;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A queue on a partition from which compaction has removed billions of offsets. */
@Timeout(120)
class WideGapTest {
    private static final long[] OFFSETS = {0, 1, 3_000_000_000L, 3_000_000_001L, 7_000_000_000_000L};

    @TempDir
    Path directory;

    @Test
    void allRecordsAreDeliveredWhileTheFirstIsUnacked() throws Exception {
        try (QueueRig rig = new QueueRig(directory, 1, QueueEntry.Settings.DEFAULT)) {
            rig.copy(1, OFFSETS);
            QueueRig.Hands worker = rig.worker();
            Delivery first = worker.credit(1).next();
            for (int i = 1; i < OFFSETS.length; i++) {
                Delivery next = worker.credit(1).next();
                assertThat(next.record().offset()).isEqualTo(OFFSETS[i]);
                worker.settled(Kind.ACK, next, 0);
            }
            worker.settled(Kind.ACK, first, 0);

            assertThat(rig.count().ready()).isZero();
        }
    }

    @Test
    void anUnreadGapDoesNotCountTowardsTheLengthLimit() throws Exception {
        QueueEntry.Settings limited = new QueueEntry.Settings(
                60_000,
                0,
                false,
                QueueEntry.Backoff.FIXED,
                10,
                10,
                false,
                1,
                new QueueLimits(0, OFFSETS.length, 0, false),
                "");
        try (QueueRig rig = new QueueRig(directory, 1, limited)) {
            CompletableFuture<Boolean> copied = new CompletableFuture<>();
            rig.afterRead = copied::join;
            try {
                rig.copy(300_000, OFFSETS);
            } finally {
                copied.complete(true);
            }
            QueueRig.Hands worker = rig.worker();

            for (long offset : OFFSETS) {
                assertThat(worker.credit(1).next().record().offset()).isEqualTo(offset);
            }
        }
    }
}
