package io.millrace.broker.metadata.scale.simulation;

import io.millrace.common.Futures;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Simulated time, in ticks, and calls that may be lost, late or doubled. */
final class Network {
    private static final int TIMEOUT_TICKS = 12;
    private static final Fault TIMEOUT = Fault.unknown(ErrorCode.UNKNOWN_OUTCOME, "", "timed out");

    final Random random;
    private final PriorityQueue<Event> events =
            new PriorityQueue<>(Comparator.comparingInt(Event::tick).thenComparingInt(Event::order));
    private final int faultyTicks;
    private int tick;
    private int scheduled;

    private record Event(int tick, int order, Runnable task) {}

    Network(long seed, int faultyTicks) {
        this.random = new Random(new SplittableRandom(seed).nextLong());
        this.faultyTicks = faultyTicks;
    }

    void advance() {
        tick++;
        while (!events.isEmpty() && events.element().tick() <= tick) {
            events.remove().task().run();
        }
    }

    int tick() {
        return tick;
    }

    /** Whether the faults have ended. Clients then finish what they have begun. */
    boolean isCalm() {
        return tick >= faultyTicks;
    }

    boolean isIdle() {
        return events.isEmpty();
    }

    boolean chance(int percent) {
        return random.nextInt(100) < percent;
    }

    <T> T any(List<T> values) {
        return values.get(random.nextInt(values.size()));
    }

    void after(int ticks, Runnable task) {
        events.add(new Event(tick + ticks, scheduled++, task));
    }

    /** Sends a request. The caller receives the first response, or a timeout. */
    <T> void call(Supplier<CompletableFuture<T>> request, Consumer<T> onResult, Consumer<Fault> onFault) {
        AtomicBoolean isAnswered = new AtomicBoolean();
        Consumer<Runnable> answer = response -> {
            if (!isAnswered.getAndSet(true)) {
                response.run();
            }
        };
        Runnable arrival = () -> {
            var unused = started(request).handle((value, failure) -> {
                after(0, () -> {
                    Fault fault = failure == null ? null : fault(failure);
                    answer.accept(fault == null ? () -> onResult.accept(value) : () -> onFault.accept(fault));
                });
                return true;
            });
        };
        if (isCalm() || chance(98)) {
            after(isCalm() || chance(90) ? 0 : random.nextInt(chance(80) ? TIMEOUT_TICKS : 80), arrival);
        }
        if (!isCalm() && chance(10)) {
            after(random.nextInt(chance(50) ? 4 : 80), arrival);
        }
        after(TIMEOUT_TICKS, () -> answer.accept(() -> onFault.accept(TIMEOUT)));
    }

    private static <T> CompletableFuture<T> started(Supplier<CompletableFuture<T>> request) {
        try {
            return request.get();
        } catch (FaultException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    /** Any other failure is a violation, which a future must not hide. */
    static Fault fault(Throwable failure) {
        if (Futures.unwrap(failure) instanceof FaultException known) {
            return known.fault();
        }
        throw new AssertionError(Futures.unwrap(failure));
    }
}
