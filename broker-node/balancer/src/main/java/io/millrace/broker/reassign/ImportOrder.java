package io.millrace.broker.reassign;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.millrace.broker.leader.CallClock;
import io.millrace.internal.v1.ImportCommand;
import io.millrace.internal.v1.ImportRequest;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BinaryOperator;

/**
 * Restores the order of the imports that overtake each other on the way to this broker. That only saves repetitions,
 * because a shard refuses any import but the next one. Thread safe.
 */
final class ImportOrder {
    /** The previous import may be lost, or may have gone to a former leader. */
    static final long MAX_WAIT_NANOS = TimeUnit.SECONDS.toNanos(1);

    private static final Comparator<ImportCommand> ORDER = Comparator.comparingLong(ImportCommand::getId)
            .thenComparingLong(ImportCommand::getTerm)
            .thenComparingLong(ImportCommand::getSequence);

    private final CallClock clock;

    /** The latest import that each shard has received. */
    @GuardedBy("this")
    private final Map<Integer, ImportCommand> latest = new HashMap<>();

    @GuardedBy("this")
    private final List<Waiter> waiting = new ArrayList<>();

    private record Waiter(ImportRequest request, CompletableFuture<Boolean> timer) {}

    ImportOrder(CallClock clock) {
        this.clock = clock;
    }

    /** Returns a future that completes when the import should go to its shard, on a thread that must not block. */
    synchronized CompletableFuture<Boolean> turn(ImportRequest request) {
        if (isDue(request)) {
            return CompletableFuture.completedFuture(false);
        }
        CompletableFuture<Boolean> timer = clock.after(MAX_WAIT_NANOS);
        waiting.add(new Waiter(request, timer));
        return timer.whenComplete((isExpired, failure) -> forgetEnded());
    }

    /** Notes that a shard has queued or refused an import. */
    void passed(ImportRequest request) {
        advance(request).forEach(waiter -> waiter.timer().complete(false));
    }

    private synchronized List<Waiter> advance(ImportRequest request) {
        latest.merge(request.getShard(), request.getCommand(), BinaryOperator.maxBy(ORDER));
        return waiting.stream().filter(waiter -> isDue(waiter.request())).toList();
    }

    private synchronized void forgetEnded() {
        waiting.removeIf(waiter -> waiter.timer().isDone());
    }

    private synchronized boolean isDue(ImportRequest request) {
        ImportCommand command = request.getCommand();
        ImportCommand previous =
                command.toBuilder().setSequence(command.getSequence() - 1).build();
        ImportCommand received = latest.get(request.getShard());
        return !request.getOverlaps() || (received != null && ORDER.compare(received, previous) >= 0);
    }
}
