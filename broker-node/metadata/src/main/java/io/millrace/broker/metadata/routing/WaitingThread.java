package io.millrace.broker.metadata.routing;

import com.google.common.base.Throwables;
import io.millrace.broker.leader.CallClock;
import io.millrace.common.Futures;
import io.millrace.error.ErrorCode;
import io.millrace.protocol.Faults;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Lends the thread that waits for an operation to the steps of that operation. A blocking caller therefore needs no
 * other thread, and cannot use up a pool that others share. Thread safe.
 */
final class WaitingThread implements Executor {
    /** An operation has at most one step here for each call that it has in flight. */
    private final Queue<Runnable> steps = new ConcurrentLinkedQueue<>();

    private volatile CompletableFuture<Boolean> wakeUp = new CompletableFuture<>();

    @Override
    public void execute(Runnable step) {
        steps.add(step);
        wakeUp.complete(true);
    }

    /** Runs steps until the operation has ended, and returns its result or throws its failure. Later steps never run. */
    <T extends @Nullable Object> T await(CompletableFuture<T> operation, CallClock clock) {
        var _ = operation.whenComplete((value, failure) -> wakeUp.complete(true));
        try {
            while (!operation.isDone()) {
                wakeUp = new CompletableFuture<>();
                Runnable step = steps.poll();
                if (step != null) {
                    step.run();
                } else if (!operation.isDone()) {
                    clock.await(wakeUp);
                }
            }
            return operation.join();
        } catch (CompletionException e) {
            Throwables.throwIfUnchecked(Futures.unwrap(e));
            throw e;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw Faults.unknown(ErrorCode.UNKNOWN_OUTCOME, "", "Interrupted while waiting for the response.", e);
        }
    }
}
