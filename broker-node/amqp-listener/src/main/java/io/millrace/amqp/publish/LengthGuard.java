package io.millrace.amqp.publish;

import com.google.common.collect.Lists;
import io.millrace.amqp.queue.AmqpQueue;
import io.millrace.amqp.queue.QueueOperations;
import io.millrace.broker.metadata.image.QueuePolicy;
import io.millrace.broker.metadata.routing.Waiting;
import io.millrace.broker.queue.worker.QueueStats;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.netty.channel.EventLoop;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Refuses messages for a queue that is full, if its overflow rule is {@code reject-publish}. It asks
 * the queue's leader how many messages wait, and passes on as many as fit. The next ones wait until these are stored.
 * What arrives through other brokers at the same time may exceed the limit. All of its state belongs to one event loop.
 */
final class LengthGuard {
    private static final String LIMIT = "x-max-length";
    private static final int PAUSE_MILLIS = 20;

    private final Supplier<AmqpQueue> queue;
    private final QueueOperations operations;
    private final EventLoop loop;
    private final Executor calls;
    private final Deque<Waiter> waiting = new ArrayDeque<>();

    /** Counts the messages that are neither passed on nor refused yet. Any thread reads it. */
    private final AtomicInteger undecided = new AtomicInteger();

    private boolean isBusy;

    /** @param append stores the message, and calls its argument once with the result */
    private record Waiter(int bytes, Consumer<Consumer<@Nullable Fault>> append, Consumer<@Nullable Fault> answer) {}

    /** @param calls runs the steps of a count */
    LengthGuard(Supplier<AmqpQueue> queue, QueueOperations operations, EventLoop loop, Executor calls) {
        this.queue = queue;
        this.operations = operations;
        this.loop = loop;
        this.calls = calls;
    }

    /** Whether a message was refused because its queue is full. */
    static boolean isRefusal(Fault fault) {
        return fault.detail() instanceof Fault.LimitHit hit && hit.name().equals(LIMIT);
    }

    boolean hasWaiting() {
        return undecided.get() > 0;
    }

    /** Adds a message whose body has a size. Any thread. */
    void add(int bytes, Consumer<Consumer<@Nullable Fault>> append, Consumer<@Nullable Fault> answer) {
        undecided.incrementAndGet();
        loop.execute(() -> {
            waiting.add(new Waiter(bytes, append, answer));
            next();
        });
    }

    private void next() {
        if (isBusy || waiting.isEmpty()) {
            return;
        }
        List<Waiter> some = List.copyOf(waiting);
        waiting.clear();
        isBusy = queue.get().policy().refusesSurplus();
        if (isBusy) {
            look(some, false);
        } else {
            some.forEach(waiter -> waiter.append().accept(waiter.answer()));
            undecided.addAndGet(-some.size());
        }
    }

    /** @param isSecond whether the queue was full a moment ago: an ack may have been on its way then */
    private void look(List<Waiter> some, boolean isSecond) {
        var _ = operations
                .status(queue.get(), calls)
                .whenComplete((status, failure) -> loop.execute(() -> {
                    if (failure == null) {
                        decide(some, status, isSecond);
                    } else {
                        Fault fault = Waiting.faultOf(failure, queue.get().name());
                        undecided.addAndGet(-some.size());
                        some.forEach(waiter -> waiter.answer().accept(fault));
                        end();
                    }
                }));
    }

    private void decide(List<Waiter> some, QueueStats status, boolean isSecond) {
        BitSet fitting = room(some, status);
        int first = fitting.nextClearBit(0);
        if (first > 0 && status.consumers() > 0) {
            // Consumers may take these at once, and so make room for the rest.
            Lists.reverse(some.subList(first, some.size())).forEach(waiting::addFirst);
            pass(some.subList(0, first), fitting);
        } else if (first < some.size() && !isSecond) {
            lookAgain(some);
        } else {
            pass(some, fitting);
        }
    }

    private void lookAgain(List<Waiter> some) {
        var _ = loop.schedule(() -> look(some, true), PAUSE_MILLIS, TimeUnit.MILLISECONDS);
    }

    /** Returns the messages that fit. A small one may fit after a large one has not. */
    private BitSet room(List<Waiter> some, QueueStats status) {
        QueuePolicy policy = queue.get().policy();
        long messages = left(policy.maxLength(), status.ready());
        long bytes = left(policy.maxBytes(), status.readyBytes());
        BitSet fitting = new BitSet();
        for (int i = 0; i < some.size() && messages > 0; i++) {
            if (some.get(i).bytes() <= bytes) {
                fitting.set(i);
                messages--;
                bytes -= some.get(i).bytes();
            }
        }
        return fitting;
    }

    private static long left(long limit, long used) {
        return limit < 0 ? Long.MAX_VALUE : limit - used;
    }

    private void pass(List<Waiter> some, BitSet fitting) {
        List<CompletableFuture<?>> stored = new ArrayList<>();
        Fault full = full();
        for (int i = 0; i < some.size(); i++) {
            Waiter waiter = some.get(i);
            if (!fitting.get(i)) {
                waiter.answer().accept(full);
                continue;
            }
            CompletableFuture<Void> one = new CompletableFuture<>();
            stored.add(one);
            waiter.append().accept(fault -> {
                waiter.answer().accept(fault);
                one.complete(null);
            });
        }
        undecided.addAndGet(-some.size());
        var _ = CompletableFuture.allOf(stored.toArray(CompletableFuture[]::new))
                .thenRun(() -> loop.execute(this::end));
    }

    private Fault full() {
        QueuePolicy policy = queue.get().policy();
        long limit = policy.maxLength() >= 0 ? policy.maxLength() : policy.maxBytes();
        return Fault.of(
                ErrorCode.OVERLOADED,
                queue.get().entry().resource(),
                "The queue is full, and its overflow rule is reject-publish.",
                new Fault.LimitHit(LIMIT, limit, limit + 1));
    }

    private void end() {
        isBusy = false;
        next();
    }
}
