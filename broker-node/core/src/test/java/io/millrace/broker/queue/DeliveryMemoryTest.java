package io.millrace.broker.queue;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.millrace.broker.access.Caller;
import io.millrace.broker.admission.Grant;
import io.millrace.broker.admission.Lane;
import io.millrace.broker.metadata.image.QueueEntry;
import io.millrace.broker.queue.QueueRig.Hands;
import io.millrace.broker.queue.worker.Delivery;
import io.millrace.broker.queue.worker.Reservation;
import io.millrace.broker.queue.worker.Settling;
import io.millrace.record.Compression;
import io.millrace.replication.state.queue.QueueChange.Kind;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What a queue loads and sends stays within the broker's memory, whatever the workers' credit. */
@Timeout(120)
final class DeliveryMemoryTest {
    private static final int LARGE = 600_000;

    private QueueRig rig;

    @BeforeEach
    void open(@TempDir Path directory) {
        rig = new QueueRig(directory, 1, QueueEntry.Settings.DEFAULT);
    }

    @AfterEach
    void close() {
        rig.close();
    }

    private void appendLarge(int count) {
        for (int i = 0; i < count; i++) {
            rig.append(0, 1, LARGE, Compression.NONE);
        }
    }

    private long used(Lane lane) {
        return rig.admission.usedBytes(lane);
    }

    private Grant takeAll(Lane lane, int bytes) {
        return Objects.requireNonNull(rig.admission.tryAdmit(Caller.BROKER, lane, bytes));
    }

    @ParameterizedTest
    @CsvSource({"20, 1, 600000, NONE", "1, 20, 600000, LZ4", "1, 9000, 1000, GZIP", "1, 9000, 0, NONE"})
    void aBacklogIsLoadedInPartsAndDeliveredInOrder(int batches, int records, int bytes, Compression compression)
            throws InterruptedException {
        for (int i = 0; i < batches; i++) {
            rig.append(0, records, bytes, compression);
        }
        AtomicLong peak = new AtomicLong();
        rig.afterRead = () -> peak.accumulateAndGet(used(Lane.QUEUE_READ), Math::max);
        Hands worker = rig.worker().credit(10_000);

        for (int offset = 0; offset < batches * records; offset++) {
            assertThat(worker.unread() * (long) bytes).isLessThan(3 << 20);
            Delivery next = worker.next();
            assertThat(next.record().offset()).isEqualTo(offset);
            assertThat(next.record().value()).hasSize(bytes);
        }
        assertThat(peak.get()).isBetween((long) bytes + 1, 6L << 20);
        // Memory that was granted and not needed is released after the last delivery.
        await().untilAsserted(() -> assertThat(used(Lane.SOCKET)).isZero());
    }

    /** The worker reads during a task of the queue, whose turn then finds free memory before it learns of the grant. */
    @Test
    void memoryThatArrivesTooLateIsReleasedAfterTheDelivery() throws InterruptedException {
        appendLarge(5);
        Hands worker = rig.worker().credit(5);
        await().until(() -> worker.unread() == 4 && rig.explain().get(0).waiting() == 1);
        long messageBytes = used(Lane.SOCKET) / 4;
        AtomicLong usedAtDelivery = new AtomicLong();
        rig.onDelivery = () -> usedAtDelivery.set(used(Lane.SOCKET));

        CountDownLatch read = new CountDownLatch(1);
        worker.session.settle(List.of(Settling.of(Kind.ACK, 0, 0, 1, 0)), results -> {
            worker.readAll();
            read.countDown();
        });
        read.await();

        assertThat(worker.next().record().offset()).isEqualTo(4);
        assertThat(usedAtDelivery).hasValue(2 * messageBytes);
        await().untilAsserted(() -> assertThat(used(Lane.SOCKET)).isZero());
    }

    @Test
    void workersThatDoNotReadHoldNoMoreThanTheLaneAndReturnItWhenTheyLeave() throws InterruptedException {
        appendLarge(12);
        List<Hands> stalled =
                Stream.generate(() -> rig.worker().credit(1)).limit(12).toList();
        await().until(() ->
                stalled.stream().mapToInt(Hands::unread).sum() == 4 && rig.admission.waiting(Lane.SOCKET) == 8);
        assertThat(rig.explain().get(0).leased())
                .as("a message without memory stays ready")
                .isEqualTo(4);

        stalled.stream().filter(worker -> worker.unread() == 0).forEach(Hands::leave);
        Hands reader = rig.worker().credit(100);
        stalled.forEach(Hands::leave);
        for (int i = 0; i < 8; i++) {
            assertThat(reader.next().record().value()).hasSize(LARGE);
        }
        reader.leave();
        await().until(() -> used(Lane.SOCKET) == 0 && rig.admission.waiting(Lane.SOCKET) == 0);
    }

    @Test
    void aWorkerWithAFullWindowIsSkipped() throws InterruptedException {
        Hands full = rig.worker();
        Reservation held = Objects.requireNonNull(full.window().tryReserve(3 << 20));
        full.credit(10);
        Hands other = rig.worker().credit(2);
        appendLarge(3);

        assertThat(other.next().record().offset()).isZero();
        assertThat(other.next().record().offset()).isEqualTo(1);
        held.close();
        assertThat(full.next().record().offset()).isEqualTo(2);
    }

    @Test
    void smallMessagesPassWhileLargeOnesHoldBothLanes() throws InterruptedException {
        List<Grant> others = List.of(
                takeAll(Lane.SOCKET, 2 << 20),
                takeAll(Lane.SOCKET, 16 << 20),
                takeAll(Lane.QUEUE_READ, 2 << 20),
                takeAll(Lane.QUEUE_READ, 16 << 20));
        for (int i = 0; i < 30; i++) {
            rig.append(0, 4, 1_000, Compression.NONE);
        }
        Hands worker = rig.worker().credit(1_000);
        for (int offset = 0; offset < 120; offset++) {
            assertThat(worker.next().record().offset()).isEqualTo(offset);
        }

        appendLarge(1);
        await().until(() -> rig.admission.waiting(Lane.QUEUE_READ) == 1);
        others.forEach(Grant::close);
        assertThat(worker.next().record().value()).hasSize(LARGE);
    }

    /** The new leader knows only the rows of the returned messages, which have no size. */
    @Test
    void returnedMessagesAreMeasuredBeforeTheyAreChosen() throws InterruptedException {
        appendLarge(8);
        Hands first = rig.worker().credit(8);
        List<Delivery> all = new ArrayList<>();
        while (all.size() < 8) {
            all.add(first.next());
        }
        all.forEach(one -> first.settled(Kind.RELEASE, one, 0));
        rig.nextTerm();

        Hands second = rig.worker().credit(100);
        await().until(() -> second.unread() == 4);
        for (int offset = 0; offset < 8; offset++) {
            assertThat(second.next().record().offset()).isEqualTo(offset);
        }
    }
}
