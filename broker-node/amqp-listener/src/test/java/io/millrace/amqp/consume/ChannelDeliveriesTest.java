package io.millrace.amqp.consume;

import static io.millrace.amqp.consume.ScriptedHost.QUEUE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.amqp.state.Outstanding;
import io.millrace.broker.queue.worker.Delivery;
import io.millrace.broker.queue.worker.DeliveryWindow;
import io.millrace.broker.queue.worker.Settled;
import io.millrace.broker.queue.worker.WorkerListener;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.management.MessageRequest;
import io.millrace.record.LogRecord;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** The calls between a channel and a queue's leader, in the orders that failures cause. */
final class ChannelDeliveriesTest {
    private static final Fault BROKEN = Fault.of(ErrorCode.SHARD_UNAVAILABLE, "", "");
    private static final Settled DONE = new Settled(null, false, null);
    private static final Settled EXPIRED = Settled.failed(Fault.of(ErrorCode.LEASE_EXPIRED, "", ""));
    private static final ConsumerSpec CONSUMER = new ConsumerSpec("c", QUEUE, true, 0, false);

    private final ScriptedHost host = new ScriptedHost();
    private final ChannelDeliveries channel = new ChannelDeliveries(host, new Outstanding());

    /** Starts a consumer that has the first messages of the queue. */
    private void consume(int prefetch, int delivered) {
        assertThat(channel.qos(prefetch, false)).isDone();
        CompletableFuture<?> admitted = channel.consume(CONSUMER);
        assertThat(admitted).isNotDone();
        host.stream().joined();
        deliver(host.stream(), 0, delivered);
        assertThat(host.events()).startsWith("join at 1");
        assertThat(admitted).isCompleted();
    }

    private static void deliver(WorkerListener stream, int from, int to) {
        stream.deliver(
                0,
                IntStream.range(from, to)
                        .mapToObj(offset ->
                                new Delivery(0, new LogRecord(offset, 0, null, new byte[1], List.of()), 1, 0, ""))
                        .toList());
    }

    private void ackUpTo(long tag) {
        channel.messages().ack(tag, true);
        channel.messages().flush();
    }

    private void reconnect() {
        host.passSeconds(1);
        host.stream().joined();
    }

    private void expect(String... events) {
        assertThat(host.events()).containsExactly(events);
    }

    @Test
    void acksCarryTheirCreditAndDoNotWaitForEarlierOnes() {
        consume(3, 3);
        ackUpTo(1);
        ackUpTo(3);
        expect("ACK 0 with credit 1", "ACK 1-2 with credit 2");
    }

    @Test
    void aRequeuedMessageFreesItsRoomWhenItIsBack() {
        consume(1, 1);
        channel.messages().nack(1, false, true);
        expect("RELEASE 0");
        host.answer(DONE);
        expect("credit 1");
    }

    @Test
    void aNewLeaderGetsTheSettlementsThenTheLeasesThenTheCredit() {
        consume(5, 3);
        ackUpTo(1);
        host.stream().moved();
        expect("ACK 0 with credit 1");

        host.leader = 2;
        host.stream().moved();
        reconnect();
        expect("left", "join at 2", "ACK 0", "EXTEND 1-2", "credit 3");
        assertThat(host.workers).hasSize(1);
    }

    @Test
    void followsALeaderOfWhichThisBrokerLearnsAfterTheFormerLeader() {
        consume(5, 0);
        host.leader = -1;
        host.listeners.forEach(Runnable::run);
        expect();
        host.leader = 2;
        host.listeners.forEach(Runnable::run);
        reconnect();
        expect("left", "join at 2", "credit 5");
    }

    @Test
    void aRefusedAckIsRepeatedBeforeItsCredit() {
        consume(1, 1);
        ackUpTo(1);
        CompletableFuture<?> settled = channel.messages().settled();
        host.answer(Settled.failed(BROKEN));
        reconnect();
        expect("ACK 0 with credit 1", "left", "join at 1", "ACK 0", "credit 1");
        assertThat(settled).isNotDone();
        host.answer(DONE);
        expect();
        assertThat(settled).isCompleted();
    }

    @Test
    void aDeliveryFromAReplacedStreamIsReturned() {
        consume(1, 0);
        host.stream().end(BROKEN);
        reconnect();
        deliver(host.streams.get(0), 0, 1);
        host.streams.get(0).drained();
        expect("left", "join at 1", "credit 1", "RELEASE 0");
    }

    @Test
    void aDeliveryThatIsOnItsWayIsReleasedBeforeTheChannelEnds() {
        consume(2, 1);
        CompletableFuture<?> ended = channel.end();
        deliver(host.stream(), 1, 2);
        host.stream().drained();
        host.answer(DONE);
        expect("cancel", "RELEASE 0", "RELEASE 1");
        assertThat(ended).isNotDone();
        host.answer(DONE);
        expect("left");
        assertEnded(ended);
    }

    private void assertEnded(CompletableFuture<?> ended) {
        assertThat(ended).isCompleted();
        assertThat(host.listeners).isEmpty();
        assertThat(host.sessions).isZero();
        assertThat(host.unacked).isZero();
    }

    @Test
    void aChannelEndsEvenIfTheLeaderNeverAnswers() {
        consume(2, 1);
        CompletableFuture<?> ended = channel.end();
        host.passSeconds(60);
        deliver(host.streams.get(0), 1, 2);
        expect("cancel", "RELEASE 0", "left", "poll at 1", "RELEASE 0", "left");
        assertEnded(ended);
    }

    @Test
    void aConsumerIsCancelledWithItsQueue() {
        consume(2, 2);
        ackUpTo(1);
        host.exists = false;
        host.stream().end(BROKEN);
        host.passSeconds(20);
        ackUpTo(2);
        expect("ACK 0 with credit 1", "left", "cancelled");
        assertEnded(channel.end());
    }

    @Test
    void aConsumerThatANewLeaderRefusesKeepsItsMessages() {
        consume(2, 1);
        host.stream().end(Fault.of(ErrorCode.QUEUE_IN_EXCLUSIVE_USE, "", ""));
        reconnect();
        expect("left", "cancelled", "poll at 1", "EXTEND 0");
    }

    @Test
    void aConsumeFailsIfNoLeaderAnswers() {
        CompletableFuture<?> admitted = channel.consume(CONSUMER);
        host.passSeconds(61);
        channel.tick();
        assertThatThrownBy(() -> admitted.getNow(null)).hasMessageContaining("timed out waiting for the leader");
    }

    @Test
    void aLowerChannelPrefetchIsConfirmedWhenTheCreditIsBack() {
        consume(5, 1);
        CompletableFuture<?> confirmed = channel.qos(3, true);
        deliver(host.stream(), 1, 2);
        expect("drain", "deliver 1");
        assertThat(confirmed).isNotDone();
        host.stream().drained();
        expect("credit 1");
        assertThat(confirmed).isCompleted();
    }

    @Test
    void eachLateAckOfARangeCountsOnce() {
        consume(2, 2);
        ackUpTo(2);
        host.answer(EXPIRED);
        host.answer(EXPIRED);
        expect("ACK 0-1 with credit 2", "ACK 0-1", "late", "late");
    }

    @Test
    void anExtensionCountsOnlyIfAllItsCallsAreAnswered() {
        consume(1_001, 1_000);
        deliver(host.stream(), 1_000, 1_001);
        host.passSeconds(5);
        host.answer(DONE);
        expect("deliver 1000", "EXTEND 0-999", "EXTEND 1000");
        host.passSeconds(8);
        assertThat(host.events()).endsWith("CONNECTION_FORCED");
    }

    @Test
    void aLostLeaseClosesTheConnection() {
        consume(1, 1);
        for (Settled result : List.of(DONE, DONE, DONE, EXPIRED)) {
            host.passSeconds(5);
            expect("EXTEND 0");
            host.answer(result);
        }
        expect("CONNECTION_FORCED");
    }

    @Test
    void aGetIsRepeatedOnANewStreamAndDoesNotWaitForAcks() {
        CompletableFuture<Boolean> first = channel.get(QUEUE, false);
        host.stream().joined();
        host.stream().end(BROKEN);
        reconnect();
        deliver(host.stream(), 0, 1);
        host.stream().pulled(7);
        expect("poll at 1", "pull 1", "left", "poll at 1", "pull 1", "got 0, 7 ready", "ACK 0");
        assertThat(first).isCompletedWithValue(true);

        CompletableFuture<Boolean> second = channel.get(QUEUE, false);
        host.stream().pulled(0);
        expect("pull 1");
        assertThat(second).isCompletedWithValue(false);
    }

    @Test
    void aGetRequestsTheCountIfItsStreamEndsAfterTheMessage() {
        var _ = channel.get(QUEUE, true);
        host.stream().joined();
        deliver(host.stream(), 0, 1);
        host.stream().end(BROKEN);
        expect("poll at 1", "pull 1", "left", "got 0, 42 ready");
    }

    @Test
    void aBatchGetPullsUntilItHasEnough() {
        CompletableFuture<List<BatchGet.Got>> got = BatchGet.run(
                QUEUE,
                host,
                host.loop(),
                host::nanos,
                DeliveryWindow.UNLIMITED,
                new MessageRequest(QUEUE.name(), 3, MessageRequest.Settlement.REQUEUE, 100));
        reconnect();
        deliver(host.stream(), 0, 2);
        host.stream().pulled(5);
        deliver(host.stream(), 2, 3);
        host.stream().pulled(4);
        host.stream().drained();
        host.answer(DONE);
        expect("poll at 1", "pull 3", "pull 1", "cancel", "RELEASE 0-2", "left");
        assertThat(got.getNow(List.of())).extracting(BatchGet.Got::remaining).containsExactly(6L, 5L, 4L);
    }
}
