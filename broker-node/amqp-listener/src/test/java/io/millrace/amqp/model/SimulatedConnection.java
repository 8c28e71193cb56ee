package io.millrace.amqp.model;

import io.millrace.amqp.consume.ChannelHost;
import io.millrace.amqp.queue.AmqpQueue;
import io.millrace.amqp.queue.QueueLeader;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.queue.worker.DeliveryWindow;
import io.millrace.broker.queue.worker.SendWindow;
import io.millrace.broker.queue.worker.WorkerOptions;
import io.millrace.protocol.Faults;
import io.millrace.testing.SimulatedThread;
import io.millrace.testing.Simulation;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;

/** The event loop, the memory and the socket of an AMQP connection with one channel. */
abstract class SimulatedConnection implements ChannelHost {
    private final Simulation simulation;
    private final SimulatedCluster cluster;
    private final SimulatedBroker broker;
    private final SimulatedThread loop;
    private final SendWindow window;
    private final Deque<WriteListener> unwritten = new ArrayDeque<>();
    private boolean isStalled;

    SimulatedConnection(Simulation simulation, SimulatedCluster cluster, SimulatedBroker broker) {
        this.simulation = simulation;
        this.cluster = cluster;
        this.broker = broker;
        this.loop = broker.newThread(300 * Simulation.MICROS);
        this.window = broker.newWindow();
    }

    public final SimulatedBroker broker() {
        return broker;
    }

    final ModelQueue modelOf(AmqpQueue queue) {
        return cluster.queues().get(Partitions.shardOf(queue.topic(), 0) - 1);
    }

    final void write(WriteListener listener) {
        unwritten.add(listener);
        loop.execute(this::flush);
    }

    final void stall(boolean isOn) {
        isStalled = isOn;
        flush();
    }

    private void flush() {
        while (!isStalled && !unwritten.isEmpty()) {
            unwritten.remove().done(true);
        }
    }

    final void closeSocket() {
        while (!unwritten.isEmpty()) {
            unwritten.remove().done(false);
        }
    }

    @Override
    public final boolean isPaused() {
        return isStalled;
    }

    @Override
    public final SimulatedThread loop() {
        return loop;
    }

    @Override
    public final long nanos() {
        return simulation.nanos();
    }

    @Override
    public final QueueLeader leader(AmqpQueue queue) {
        return broker.route(modelOf(queue));
    }

    /** The window is never closed, so that a reservation that is not released shows in the end. */
    @Override
    public final DeliveryWindow window(boolean isPolling) {
        return window;
    }

    @Override
    public final CompletableFuture<Long> count(AmqpQueue queue) {
        return CompletableFuture.failedFuture(Faults.unavailable(queue.name(), "The stream has ended."));
    }

    @Override
    public final void cancelled(String consumerTag) {
        simulation.check(
                cluster.queues().stream()
                        .anyMatch(queue -> queue.declared().entry().isDeleted()),
                Invariant.NO_ERROR,
                "the broker cancels",
                consumerTag);
    }

    // Quotas, metrics and auto-delete queues are not simulated.

    @Override
    public final void addConsumer(AmqpQueue queue, WorkerOptions options) {}

    @Override
    public final CompletableFuture<?> removeConsumer(AmqpQueue queue) {
        return deleteIfUnused(queue);
    }

    @Override
    public final CompletableFuture<?> deleteIfUnused(AmqpQueue queue) {
        return CompletableFuture.completedFuture(false);
    }

    @Override
    public final void checkSession() {}

    @Override
    public final void changeSessions(int more) {}

    @Override
    public final void changeUnacked(int more) {}

    @Override
    public final void ackedLate() {}

    @Override
    public String connectionId() {
        return "connection";
    }
}
