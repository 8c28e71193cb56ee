package io.millrace.replication.state.queue;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.internal.v1.QueueProgress;
import io.millrace.internal.v1.UnfinishedMessage;
import io.millrace.replication.state.queue.QueueChange.Kind;
import io.millrace.replication.state.queue.QueueChange.Settlement;
import io.millrace.replication.state.queue.QueueRecord.State;
import io.millrace.storage.index.MemoryRows;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class UnfinishedMessagesTest {
    private static final UUID QUEUE = new UUID(1, 2);
    private static final long END = 5_000;

    private final MemoryRows rows = new MemoryRows();

    UnfinishedMessagesTest() {
        apply(new QueueChange.Attach(true));
        apply(new QueueChange.Lease(END, List.of(), List.of(), List.of()));
    }

    @Test
    void anExportHasTheRowsBelowTheOldestMessageInProgress() {
        settle(Kind.ACK, 0);
        settle(Kind.REJECT, 1);
        settle(Kind.RETRY, 2);
        settle(Kind.RETRY, 3);
        settle(Kind.REJECT, 5);
        apply(new QueueChange.Lease(END, List.of(3L), List.of(), List.of()));

        QueueProgress progress = export(Integer.MAX_VALUE);

        assertThat(progress.getLow()).isEqualTo(4);
        assertThat(UnfinishedMessages.records(progress))
                .extracting(one -> List.of(one.offset(), one.state(), one.attempt()))
                .containsExactly(List.of(1L, State.DEAD, 1), List.of(2L, State.READY, 1), List.of(3L, State.READY, 2));
    }

    @Test
    void theMarkIsLoweredToTheFirstRowThatDoesNotFit() {
        for (long offset = 0; offset < END; offset++) {
            settle(offset % 2 == 0 ? Kind.ACK : offset % 4 == 1 ? Kind.REJECT : Kind.RETRY, offset);
        }
        assertThat(export(Integer.MAX_VALUE).getMessagesCount()).isEqualTo(UnfinishedMessages.MAX_ROWS);
        for (int maxBytes : List.of(-1, 0, 100, Integer.MAX_VALUE)) {
            QueueProgress progress = export(maxBytes);
            assertThat(progress.getLow()).isEqualTo(2L * progress.getMessagesCount() + 1);
            assertThat(progress.getMessagesList()).allMatch(one -> one.getOffset() < progress.getLow());
        }
    }

    @Test
    void aRewindInProgressLowersTheMark() {
        for (long offset = 0; offset < 10; offset++) {
            settle(Kind.ACK, offset);
        }
        apply(new QueueChange.Rewind(3));

        assertThat(export(Integer.MAX_VALUE).getLow()).isEqualTo(3);
    }

    @Test
    void aMalformedExportIsRefused() {
        settle(Kind.REJECT, 0);
        QueueProgress good = export(Integer.MAX_VALUE);
        for (QueueProgress.Builder bad : List.of(
                good.toBuilder().setLow(0),
                good.toBuilder().addMessages(good.getMessages(0)),
                good.toBuilder().setMessages(0, UnfinishedMessage.getDefaultInstance()),
                QueueProgress.newBuilder().setLow(-1))) {
            assertThatThrownBy(() -> UnfinishedMessages.records(bad.build()))
                    .isInstanceOf(IllegalArgumentException.class);
        }
    }

    private QueueProgress export(int maxBytes) {
        return Objects.requireNonNull(UnfinishedMessages.export(rows, 1, QUEUE, maxBytes));
    }

    private void settle(Kind kind, long offset) {
        apply(new QueueChange.Settle(List.of(Settlement.of(kind, offset, 1)), 0));
    }

    private void apply(QueueChange change) {
        var _ = QueueCommands.apply(1, QUEUE, change, 0, END, 1_000, rows);
    }
}
