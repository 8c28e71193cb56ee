package io.millrace.it.queue;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.broker.fixture.TestCall;
import io.millrace.testing.FullStage;
import io.millrace.testing.ManualTime;
import io.millrace.time.Time;
import io.millrace.v1.CreateQueueRequest;
import io.millrace.v1.ExplainQueueRequest;
import io.millrace.v1.MessageSettlement;
import io.millrace.v1.PublishRecord;
import io.millrace.v1.PublishRequest;
import io.millrace.v1.QueueMessage;
import io.millrace.v1.QueuePartitionReason;
import io.millrace.v1.QueueServiceGrpc;
import io.millrace.v1.QueueSettings;
import io.millrace.v1.SettleAs;
import io.millrace.v1.WorkRequest;
import io.millrace.v1.WorkResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Bound workers, listeners and shares over gRPC. The broker's time advances only when a test says so. */
@FullStage
final class WorkerOptionsTest {
    private static final Duration LEASE = Duration.ofSeconds(9);

    private final ManualTime time = new ManualTime();
    private final TestBroker broker;

    WorkerOptionsTest(@TempDir Path directory) {
        broker = TestBroker.start(directory, Time.of(InstantSource.system(), time));
        broker.createTopic("t", 1);
        QueueServiceGrpc.newBlockingStub(broker.channel())
                .createQueue(CreateQueueRequest.newBuilder()
                        .setQueue("q")
                        .setTopic("t")
                        .setSettings(QueueSettings.newBuilder().setLeaseMillis(LEASE.toMillis()))
                        .build());
        publish(10);
    }

    private void publish(int count) {
        PublishRequest.Builder records = PublishRequest.newBuilder().setTopic("t");
        for (int i = 0; i < count; i++) {
            records.addRecords(PublishRecord.newBuilder().setValue(ByteString.copyFromUtf8("task")));
        }
        var _ = broker.produce().publish(records.build());
    }

    @AfterEach
    void stop() {
        broker.close();
    }

    private final class Stream extends TestCall<WorkRequest, WorkResponse> {
        private final WorkResponse.Welcome welcome;

        Stream(WorkRequest.Hello.Builder hello) {
            super(QueueServiceGrpc.newStub(broker.channel())::work);
            welcome = send(WorkRequest.newBuilder()
                            .setHello(hello.setQueue("q"))
                            .build())
                    .getWelcome();
        }

        /** Skips further Welcomes. */
        WorkResponse next(Predicate<WorkResponse> isExpected) {
            WorkResponse next = next();
            while (next.hasWelcome()) {
                next = next();
            }
            assertThat(next).matches(isExpected);
            return next;
        }

        void credit(int messages) {
            sendOnly(WorkRequest.newBuilder()
                    .setCredit(WorkRequest.Credit.newBuilder()
                            .setMessages(messages)
                            .setBytes(1 << 20))
                    .build());
        }

        QueueMessage take() {
            credit(1);
            WorkResponse.Deliveries deliveries =
                    next(WorkResponse::hasDeliveries).getDeliveries();
            assertThat(deliveries.getMessagesCount()).isOne();
            return deliveries.getMessages(0);
        }

        void ack(int partition, QueueMessage message) {
            sendOnly(WorkRequest.newBuilder()
                    .setSettle(WorkRequest.Settle.newBuilder()
                            .setId(7)
                            .addSettlements(MessageSettlement.newBuilder()
                                    .setSettleAs(SettleAs.ACK)
                                    .setPartition(partition)
                                    .setOffset(message.getOffset())
                                    .setAttempt(message.getAttempt())))
                    .build());
        }

        /** Pings, and returns the renewal, which may overtake the pong. */
        WorkResponse.Renewed renew(long ping) {
            sendOnly(WorkRequest.newBuilder()
                    .setPing(WorkRequest.Ping.newBuilder().setNumber(ping))
                    .build());
            WorkResponse first = next(any -> true);
            WorkResponse second = next(any -> true);
            return (first.hasRenewed() ? first : second).getRenewed();
        }
    }

    private static WorkRequest.Hello.Builder hello() {
        return WorkRequest.Hello.newBuilder();
    }

    private QueuePartitionReason partition() {
        return QueueServiceGrpc.newBlockingStub(broker.channel())
                .explainQueue(ExplainQueueRequest.newBuilder().setQueue("q").build())
                .getPartitions(0);
    }

    private void assertReturned(long offset) {
        await().until(() -> partition().getLeased() == offset);
        try (Stream other = new Stream(hello())) {
            assertThat(other.take())
                    .extracting(QueueMessage::getOffset, QueueMessage::getAttempt, QueueMessage::getFailures)
                    .containsExactly(offset, 2, 0);
        }
    }

    @Test
    void pingsExtendTheLeasesOfABoundWorker() {
        try (Stream worker = new Stream(hello().setBound(true))) {
            assertThat(worker.welcome.getBound()).isTrue();
            QueueMessage message = worker.take();
            for (int ping = 1; ping <= 10; ping++) {
                time.advance(LEASE.dividedBy(2));
                assertThat(worker.renew(ping))
                        .isEqualTo(WorkResponse.Renewed.newBuilder()
                                .setAsOfPing(ping)
                                .addLeases(
                                        WorkResponse.RenewedLease.newBuilder().setAttempt(1))
                                .build());
            }
            worker.ack(0, message);
            assertThat(worker.next(WorkResponse::hasSettled)
                            .getSettled()
                            .getResults(0)
                            .hasError())
                    .isFalse();
        }
    }

    @Test
    void theLeasesOfABoundWorkerExpireWithoutPings() {
        try (Stream worker = new Stream(hello().setBound(true))) {
            worker.take();
            time.advance(LEASE.plusSeconds(1));
            worker.sendOnly(WorkRequest.newBuilder()
                    .setCredit(WorkRequest.Credit.getDefaultInstance())
                    .build()); // timers run by the real clock

            await().until(() -> partition().getLeased() == 0);
        }
    }

    @Test
    void theMessagesOfABoundWorkerReturnWhenItsStreamEnds() {
        try (Stream worker = new Stream(hello().setBound(true))) {
            worker.take();
        }
        assertReturned(0);
    }

    @Test
    void anotherStreamDoesNotResumeBoundLeases() {
        ByteString session = ByteString.copyFrom(new byte[16]);
        try (Stream first = new Stream(hello().setBound(true).setSessionId(session))) {
            first.take();
            try (Stream second = new Stream(hello().setBound(true).setSessionId(session))) {
                assertThat(second.welcome.getSessionId()).isEqualTo(session);
                assertThat(first.failure().getStatus().getCode()).isEqualTo(Status.Code.CANCELLED);
                assertReturned(0);
            }
        }
    }

    @Test
    void aFastWorkerGetsMoreThanItsShare() {
        try (Stream fast = new Stream(hello());
                Stream slow = new Stream(hello())) {
            for (int i = 0; i < 10; i++) {
                fast.ack(0, fast.take());
                fast.next(WorkResponse::hasSettled);
            }
            publish(1);
            slow.take(); // the next turn is that of the fast worker
            time.advance(Duration.ofMillis(100));
            for (Stream worker : List.of(fast, slow)) {
                worker.credit(100);
                worker.ack(5, QueueMessage.newBuilder().setAttempt(1).build()); // its refusal follows the credit
                worker.next(WorkResponse::hasSettled);
            }

            publish(6);

            assertThat(fast.next(WorkResponse::hasDeliveries).getDeliveries().getMessagesCount())
                    .isEqualTo(5);
            assertThat(slow.next(WorkResponse::hasDeliveries).getDeliveries().getMessagesCount())
                    .isOne();
        }
    }

    @Test
    void aSettlementForAnUnknownPartitionIsRefused() {
        try (Stream worker = new Stream(hello())) {
            assertThat(worker.welcome.getBound()).isFalse();
            worker.ack(5, worker.take());
            assertThat(worker.next(WorkResponse::hasSettled)
                            .getSettled()
                            .getResults(0)
                            .hasError())
                    .isTrue();
        }
    }

    @Test
    void onlyAListenerMayPull() {
        WorkRequest pull = WorkRequest.newBuilder()
                .setPull(WorkRequest.Pull.newBuilder().setMessages(2).setBytes(100))
                .build();
        try (Stream listener = new Stream(hello().setListener(true));
                Stream worker = new Stream(hello())) {
            assertThat(listener.welcome.getSupportsListeners()).isTrue();
            assertThat(listener.send(pull).getDeliveries().getMessagesCount()).isEqualTo(2);
            assertThat(listener.next().getPulled().getReady()).isEqualTo(8);
            listener.next(WorkResponse::hasAvailable);

            worker.sendOnly(pull);
            assertThat(worker.failure().getStatus().getCode()).isEqualTo(Status.Code.INVALID_ARGUMENT);
        }
    }

    @Test
    void nothingIsLeasedAheadOfTheCredit() {
        try (Stream worker = new Stream(hello())) {
            for (int offset = 0; offset < 3; offset++) {
                assertThat(worker.take().getOffset()).isEqualTo(offset);
            }
            assertThat(partition().getLeased()).isEqualTo(3);
        }
    }
}
