package io.millrace.amqp.consume;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.amqp.queue.AmqpQueue;
import io.millrace.amqp.queue.QueueLeader;
import io.millrace.broker.leader.LeaderClient;
import io.millrace.broker.leader.Retry;
import io.millrace.broker.metadata.image.Placement;
import io.millrace.broker.metadata.image.QueueEntry;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.name.Namespace;
import io.millrace.broker.queue.QueueDispatch;
import io.millrace.broker.queue.worker.Delivery;
import io.millrace.broker.queue.worker.DeliveryWindow;
import io.millrace.broker.queue.worker.Settled;
import io.millrace.broker.queue.worker.Settling;
import io.millrace.broker.queue.worker.WorkerListener;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.record.LogRecord;
import io.millrace.replication.state.queue.QueueChange.Kind;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** A worker whose leader answers when the test says so. */
final class QueueWorkerTest {
    private static final Settled DONE = new Settled(null, false, null);
    private static final Settled EXPIRED = Settled.failed(Fault.of(ErrorCode.LEASE_EXPIRED, "", ""));
    private static final Settled NO_LEADER = Settled.failed(Fault.of(ErrorCode.SHARD_UNAVAILABLE, "", ""));

    private final EmbeddedChannel socket = new EmbeddedChannel();
    private final List<String> events = new ArrayList<>();
    private final List<WorkerListener> lines = new ArrayList<>();
    private final Deque<Request> requests = new ArrayDeque<>();
    private final QueueWorker worker = new QueueWorker(
            queue(), new Leader(), socket.eventLoop(), new Client(), () -> CompletableFuture.completedFuture(true));

    private final Deque<Runnable> receipts = new ArrayDeque<>();
    private int securedAcks;
    private boolean isLeaderRemote;

    private record Request(List<Settling> wanted, Consumer<List<Settled>> answer) {}

    private static AmqpQueue queue() {
        UUID id = new UUID(1, 1);
        return new AmqpQueue(
                new Topic(
                        id,
                        Namespace.DEFAULT,
                        "t",
                        Topic.State.LIVE,
                        Placement.RANGES,
                        1,
                        List.of(),
                        Map.of(),
                        Map.of(),
                        List.of(),
                        Map.of()),
                new QueueEntry(id, "q", QueueEntry.State.LIVE, true, QueueEntry.Settings.DEFAULT));
    }

    private final class Leader implements QueueLeader, QueueDispatch.Session {
        @Override
        public int leader() {
            return 1;
        }

        @Override
        public boolean hasLeader() {
            return true;
        }

        @Override
        public void listen(Runnable listener) {}

        @Override
        public void unlisten(Runnable listener) {}

        @Override
        public Retry retry() {
            return LeaderClient.standalone(System::nanoTime).retry(1);
        }

        @Override
        public boolean exists() {
            return true;
        }

        @Override
        public QueueDispatch.Session join(int broker, UUID id, WorkerListener line) {
            lines.add(line);
            return this;
        }

        @Override
        public void credit(int messages, long bytes) {}

        @Override
        public void pinged(long number) {}

        @Override
        public void drain() {}

        @Override
        public void settle(List<Settling> wanted, @Nullable Runnable received, Consumer<List<Settled>> answer) {
            if (received != null) {
                receipts.add(received);
            }
            events.add(wanted.get(0).kind().name());
            requests.add(new Request(wanted, answer));
        }

        @Override
        public boolean isRemote() {
            return isLeaderRemote;
        }

        @Override
        public void left() {
            events.add("left");
        }
    }

    /** A consumer that has ended: it gives back what arrives. */
    private final class Client implements QueueWorker.Client {
        @Override
        public DeliveryWindow window() {
            return DeliveryWindow.UNLIMITED;
        }

        @Override
        public void delivered(QueueWorker from, List<QueueWorker.Arrived> messages) {
            from.giveBack(
                    List.of(), messages.stream().map(QueueWorker.Arrived::held).toList(), count -> {});
        }

        @Override
        public void drained(QueueWorker from) {}

        @Override
        public void ended(QueueWorker from) {}

        @Override
        public void settled(int count) {
            events.add("settled " + count);
        }

        @Override
        public void acksSecured(QueueWorker from, int count) {
            securedAcks += count;
        }

        @Override
        public void ackedLate() {
            events.add("late");
        }
    }

    private void deliver() {
        lines.get(0).deliver(0, List.of(new Delivery(0, new LogRecord(0, 0, null, new byte[1], List.of()), 1, 0, "")));
        socket.runPendingTasks();
    }

    private void answer(Settled result) {
        Request request = requests.remove();
        request.answer().accept(request.wanted().stream().map(any -> result).toList());
        socket.runPendingTasks();
    }

    private List<LeasedMessage> held(int count) {
        return IntStream.range(0, count)
                .mapToObj(offset -> new LeasedMessage(worker, 0, offset, 1, 1))
                .toList();
    }

    @Test
    void aDeliveryThatIsOnItsWayIsReleasedBeforeTheSessionEnds() {
        worker.leave();
        deliver();
        lines.get(0).drained();
        answer(DONE);
        assertThat(events).containsExactly("RELEASE", "settled 1", "left");
    }

    @Test
    void aDeliveryAfterTheEndIsNotReleasedAgainAndAgain() {
        worker.leave();
        socket.advanceTimeBy(5, TimeUnit.SECONDS);
        socket.runScheduledPendingTasks();
        deliver();
        assertThat(events).containsExactly("left", "settled 1");
    }

    @Test
    void eachLateAckOfARangeCountsOnce() {
        worker.ack(held(2), false);
        answer(EXPIRED);
        answer(EXPIRED);
        assertThat(events).containsExactly("ACK", "ACK", "late", "late", "settled 2");
    }

    @Test
    void aReceiptOfAnotherBrokerSecuresAcksOnce() {
        isLeaderRemote = true;
        worker.ack(held(2), true);
        assertThat(securedAcks).isZero();
        receipts.remove().run();
        socket.runPendingTasks();
        assertThat(securedAcks).isEqualTo(2);
        answer(DONE);
        assertThat(securedAcks).isEqualTo(2);
        assertThat(events).containsExactly("ACK", "settled 2");
    }

    @Test
    void acksAtTheOwnBrokerAreSecuredWhenTheyAreStored() {
        worker.ack(held(2), true);
        assertThat(receipts).isEmpty();
        answer(NO_LEADER);
        assertThat(securedAcks).isZero();
        socket.advanceTimeBy(1, TimeUnit.SECONDS);
        socket.runScheduledPendingTasks();
        answer(DONE);
        assertThat(securedAcks).isEqualTo(2);
    }

    @Test
    void onlyUrgentAcksOvertakeAnUnansweredRequest() {
        List<LeasedMessage> held = held(3);
        worker.ack(held.subList(0, 1), false);
        worker.ack(held.subList(1, 2), false);
        assertThat(requests).hasSize(1);
        worker.ack(held.subList(2, 3), true);
        assertThat(requests.getLast().wanted()).containsExactly(new Settling(Kind.ACK, 0, 1, 3, 1, 0, ""));
    }

    @Test
    void anExtensionHasOneResultForAllItsRequests() {
        List<LeasedMessage> held = held(1_001);
        List<QueueWorker.Extension> results = new ArrayList<>();
        worker.extend(held, results::add);
        answer(DONE);
        answer(EXPIRED);
        worker.extend(held, results::add);
        answer(NO_LEADER);
        answer(DONE);
        assertThat(results)
                .containsExactly(
                        new QueueWorker.Extension(true, Set.of(held.get(1_000))),
                        new QueueWorker.Extension(false, Set.of()));
    }
}
