package io.millrace.broker.queue;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.millrace.broker.access.Caller;
import io.millrace.broker.metadata.image.QueueEntry;
import io.millrace.broker.metadata.policy.QueueConfig;
import io.millrace.broker.queue.QueueRig.Hands;
import io.millrace.broker.queue.worker.Delivery;
import io.millrace.broker.queue.worker.QueueReason;
import io.millrace.broker.queue.worker.QueueStats;
import io.millrace.broker.queue.worker.Settling;
import io.millrace.broker.queue.worker.WorkerOptions;
import io.millrace.record.Compression;
import io.millrace.replication.local.LocalReplicatedLog.Hook;
import io.millrace.replication.local.LocalReplicatedLog.Step;
import io.millrace.replication.local.LocalReplicatedLog.Verdict;
import io.millrace.replication.state.queue.QueueChange.Kind;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The sessions of a listener with a strict queue. The leases outlast each test. */
@Timeout(60)
final class ListenerSessionTest {
    private final AtomicInteger entries = new AtomicInteger();
    private final Path directory;
    private QueueRig rig;

    ListenerSessionTest(@TempDir Path directory) {
        this.directory = directory;
        this.rig = open("plain", Map.of());
    }

    private QueueRig open(String name, Map<String, String> arguments) {
        Map<String, String> config = new HashMap<>(QueueConfig.STRICT);
        config.putAll(arguments);
        Hook counter = (step, proposal) -> {
            entries.addAndGet(step == Step.PROPOSED ? 1 : 0);
            return Verdict.GO_ON;
        };
        return new QueueRig(directory.resolve(name), 1, QueueEntry.Settings.DEFAULT, counter, config);
    }

    private void singleActive() {
        rig.close();
        rig = open("single", Map.of("amqp.argument.x-single-active-consumer", "bool:true"));
    }

    @AfterEach
    void close() {
        rig.close();
    }

    private Hands consumer(int priority) {
        return rig.worker(WorkerOptions.consumer(priority, false));
    }

    private void publish(int count) {
        rig.count(); // earlier calls have run
        rig.append(0, count, 1, Compression.NONE);
    }

    private static Delivery expect(Hands consumer, long offset, int attempt) throws InterruptedException {
        Delivery next = consumer.next();
        assertThat(next)
                .extracting(one -> one.record().offset(), Delivery::attempt)
                .containsExactly(offset, attempt);
        return next;
    }

    private void assertCounts(long ready, long unacked) {
        rig.count(); // the feed is loaded, and has run the calls that waited for that
        assertThat(rig.count())
                .extracting(QueueStats::ready, QueueStats::unacked)
                .containsExactly(ready, unacked);
    }

    private static void settleWithCredit(Hands consumer, Kind kind, Delivery one) {
        consumer.session.settle(
                List.of(Settling.of(kind, 0, one.record().offset(), one.attempt(), 0)), 1, 0, results -> {});
    }

    @Test
    void anAckSharesItsEntryWithTheNextLeaseAndARequeuedMessageKeepsItsPlace() throws Exception {
        publish(5);
        assertCounts(5, 0);
        Hands consumer = consumer(0).credit(1);
        Delivery first = expect(consumer, 0, 1);
        entries.set(0);
        settleWithCredit(consumer, Kind.ACK, first);
        Delivery second = expect(consumer, 1, 1);
        assertThat(entries).hasValue(1);

        settleWithCredit(consumer, Kind.RELEASE, second);
        expect(consumer, 1, 2);
        assertThat(rig.count())
                .usingRecursiveComparison()
                .ignoringFields("readyBytes")
                .isEqualTo(new QueueStats(3, 1, 1, 3, 1, 1));
    }

    @Test
    void aWaitingConsumerGetsItsLeaseWithTheAppend() {
        Hands consumer = consumer(0).credit(10_000);
        // Repeated, since a slow machine may let such a lease lapse.
        await().until(() -> {
            rig.hearWhatWasRead();
            entries.set(0);
            publish(1);
            return consumer.next().attempt() == 1 && entries.get() == 1;
        });
    }

    @Test
    void anAppendLeasesNoMoreThanTheCredit() throws Exception {
        Hands consumer = consumer(0).credit(1);
        await().until(() -> rig.explain().get(0).reason() == QueueReason.ALL_DONE);
        publish(3);
        expect(consumer, 0, 1);
        rig.nextTerm();
        assertThat(consumer.notice()).isEqualTo("QUEUE_NOT_READY");
        consumer(0);
        assertCounts(2, 1);
    }

    @Test
    void theHighestPriorityIsServedFirstAndEqualsTakeTurns() throws Exception {
        Hands low = consumer(Integer.MIN_VALUE).credit(9);
        List<Hands> high = List.of(consumer(5).credit(2), consumer(5).credit(2));
        publish(5);
        for (int offset = 0; offset < 4; offset++) {
            expect(high.get(offset % 2), offset, 1);
        }
        expect(low, 4, 1);
    }

    @Test
    void aPullLeavesNoCreditAndIsFollowedByANotice() throws Exception {
        Hands getter = rig.worker(WorkerOptions.POLLING_LISTENER);
        getter.session.pull(1, 1);
        assertThat(getter.notice()).isEqualTo("pulled 0");
        publish(3);
        assertThat(getter.notice()).isEqualTo("available");
        assertCounts(3, 0);

        getter.session.pull(1, 1);
        assertThat(getter.notice()).isEqualTo("pulled 2");
        assertThat(getter.unread()).isOne();
    }

    @Test
    void aPullDoesNotWaitForTheReadOfManyLargeMessages() throws Exception {
        for (int i = 0; i < 50; i++) {
            rig.append(0, 1, 1 << 20, Compression.GZIP);
        }
        Hands getter = rig.worker(WorkerOptions.POLLING_LISTENER);
        getter.session.pull(1, 1);
        assertThat(getter.notice()).isEqualTo("pulled 49");
        assertThat(rig.explain().get(0).waiting()).as("messages read").isLessThan(20);
        assertCounts(49, 1);
    }

    @Test
    void delayedMessagesThatAreReadLateArriveInTheOrderOfTheirDueTimes() throws Exception {
        rig.appendDelayed(2, 1);
        long appended = System.currentTimeMillis();
        await().until(() -> System.currentTimeMillis() > appended + 10);
        Hands consumer = consumer(0).credit(2);
        expect(consumer, 1, 1);
        expect(consumer, 0, 1);
    }

    @Test
    void aPurgeLeavesUnackedAndLaterMessagesInOrder() throws Exception {
        publish(5_000);
        Hands consumer = consumer(0).credit(2);
        Delivery held = consumer.next();
        var _ = consumer.settle(Kind.RELEASE, consumer.next(), 0);
        assertThat(rig.dispatch.purge(Caller.BROKER, "q").join()).isEqualTo(4_999);
        assertCounts(0, 1);

        publish(1);
        settleWithCredit(consumer, Kind.RELEASE, held);
        expect(consumer, 0, 2);
        expect(consumer.credit(1), 5_000, 1);
    }

    @Test
    void anExclusiveConsumerKeepsOthersOutUntilItIsCancelled() throws Exception {
        Hands exclusive = rig.worker(WorkerOptions.consumer(0, true));
        exclusive.session.drain();
        assertThat(exclusive.notice()).isEqualTo("drained");
        assertThat(consumer(0).notice()).isEqualTo("QUEUE_IN_EXCLUSIVE_USE");

        exclusive.session.cancel();
        publish(1);
        expect(consumer(0).credit(1), 0, 1);
        assertThat(rig.worker(WorkerOptions.consumer(0, true)).notice()).isEqualTo("QUEUE_IN_EXCLUSIVE_USE");
    }

    @Test
    void aLoneConsumerWaitsForAnUnclaimedLeaseButCompetingOnesDoNot() throws Exception {
        publish(3);
        Hands before = consumer(0).credit(1);
        before.next();
        Hands after = before.rejoin().credit(1);
        assertCounts(2, 1);
        consumer(0);
        expect(after, 1, 1);
    }

    @Test
    void aHigherPriorityBecomesActiveWhenTheActiveConsumerHasSettled() throws Exception {
        singleActive();
        Hands first = consumer(0).credit(1);
        consumer(0).credit(9);
        publish(3);
        Delivery held = expect(first, 0, 1);
        Hands higher = consumer(1).credit(1);
        first.credit(9);
        assertCounts(2, 1);

        first.settled(Kind.ACK, held, 0);
        expect(higher, 1, 1);
        assertCounts(1, 1);
    }

    @Test
    void aFetchedMessageDoesNotHoldUpTheSingleActiveConsumer() throws Exception {
        singleActive();
        assertThat(rig.worker(WorkerOptions.consumer(0, true)).notice()).isEqualTo("QUEUE_IN_EXCLUSIVE_USE");
        publish(2);
        Hands getter = rig.worker(WorkerOptions.POLLING_LISTENER);
        getter.session.pull(1, 1);
        expect(getter, 0, 1);
        expect(consumer(0).credit(1), 1, 1);
    }

    @Test
    void theConsumerThatClaimsItsLeasesStaysActiveUnderANewLeader() throws Exception {
        singleActive();
        Hands active = consumer(0).credit(1);
        publish(3);
        Delivery held = active.next();
        rig.nextTerm();
        assertThat(active.notice()).isEqualTo("QUEUE_NOT_READY");
        consumer(0).credit(9);
        assertCounts(2, 1);

        Hands claiming = consumer(0);
        settleWithCredit(claiming.credit(0), Kind.EXTEND, held);
        expect(claiming, 1, 1);
    }

    @Test
    void aSuspendedShardDeliversWhatItHasLeasedAndNothingMore() throws Exception {
        publish(2);
        Hands consumer = consumer(0);
        assertCounts(2, 0);
        consumer.credit(1);
        rig.dispatch.suspend(1).join();
        assertThat(consumer.unread()).isOne();
        consumer.credit(1).next();
        assertCounts(1, 1);

        rig.dispatch.resume(1);
        expect(consumer, 1, 1);
    }
}
