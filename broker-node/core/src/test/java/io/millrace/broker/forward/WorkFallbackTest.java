package io.millrace.broker.forward;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.v1.QueueMessage;
import io.millrace.v1.WorkRequest;
import io.millrace.v1.WorkResponse;
import io.millrace.v1.WorkResponse.MessageCase;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class WorkFallbackTest {
    private static final WorkRequest PULL = WorkRequest.newBuilder()
            .setPull(WorkRequest.Pull.newBuilder().setMessages(1).setBytes(9))
            .build();
    private static final WorkRequest DRAIN = WorkRequest.newBuilder()
            .setDrain(WorkRequest.Drain.getDefaultInstance())
            .build();

    private final List<WorkRequest> sent = new ArrayList<>();
    private final List<Runnable> timers = new ArrayList<>();
    private final WorkFallback fallback = new WorkFallback(sent::add, (delay, task) -> timers.add(task));

    private static WorkRequest credit(int messages, long bytes) {
        return WorkRequest.newBuilder()
                .setCredit(WorkRequest.Credit.newBuilder().setMessages(messages).setBytes(bytes))
                .build();
    }

    private void welcome(boolean isCurrent) {
        fallback.received(WorkResponse.newBuilder()
                .setWelcome(WorkResponse.Welcome.newBuilder().setSupportsListeners(isCurrent))
                .build());
    }

    private List<MessageCase> drained() {
        return fallback
                .received(WorkResponse.newBuilder()
                        .setDrained(WorkResponse.Drained.getDefaultInstance())
                        .build())
                .stream()
                .map(WorkResponse::getMessageCase)
                .toList();
    }

    @Test
    void aCurrentLeaderGetsRequestsUnchangedAfterItsWelcome() {
        fallback.send(PULL);
        assertThat(sent).isEmpty();
        welcome(true);
        assertThat(sent).containsExactly(PULL);
    }

    @Test
    void theCreditOfASettlementFollowsIt() {
        WorkRequest settle = WorkRequest.newBuilder()
                .setSettle(
                        WorkRequest.Settle.newBuilder().setCredit(credit(2, 5).getCredit()))
                .build();
        fallback.send(settle);
        welcome(false);
        assertThat(sent).containsExactly(settle, credit(2, 5));
    }

    @Test
    void aPullEndsWithItsLastMessageOrItsOwnTimer() {
        welcome(false);
        fallback.send(PULL);
        fallback.received(WorkResponse.newBuilder()
                .setDeliveries(WorkResponse.Deliveries.newBuilder().addMessages(QueueMessage.getDefaultInstance()))
                .build());
        assertThat(drained()).containsExactly(MessageCase.PULLED, MessageCase.AVAILABLE);
        fallback.send(PULL);
        timers.get(0).run();
        assertThat(sent).containsExactly(credit(1, 9), DRAIN, credit(0, 0), credit(1, 9));
        timers.get(1).run();
        assertThat(sent).endsWith(DRAIN);
    }

    @Test
    void aCancellationEndsAPullAndTheConsumer() {
        welcome(false);
        fallback.send(PULL);
        fallback.send(WorkRequest.newBuilder()
                .setDrain(WorkRequest.Drain.newBuilder().setCancel(true))
                .build());
        assertThat(drained()).startsWith(MessageCase.PULLED).endsWith(MessageCase.DRAINED);
        assertThat(sent).containsExactly(credit(1, 9), DRAIN);
    }
}
