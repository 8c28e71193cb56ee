package io.millrace.broker.queue;

import io.millrace.broker.coordinator.CoordinatorThread;
import io.millrace.broker.queue.worker.Settled;
import io.millrace.broker.queue.worker.Settling;
import io.millrace.broker.queue.worker.Worker;
import io.millrace.broker.queue.worker.WorkerListener;
import io.millrace.broker.queue.worker.WorkerOptions;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.protocol.Faults;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Passes the calls of one stream of a worker to the queues' thread. Calls are dropped once another stream has resumed
 * the worker. The stream of a listener belongs to one feed: its calls wait until that is loaded, and it ends with it.
 */
final class WorkerSession implements QueueDispatch.Session {
    private static final int MAX_WAITING_CALLS = 20_000;

    /** How long a listener waits for this broker to become the leader. */
    private static final long LEADER_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final CoordinatorThread thread;
    private final WorkerOptions options;
    private final WorkerListener line;

    // Used on the queues' thread:

    private final Deque<Call> waiting = new ArrayDeque<>(1);

    // Null before the first task has run; the worker also if it was refused.
    private @Nullable LiveQueue queue;
    private @Nullable Worker worker;

    private boolean isJoined;
    private boolean isClosed;

    /** @param dropped called in place of the task if the stream of a listener has ended */
    private record Call(BiConsumer<LiveQueue, Worker> task, Consumer<Fault> dropped) {}

    WorkerSession(CoordinatorThread thread, WorkerOptions options, WorkerListener line) {
        this.thread = thread;
        this.options = options;
        this.line = line;
    }

    /** Joins the queue. Called on the queues' thread, before all other calls run. */
    void begin(LiveQueue joined, UUID id) {
        queue = joined;
        String refusal = refusal(joined, id);
        if (refusal != null) {
            isClosed = true;
            joined.scheduleCheck(); // it may have been activated for this session
            line.end(Fault.of(ErrorCode.QUEUE_IN_EXCLUSIVE_USE, joined.resource(), refusal));
            return;
        }
        Worker known = joined.join(id, options, line);
        worker = known;
        if (!options.isListener()) {
            line.joined();
            return;
        }
        joined.addListener(known, this);
        resume();
        if (!isJoined) {
            thread.after(LEADER_NANOS, () -> {
                if (!isJoined) {
                    end();
                }
            });
        }
    }

    private @Nullable String refusal(LiveQueue joined, UUID id) {
        if (options.isExclusive() && joined.hasSingleActiveConsumer()) {
            return "A queue with a single active consumer cannot have an exclusive one. Omit the exclusive option.";
        }
        if (joined.workers().admits(id, options)) {
            return null;
        }
        return options.isExclusive()
                ? "The queue already has a consumer, so it cannot get an exclusive one. Cancel the others first."
                : "The queue has an exclusive consumer. Try again after it is cancelled.";
    }

    /** Runs the waiting calls of a listener, if its feed is loaded. */
    void resume() {
        LiveQueue joined = Objects.requireNonNull(queue);
        PartitionFeed feed = joined.listenersFeed();
        if (feed == null || isClosed) {
            return;
        }
        if (!isJoined) {
            isJoined = true;
            line.joined();
        }
        while (feed.isLoaded() && !waiting.isEmpty()) {
            waiting.remove().task().accept(joined, Objects.requireNonNull(worker));
        }
    }

    /** Ends the stream of a listener, after the deliveries that are on their way. The listener then joins again. */
    void end() {
        if (!isClosed) {
            close();
            Objects.requireNonNull(worker).finish(() -> {
                left();
                line.end(ended());
            });
        }
    }

    /** Drops the waiting and all further calls of a listener. */
    void close() {
        isClosed = true;
        while (!waiting.isEmpty()) {
            waiting.remove().dropped().accept(ended());
        }
    }

    private Fault ended() {
        return Fault.of(
                ErrorCode.QUEUE_NOT_READY,
                Objects.requireNonNull(queue).resource(),
                "The broker no longer serves the queue on this stream. Open a new stream to the queue's leader.");
    }

    private void run(BiConsumer<LiveQueue, Worker> task) {
        run(new Call(task, fault -> {}));
    }

    @SuppressWarnings("ReferenceEquality") // A listener object stands for one stream.
    private void run(Call call) {
        thread.run(() -> {
            if (isClosed) {
                call.dropped().accept(ended());
            } else if (options.isListener()) {
                waiting.add(call);
                resume();
                if (waiting.size() > MAX_WAITING_CALLS) {
                    end();
                }
            } else if (queue != null && worker != null && worker.line() == line) {
                call.task().accept(queue, worker);
            }
        });
    }

    @Override
    public void credit(int messages, long bytes) {
        run((joined, known) -> {
            known.credit(messages, bytes);
            joined.turnFor(known);
        });
    }

    @Override
    public void pull(int messages, long bytes) {
        if (!options.isListener()) {
            throw Faults.invalid("", "Pull requires a stream with the listener option. Grant credit instead.");
        }
        run((joined, known) ->
                Objects.requireNonNull(joined.listenersFeed()).requests().pull(known, messages, bytes));
    }

    @Override
    public void pinged(long number) {
        run((joined, known) -> joined.pinged(known, number));
    }

    @Override
    public void drain() {
        run(LiveQueue::drain);
    }

    @Override
    public void cancel() {
        run((joined, known) -> {
            known.stop();
            joined.drain(known);
        });
    }

    @Override
    public void settle(List<Settling> wanted, int messages, long bytes, Consumer<List<Settled>> answer) {
        run(new Call(
                (joined, known) -> {
                    joined.settle(known, wanted, answer);
                    if (messages > 0 || bytes > 0) {
                        known.credit(messages, bytes);
                        joined.turnFor(known);
                    }
                },
                fault -> answer.accept(Collections.nCopies(wanted.size(), Settled.failed(fault)))));
    }

    @Override
    public void left() {
        thread.run(() -> {
            if (queue != null && worker != null) {
                queue.left(worker, line);
            }
        });
    }
}
