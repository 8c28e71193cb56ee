package io.millrace.amqp.model;

import static io.millrace.testing.Simulation.MILLIS;

import io.millrace.amqp.model.DeliveryChecker.Held;
import io.millrace.amqp.queue.QueueLeader;
import io.millrace.broker.queue.QueueDispatch;
import io.millrace.broker.queue.worker.Delivery;
import io.millrace.broker.queue.worker.DeliveryWindow;
import io.millrace.broker.queue.worker.SendWindow;
import io.millrace.broker.queue.worker.Settling;
import io.millrace.broker.queue.worker.WorkerListener;
import io.millrace.broker.queue.worker.WorkerOptions;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.replication.state.queue.QueueChange.Kind;
import io.millrace.testing.SimulatedThread;
import io.millrace.testing.Simulation;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;

/** A worker of the gRPC API. It grants credit in calls of their own, and keeps its stream when the feed restarts. */
final class NativeWorker implements ModelClient, ModelConsumer {
    private static final long RETRY_MILLIS = 200;
    private static final long EXTEND_MILLIS = 4_000;
    private static final long CREDIT_BYTES = 1 << 20;

    private final Simulation simulation;
    private final int number;
    private final SimulatedBroker broker;
    private final ModelQueue queue;
    private final QueueLeader route;
    private final SimulatedThread thread;
    private final SendWindow window;
    private final int prefetch;
    private final List<Held> held = new ArrayList<>();
    private Connection connection;
    private int settling;
    private boolean acksAlways;
    private boolean isClosed;
    private boolean hasReconnected;

    NativeWorker(Simulation simulation, int number, SimulatedBroker broker, ModelQueue queue) {
        this.simulation = simulation;
        this.number = number;
        this.broker = broker;
        this.queue = queue;
        this.route = broker.route(queue);
        this.thread = new SimulatedThread(simulation, MILLIS, () -> broker.isAlive() && !isClosed);
        this.window = broker.newWindow();
        this.prefetch = 1 + simulation.below(4);
        this.connection = new Connection();
        queue.checker().consumers().add(this);
        route.listen(() -> thread.execute(this::followLeader));
        var _ = thread.scheduleWithFixedDelay(this::extend, EXTEND_MILLIS, EXTEND_MILLIS, TimeUnit.MILLISECONDS);
    }

    private final class Connection implements WorkerListener {
        private final int leader = route.leader();
        private final QueueDispatch.Session session =
                route.join(leader, new UUID(3, number), WorkerOptions.DEFAULT, this);

        Connection() {
            session.credit(Math.max(0, prefetch - held.size() - settling), CREDIT_BYTES);
        }

        @Override
        public DeliveryWindow window() {
            return window;
        }

        @Override
        public void deliver(long asOfPing, List<Delivery> deliveries) {
            thread.execute(() -> {
                deliveries.forEach(one -> one.memory().close());
                if (connection == this) {
                    deliveries.forEach(NativeWorker.this::receive);
                }
            });
        }

        @Override
        public void drained() {}

        @Override
        public void moved() {}

        @Override
        public void end(Fault why) {
            later(() -> {
                if (connection == this) {
                    reconnect();
                }
            });
        }
    }

    private void later(Runnable task) {
        var _ = thread.schedule(task, RETRY_MILLIS, TimeUnit.MILLISECONDS);
    }

    private void followLeader() {
        if (route.leader() != connection.leader) {
            reconnect();
        }
    }

    private void reconnect() {
        hasReconnected = true;
        connection.session.left();
        connection = new Connection();
    }

    private void receive(Delivery delivery) {
        held.add(queue.checker().delivered(this, delivery.record().offset(), delivery.attempt()));
        if (acksAlways) {
            ackAlways();
        }
    }

    private void extend() {
        if (!held.isEmpty()) {
            connection.session.settle(
                    held.stream().map(one -> settling(Kind.EXTEND, one)).toList(), results -> {});
        }
    }

    private static Settling settling(Kind kind, Held one) {
        return Settling.of(kind, 0, one.message().offset, one.attempt(), 0);
    }

    private void settle(Kind kind, Held one) {
        simulation.log(this, "sends", kind, "for", one.message());
        held.remove(one);
        one.release(kind == Kind.ACK);
        settling++;
        send(settling(kind, one));
    }

    private void send(Settling wanted) {
        connection.session.settle(
                List.of(wanted),
                results -> thread.execute(() -> {
                    Fault fault = results.get(0).fault();
                    if (fault == null || fault.code() == ErrorCode.LEASE_EXPIRED) {
                        settling--;
                        connection.session.credit(1, CREDIT_BYTES);
                    } else {
                        later(() -> send(wanted));
                    }
                }));
    }

    @Override
    public void settleSome() {
        if (!held.isEmpty()) {
            settle(simulation.oneOf(List.of(Kind.ACK, Kind.ACK, Kind.RELEASE, Kind.RETRY)), simulation.oneOf(held));
        }
    }

    @Override
    public void ackAlways() {
        acksAlways = true;
        List.copyOf(held).forEach(one -> settle(Kind.ACK, one));
    }

    @Override
    public void close() {
        simulation.log(this, "leaves");
        disconnected();
        connection.session.left();
        window.close();
    }

    @Override
    public void disconnected() {
        isClosed = true;
        held.forEach(one -> one.release(false));
        queue.checker().consumers().remove(this);
        queue.reference().disturb();
    }

    @Override
    public SimulatedBroker broker() {
        return broker;
    }

    /** A new stream may also carry the messages that were assigned for the credit of the old one. */
    @Override
    public int prefetch() {
        return hasReconnected ? 0 : prefetch;
    }

    @Override
    public boolean hasRoom() {
        return held.size() < prefetch;
    }

    @Override
    public String toString() {
        return "worker " + number + " of " + queue;
    }
}
