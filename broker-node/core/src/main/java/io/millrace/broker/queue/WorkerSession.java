package io.millrace.broker.queue;

import io.millrace.broker.coordinator.CoordinatorThread;
import io.millrace.broker.queue.worker.Delivery;
import io.millrace.broker.queue.worker.Settled;
import io.millrace.broker.queue.worker.Settling;
import io.millrace.broker.queue.worker.Worker;
import io.millrace.broker.queue.worker.WorkerListener;
import io.millrace.broker.queue.worker.WorkerOptions;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Passes the calls of one stream of a worker to the queues' thread. Calls are dropped once another stream has resumed
 * the worker.
 */
final class WorkerSession implements QueueDispatch.Session {
    private final CoordinatorThread thread;
    private final WorkerOptions options;
    private final @Nullable AheadLine ahead;
    private final WorkerListener line;
    private final Consumer<LiveQueue> onIdle;

    // Used on the queues' thread; null before the first task has run.
    private @Nullable LiveQueue queue;
    private @Nullable Worker worker;

    /** @param onIdle called when the queue is idle after the worker has left */
    WorkerSession(CoordinatorThread thread, WorkerOptions options, WorkerListener line, Consumer<LiveQueue> onIdle) {
        this.thread = thread;
        this.options = options;
        this.ahead = options.leasesAhead() ? new AheadLine(line, thread, this::release) : null;
        this.line = ahead == null ? line : ahead;
        this.onIdle = onIdle;
    }

    /** Joins the queue. Called on the queues' thread, before all other calls run. */
    void begin(LiveQueue joined, UUID id) {
        queue = joined;
        worker = joined.join(id, options, line);
    }

    private void release(List<Delivery> deliveries) {
        if (queue != null && worker != null) {
            if (worker.line() == line) {
                worker.refund(deliveries);
            }
            queue.release(deliveries);
        }
    }

    private void run(BiConsumer<LiveQueue, Worker> task) {
        thread.run(() -> {
            LiveQueue joined = queue;
            Worker known = worker;
            if (joined != null && known != null && known.line() == line) {
                task.accept(joined, known);
            }
        });
    }

    @Override
    public void credit(int messages, long bytes) {
        run((joined, known) -> {
            known.credit(ahead == null ? messages : ahead.credit(messages), bytes);
            joined.turnFor(known);
        });
    }

    @Override
    public void pinged(long number) {
        run((joined, known) -> joined.pinged(known, number));
    }

    @Override
    public void drain() {
        run((joined, known) -> {
            if (ahead != null) {
                ahead.drain();
            }
            joined.drain(known);
        });
    }

    @Override
    public void settle(List<Settling> wanted, @Nullable Runnable received, Consumer<List<Settled>> answer) {
        run((joined, known) -> {
            if (received != null && wanted.stream().allMatch(joined::accepts)) {
                received.run();
            }
            joined.settle(known, wanted, answer);
        });
    }

    @Override
    public void left() {
        run((joined, known) -> {
            joined.left(known, line);
            Consumer<LiveQueue> idle = onIdle; // the timer must not keep this session in memory
            thread.after(LiveQueue.GRACE_NANOS + TimeUnit.SECONDS.toNanos(1), () -> {
                if (joined.isIdle()) {
                    idle.accept(joined);
                }
            });
        });
    }
}
