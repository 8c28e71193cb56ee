package io.millrace.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.testing.FullStage;
import io.millrace.v1.MessageSettlement;
import io.millrace.v1.Placement;
import io.millrace.v1.SettleAs;
import io.millrace.v1.WorkRequest;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A worker against brokers in memory. Broker 1 leads partition 0, the only one. */
@Timeout(60)
@SuppressWarnings("try")
@FullStage
class QueueWorkerTest {
    private static final int MEGABYTE = 1 << 20;

    private final FakeState state = new FakeState();
    private final FakeBroker first = new FakeBroker(state);
    private final FakeBroker second = new FakeBroker(state);
    private final CountDownLatch begun = new CountDownLatch(1);
    private final CountDownLatch end = new CountDownLatch(1);
    private MillraceClient client;

    @BeforeEach
    void connect() {
        first.topic(FakeQueue.TOPIC, 1, Placement.RANGES);
        client = Millrace.connect(first.address());
    }

    @AfterEach
    void disconnect() {
        end.countDown();
        client.close();
        first.close();
        second.close();
    }

    /** Its handlers do not end before {@link #end}. */
    private QueueWorker worker(int concurrency) {
        return client.work("q")
                .concurrency(concurrency)
                .drainTimeout(Duration.ofSeconds(1))
                .handle(message -> {
                    begun.countDown();
                    end.await();
                });
    }

    /** Broker 1 stands still while its worker is at a message, and the other leads. */
    private void moveWhileAMessageIsHandled() throws InterruptedException {
        first.queue.next(WorkRequest::hasCredit);
        first.queue.deliver(0, 1);
        begun.await();
        first.freeze();
        synchronized (state.lock) {
            state.lead(FakeQueue.TOPIC, 0, 2);
        }
    }

    @Test
    void largeMessagesDoNotUseUpTheCreditForGood() throws Exception {
        try (QueueWorker worker = worker(100)) {
            WorkRequest.Credit credit = first.queue.next(WorkRequest::hasCredit).getCredit();
            int large = (int) (credit.getBytes() / MEGABYTE);
            assertThat(credit.getMessages()).isGreaterThan(2 * large);
            for (int offset = 0; offset < large; offset++) {
                first.queue.deliver(offset, MEGABYTE);
            }
            assertThat(first.queue.next(WorkRequest::hasCredit).getCredit().getBytes())
                    .isPositive();
            end.countDown();
        }
    }

    @Test
    void whatIsDoneWhenTheLeaderFallsSilentIsSaidToTheNextOne() throws Exception {
        try (QueueWorker worker = worker(1)) {
            moveWhileAMessageIsHandled();
            end.countDown();
            assertThat(settled()).isEqualTo(SettleAs.ACK);
        }
    }

    @Test
    void whatHasToBeGivenUpGoesBackAsSoonAsThereIsALeader() throws Exception {
        try (QueueWorker worker = worker(1)) {
            moveWhileAMessageIsHandled();
            assertThat(settled()).isEqualTo(SettleAs.RELEASE);
        }
    }

    private SettleAs settled() throws InterruptedException {
        List<MessageSettlement> said =
                second.queue.next(WorkRequest::hasSettle).getSettle().getSettlementsList();
        assertThat(said).hasSize(1);
        assertThat(said.get(0).getAttempt()).isEqualTo(1);
        return said.get(0).getSettleAs();
    }

    @Test
    void neighboursAreSaidToBeDoneAsOne() throws Exception {
        try (QueueWorker worker = client.work("q").handleTogether(10, messages -> {})) {
            first.queue.next(WorkRequest::hasCredit);
            first.queue.deliver(3, 8, 1);
            assertThat(done()).containsExactly("3-8");
            first.queue.isOver(21);
            first.queue.deliver(20, 23, 1);
            assertThat(done()).containsExactly("20-23");
            assertThat(done()).as("which one it was").containsExactly("20-21", "21-22", "22-23");
        }
    }

    private List<String> done() throws InterruptedException {
        return first.queue.next(WorkRequest::hasSettle).getSettle().getSettlementsList().stream()
                .map(one -> one.getOffset() + "-" + (one.hasToOffset() ? one.getToOffset() : one.getOffset() + 1))
                .toList();
    }

    @Test
    void aLeaderThatABrokerNamesIsWorkedAtToo() throws Exception {
        first.queue.names(second.endpoint());
        try (QueueWorker worker = worker(1)) {
            assertThat(second.queue.next(WorkRequest::hasCredit).getCredit().getMessages())
                    .isPositive();
        }
    }
}
