package io.millrace.broker.queue;

import io.millrace.broker.coordinator.CoordinatorThread;
import io.millrace.broker.queue.worker.Delivery;
import io.millrace.broker.queue.worker.DeliveryWindow;
import io.millrace.broker.queue.worker.LeasesAhead;
import io.millrace.broker.queue.worker.Settling;
import io.millrace.broker.queue.worker.WorkerListener;
import io.millrace.error.Fault;
import java.util.List;
import java.util.function.Consumer;

/** Holds back the deliveries of a worker with {@link LeasesAhead} until it has credit. Used on the queues' thread. */
final class AheadLine implements WorkerListener {
    private final WorkerListener line;
    private final CoordinatorThread thread;
    private final Consumer<List<Delivery>> release;
    private final LeasesAhead ahead = new LeasesAhead();
    private boolean isTimerSet;

    /** @param release returns messages to the queue */
    AheadLine(WorkerListener line, CoordinatorThread thread, Consumer<List<Delivery>> release) {
        this.line = line;
        this.thread = thread;
        this.release = release;
    }

    /** Adds credit of the worker. Returns the credit to give to the queue. */
    int credit(int messages) {
        releaseOverdue(); // the timer may be late
        int wanted = ahead.credit(messages, thread.nanos());
        send();
        return wanted;
    }

    void drain() {
        ahead.drain();
    }

    @Override
    public DeliveryWindow window() {
        return line.window();
    }

    @Override
    public void deliver(long asOfPing, List<Delivery> deliveries) {
        ahead.arrived(asOfPing, deliveries, thread.nanos());
        send();
        setTimer();
    }

    private void send() {
        LeasesAhead.Batch next = ahead.next();
        if (!next.deliveries().isEmpty()) {
            line.deliver(next.asOfPing(), next.deliveries());
        }
    }

    private void setTimer() {
        if (ahead.isWaiting() && !isTimerSet) {
            isTimerSet = true;
            thread.after(ahead.leftNanos(thread.nanos()), () -> {
                isTimerSet = false;
                releaseOverdue();
                setTimer();
            });
        }
    }

    private void releaseOverdue() {
        List<Delivery> overdue = ahead.takeOverdue(thread.nanos());
        if (!overdue.isEmpty()) {
            overdue.forEach(one -> one.memory().close());
            release.accept(overdue);
        }
    }

    @Override
    public void renewed(long asOfPing, List<Settling> extended) {
        line.renewed(asOfPing, extended);
    }

    @Override
    public void drained() {
        line.drained();
    }

    @Override
    public void moved() {
        line.moved();
    }

    @Override
    public void end(Fault why) {
        line.end(why);
    }
}
