package io.millrace.amqp.consume;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.amqp.queue.QueueLeader;
import io.millrace.broker.leader.LeaderClient;
import io.millrace.broker.leader.Retry;
import io.millrace.broker.queue.QueueDispatch;
import io.millrace.broker.queue.worker.Delivery;
import io.millrace.broker.queue.worker.DeliveryWindow;
import io.millrace.broker.queue.worker.Settled;
import io.millrace.broker.queue.worker.Settling;
import io.millrace.broker.queue.worker.WorkerListener;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.record.LogRecord;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** A worker follows the leader of its queue. */
final class WorkerSessionProxyTest {
    private static final Fault BROKEN = Fault.of(ErrorCode.SHARD_UNAVAILABLE, "", "");

    private final EmbeddedChannel socket = new EmbeddedChannel();
    private final List<String> events = new ArrayList<>();
    private final List<WorkerListener> lines = new ArrayList<>();
    private final Set<UUID> workers = new HashSet<>();
    private final Set<Runnable> listeners = new HashSet<>();
    private boolean hasLeader = true;
    private int leader = 1;
    private boolean exists = true;

    private final WorkerSessionProxy session = new WorkerSessionProxy(new Brokers(), socket.eventLoop(), new Client());

    private final class Brokers implements QueueLeader {
        @Override
        public int leader() {
            return leader;
        }

        @Override
        public boolean hasLeader() {
            return hasLeader;
        }

        @Override
        public void listen(Runnable listener) {
            listeners.add(listener);
        }

        @Override
        public void unlisten(Runnable listener) {
            listeners.remove(listener);
        }

        @Override
        public Retry retry() {
            return LeaderClient.standalone(System::nanoTime).retry(1);
        }

        @Override
        public boolean exists() {
            return exists;
        }

        @Override
        public QueueDispatch.Session join(int broker, UUID worker, WorkerListener line) {
            workers.add(worker);
            lines.add(line);
            return new Joined(broker);
        }
    }

    private final class Client implements WorkerSessionProxy.Receiver {
        @Override
        public DeliveryWindow window() {
            return DeliveryWindow.UNLIMITED;
        }

        @Override
        public void delivered(List<Delivery> deliveries) {
            events.add("delivered " + deliveries.size());
        }

        @Override
        public void drained() {
            events.add("drained");
        }

        @Override
        public void ended() {
            events.add("ended");
        }
    }

    private final class Joined implements QueueDispatch.Session {
        private final int broker;

        Joined(int broker) {
            this.broker = broker;
        }

        @Override
        public void credit(int messages, long bytes) {
            events.add(broker + " credit " + messages);
        }

        @Override
        public void pinged(long number) {}

        @Override
        public void drain() {
            events.add(broker + " drain");
        }

        @Override
        public void settle(List<Settling> wanted, @Nullable Runnable received, Consumer<List<Settled>> answer) {}

        @Override
        public void left() {
            events.add(broker + " left");
        }
    }

    private WorkerListener newest() {
        return lines.get(lines.size() - 1);
    }

    private static List<Delivery> one() {
        return List.of(new Delivery(0, new LogRecord(0, 0, null, new byte[10], List.of()), 1, 0, ""));
    }

    @Test
    void joinsTheNewLeaderWithTheCreditThatIsLeft() {
        session.credit(5, 1_000);
        newest().deliver(0, one());
        newest().moved();
        socket.runPendingTasks();
        assertThat(events).as("the leader is the same").containsExactly("1 credit 5", "delivered 1");

        leader = 2;
        newest().moved();
        socket.runPendingTasks();
        assertThat(events.subList(2, events.size())).containsExactly("1 left", "2 credit 4");
        assertThat(workers).hasSize(1);
    }

    @Test
    void joinsAgainAfterABreakWhileTheQueueExists() {
        WorkerListener first = newest();
        session.drain();
        first.end(BROKEN);
        socket.runPendingTasks();
        socket.advanceTimeBy(1, TimeUnit.SECONDS);
        socket.runScheduledPendingTasks();
        first.drained();
        socket.runPendingTasks();
        assertThat(events).as("only the newest stream counts").containsExactly("1 drain", "1 drain");
        newest().drained();
        exists = false;
        newest().end(BROKEN);
        socket.runPendingTasks();
        assertThat(events.subList(2, events.size())).containsExactly("drained", "ended");
        assertThat(listeners).isEmpty();
    }

    @Test
    void followsALeaderOfWhichThisBrokerLearnsAfterTheFormerLeader() {
        session.credit(5, 1_000);
        newest().moved();
        socket.runPendingTasks();

        hasLeader = false;
        leader = -1;
        listeners.forEach(Runnable::run);
        socket.runPendingTasks();
        assertThat(events).as("no leader is known").containsExactly("1 credit 5");

        hasLeader = true;
        leader = 2;
        listeners.forEach(Runnable::run);
        socket.runPendingTasks();
        assertThat(events).containsExactly("1 credit 5", "1 left", "2 credit 5");

        session.left();
        assertThat(listeners).isEmpty();
    }
}
