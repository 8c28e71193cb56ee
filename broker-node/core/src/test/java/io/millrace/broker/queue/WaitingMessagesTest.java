package io.millrace.broker.queue;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.millrace.broker.metadata.image.QueueEntry;
import io.millrace.broker.metadata.image.QueueLimits;
import io.millrace.broker.queue.worker.Delivery;
import io.millrace.broker.queue.worker.QueueReason;
import io.millrace.broker.queue.worker.Settled;
import io.millrace.record.RecordHeader;
import io.millrace.replication.local.LocalReplicatedLog.Hook;
import io.millrace.replication.local.LocalReplicatedLog.Step;
import io.millrace.replication.local.LocalReplicatedLog.Verdict;
import io.millrace.replication.state.queue.QueueChange.Kind;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A message that may go out does so, whatever happened at the same time. */
@Timeout(60)
class WaitingMessagesTest {
    /** With leases that outlast any test. */
    private static final QueueEntry.Settings PATIENT = QueueEntry.Settings.DEFAULT;

    private static QueueEntry.Settings withLease(int millis) {
        return new QueueEntry.Settings(
                millis, 0, true, QueueEntry.Backoff.FIXED, 10, 10, false, 1_000, QueueLimits.NONE, "");
    }

    @TempDir
    Path directory;

    @Test
    void aRecordThatIsAppendedWhileTheEndIsReadIsFound() throws Exception {
        try (QueueRig rig = new QueueRig(directory, 1, PATIENT)) {
            AtomicInteger reads = new AtomicInteger();
            rig.afterRead = () -> {
                if (reads.incrementAndGet() == 2) { // the first is of the rows; this one found an empty log
                    rig.append(0, "a");
                }
            };
            assertThat(rig.worker().credit(1).next().record().offset()).isZero();
        }
    }

    @Test
    void notAllIsLeasedWhileARecordIsUnread() throws Exception {
        try (QueueRig rig = new QueueRig(directory, 1, PATIENT)) {
            rig.append(0, null);
            rig.worker().credit(1).next();
            await().until(() -> rig.explain().get(0).reason() == QueueReason.ALL_LEASED);
            CompletableFuture<Boolean> read = new CompletableFuture<>();
            rig.afterRead = read::join;
            try {
                rig.append(0, null);
                assertThat(rig.explain().get(0).reason()).isEqualTo(QueueReason.BEING_DELIVERED);
            } finally {
                read.complete(true);
            }
        }
    }

    @Test
    void eachPartitionHasItsTurnWithAWorkerThatTakesOneAtATime() throws Exception {
        try (QueueRig rig = new QueueRig(directory, 3, PATIENT)) {
            for (int i = 0; i < 60; i++) {
                rig.append(i % 3, null);
            }
            QueueRig.Hands worker = rig.worker();
            await().until(() -> rig.explain().stream().allMatch(one -> one.waiting() == 20));
            List<Integer> partitions = new ArrayList<>();
            for (int i = 0; i < 12; i++) {
                partitions.add(worker.credit(1).next().partition());
            }
            assertThat(partitions).filteredOn(one -> one == 0).hasSize(4);
            assertThat(partitions).filteredOn(one -> one == 1).hasSize(4);
        }
    }

    /** Holds up proposals while it is closed. */
    private volatile CountDownLatch gate = new CountDownLatch(0);

    /** A lease that ends while a settlement of it is being written is looked at again when that fails. */
    @Test
    void whatASettlementWasLostOfGoesOutAgain() throws Exception {
        CountDownLatch isHeld = new CountDownLatch(1);
        Hook hook = (step, proposal) -> {
            if (step == Step.PROPOSED && gate.getCount() > 0) {
                isHeld.countDown();
                awaitLatch(gate);
            }
            return Verdict.GO_ON;
        };
        try (QueueRig rig = new QueueRig(directory, 2, withLease(1_000), hook)) {
            rig.append(0, "a");
            QueueRig.Hands worker = rig.worker().credit(3); // nothing else is to wake the queue
            Delivery first = worker.next();
            gate = new CountDownLatch(1);
            CompletableFuture<?> other = rig.appending(1, "b"); // the disk is slow
            isHeld.await();
            CompletableFuture<List<Settled>> settling = worker.settle(Kind.ACK, first, -1);
            await().until(() -> rig.explain().get(0).detail().contains("in 0 ms")); // the lease is over
            rig.skip(Duration.ofSeconds(11));
            gate.countDown();
            assertThat(settling.join().get(0).fault()).isNotNull();
            other.join();
            List<Delivery> next = List.of(worker.next(), worker.next());
            assertThat(next).anyMatch(one -> one.partition() == 0 && one.attempt() == 2);
        }
    }

    /** A purge comes just before the lease of what it gives up, and the queue hears of the purge before it hears of the lease. */
    @Test
    void whatWasPurgedBeforeItsLeaseIsNotDelivered() throws Exception {
        CountDownLatch isHeld = new CountDownLatch(1);
        CountDownLatch isPurgeKnown = new CountDownLatch(1);
        AtomicInteger applied = new AtomicInteger(Integer.MIN_VALUE);
        Hook hook = (step, proposal) -> {
            if (step == Step.PROPOSED && gate.getCount() > 0) {
                isHeld.countDown();
                awaitLatch(gate);
            } else if (step == Step.APPLIED && applied.incrementAndGet() == 2) { // the lease, behind the purge
                awaitLatch(isPurgeKnown);
            }
            return Verdict.GO_ON;
        };
        try (QueueRig rig = new QueueRig(directory, 1, PATIENT, hook)) {
            rig.append(0, "a");
            QueueRig.Hands worker = rig.worker();
            await().until(() -> rig.explain().get(0).waiting() == 1);
            gate = new CountDownLatch(1);
            CompletableFuture<?> purging = rig.purging(0);
            isHeld.await();
            worker.credit(1);
            assertThat(rig.explain().get(0).leased()).isEqualTo(1); // it is on its way
            AtomicInteger reads = new AtomicInteger();
            rig.afterRead = reads::incrementAndGet;
            applied.set(0);
            gate.countDown();
            purging.join();
            int before = reads.get();
            // The first read finds the purge, the second one what it left.
            await().until(() -> reads.get() >= before + 2);
            rig.hearWhatWasRead();
            isPurgeKnown.countDown();
            rig.append(0, "b");
            assertThat(worker.credit(1).next().record().offset()).isEqualTo(1);
        }
    }

    /** Records are there that the queue has not heard of: they may be less urgent than what is urgent among the others. */
    @Test
    void whatIsUrgentIsNotGivenUpForWhatWasNotReadYet() throws Exception {
        QueueEntry.Settings two = new QueueEntry.Settings(
                60_000, 0, true, QueueEntry.Backoff.FIXED, 10, 10, false, 1_000, new QueueLimits(0, 2, 0, false), "");
        try (QueueRig rig = new QueueRig(directory, 1, two)) {
            rig.append(0, "a");
            QueueRig.Hands worker = rig.worker().credit(1);
            Delivery first = worker.next();
            rig.appending(0, "a", List.of(new RecordHeader("millrace-priority", "9".getBytes(UTF_8))))
                    .join(); // waits for the first
            rig.append(0, "b");
            await().until(() -> rig.explain().get(0).waiting() == 2);
            rig.onDelivery = () -> {
                rig.append(0, "c");
                rig.append(0, "d");
            };
            assertThat(worker.credit(1).next().record().offset()).isEqualTo(2);
            rig.onDelivery = () -> {};
            worker.settled(Kind.ACK, first, -1);
            assertThat(worker.credit(1).next().record().offset()).isEqualTo(1);
        }
    }

    /** What happens between the commit of the next lease and the moment when the queue hears of it. */
    private final AtomicReference<@Nullable Runnable> onceLeased = new AtomicReference<>();

    private QueueRig withOneMessage() {
        Hook hook = (step, proposal) -> {
            Runnable action = step == Step.APPLIED ? onceLeased.getAndSet(null) : null;
            if (action != null) {
                action.run();
            }
            return Verdict.GO_ON;
        };
        QueueRig rig = new QueueRig(directory, 1, PATIENT, hook);
        rig.append(0, "a");
        return rig;
    }

    @Test
    void whatWasLeasedInTimeIsDeliveredThoughAnotherBrokerLeads() throws Exception {
        try (QueueRig rig = withOneMessage()) {
            QueueRig.Hands worker = rig.worker();
            await().until(() -> rig.explain().get(0).waiting() == 1);
            onceLeased.set(rig::resign);
            assertThat(worker.credit(1).next().attempt()).isEqualTo(1);
        }
    }

    @Test
    void whatAWorkerWasNotToldThatHasLeftGoesToAnotherAtOnce() throws Exception {
        try (QueueRig rig = withOneMessage()) {
            QueueRig.Hands leaving = rig.worker();
            QueueRig.Hands other = rig.worker();
            await().until(() -> rig.explain().get(0).waiting() == 1);
            onceLeased.set(() -> {
                leaving.leave();
                other.credit(1);
            });
            leaving.credit(1);
            assertThat(other.next().failures()).isZero();
        }
    }

    private static void awaitLatch(CountDownLatch latch) {
        try {
            latch.await();
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    /** What failed is not held up by a later record of its key, which nobody has. */
    @Test
    void aNewLeaderTriesAgainWhatFailed() throws Exception {
        try (QueueRig rig = new QueueRig(directory, 1, PATIENT)) {
            for (String key : List.of("a", "b", "a", "c")) {
                rig.append(0, key);
            }
            QueueRig.Hands worker = rig.worker().credit(3);
            List<Delivery> had = List.of(worker.next(), worker.next(), worker.next());
            assertThat(had).extracting(one -> one.record().offset()).containsExactly(0L, 1L, 3L);
            worker.settled(Kind.RETRY, had.get(0), 100);
            rig.nextTerm();
            Delivery again = worker.credit(1).next();
            assertThat(again.record().offset()).isZero();
            assertThat(again.attempt()).isEqualTo(2);
        }
    }

    /** And what somebody has is not: the leases last longer than this test. */
    @Test
    void aNewLeaderLeavesAloneWhatAWorkerHas() throws Exception {
        try (QueueRig rig = new QueueRig(directory, 1, PATIENT)) {
            rig.append(0, "a");
            rig.append(0, "b");
            rig.append(0, "a");
            Delivery had = rig.worker().credit(1).next();
            assertThat(had.record().offset()).isZero();
            rig.nextTerm();
            QueueRig.Hands other = rig.worker().credit(3);
            assertThat(other.next().record().offset()).isEqualTo(1);
            rig.append(0, "c");
            assertThat(other.next().record().offset()).isEqualTo(3);
            other.settled(Kind.ACK, had, -1);
            assertThat(other.next().record().offset()).isEqualTo(2);
        }
    }

    /** What nobody had is free also for who comes when all that was known in memory is forgotten. */
    @Test
    void aWorkerThatComesAfterTheLastHasLeftNeedNotWait() throws Exception {
        try (QueueRig rig = new QueueRig(directory, 1, PATIENT)) {
            for (String key : List.of("a", "b", "a", "c")) {
                rig.append(0, key);
            }
            QueueRig.Hands first = rig.worker().credit(3);
            for (Delivery one : List.of(first.next(), first.next(), first.next())) {
                first.settled(Kind.ACK, one, -1);
            }
            first.leave();
            rig.shards.changed(); // whatever is idle is forgotten
            assertThat(rig.worker().credit(1).next().record().offset()).isEqualTo(2);
        }
    }

    @Test
    void anOvertakenReadOfTheRowsDoesNotUndoAPurge() throws Exception {
        try (QueueRig rig = new QueueRig(directory, 1, PATIENT)) {
            BlockingQueue<Long> purgedTo = new LinkedBlockingQueue<>();
            Runnable read = () ->
                    rig.rows.refresh(known -> purgedTo.add(rig.rows.orders().purgedTo()));
            rig.append(0, null);
            rig.heldResult = new CompletableFuture<>();
            rig.onQueueThread(read);
            Runnable beforePurge = rig.heldResult.get(1, TimeUnit.MINUTES);

            rig.purging(0).get(1, TimeUnit.MINUTES);
            rig.onQueueThread(read);
            assertThat(purgedTo.poll(1, TimeUnit.MINUTES)).isOne();
            rig.onQueueThread(beforePurge);
            assertThat(purgedTo.poll(1, TimeUnit.MINUTES)).isOne();
        }
    }
}
