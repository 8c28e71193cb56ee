package io.millrace.broker.rpc.fetch;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Runs a plan that is written as a sequence of blocking calls, without holding a thread while a call waits. The plan is
 * abandoned at such a call, and runs again when the response has arrived. Each call is made once, and later runs get its
 * stored response. The plan must therefore depend only on its responses, and have no other effects. Used by one thread at a
 * time.
 */
final class StartCalls {
    private final List<CompletableFuture<?>> responses = new ArrayList<>();
    private int next;

    private static final class PendingException extends RuntimeException {
        private static final long serialVersionUID = 1;

        private PendingException() {
            super(null, null, false, false);
        }
    }

    private StartCalls() {}

    /** Begins on this thread, and continues on the executor. The future fails with the first failure of the plan or a call. */
    static <T> CompletableFuture<T> run(Function<StartCalls, T> plan, Executor executor) {
        CompletableFuture<T> result = new CompletableFuture<>();
        new StartCalls().attempt(plan, executor, result);
        return result;
    }

    private <T> void attempt(Function<StartCalls, T> plan, Executor executor, CompletableFuture<T> result) {
        next = 0;
        try {
            result.complete(plan.apply(this));
        } catch (PendingException e) {
            var _ = responses
                    .get(next - 1)
                    .thenRunAsync(() -> attempt(plan, executor, result), executor)
                    .whenComplete((nothing, failure) -> {
                        if (failure != null) {
                            result.completeExceptionally(failure);
                        }
                    });
        } catch (RuntimeException e) {
            result.completeExceptionally(e);
        }
    }

    /** Returns the response of the plan's next call. */
    <A> A call(Supplier<CompletableFuture<A>> call) {
        if (next == responses.size()) {
            responses.add(call.get());
        }
        @SuppressWarnings("unchecked") // each run makes the same calls in the same order
        CompletableFuture<A> response = (CompletableFuture<A>) responses.get(next++);
        if (!response.isDone() || response.isCompletedExceptionally()) {
            throw new PendingException();
        }
        return response.join();
    }
}
