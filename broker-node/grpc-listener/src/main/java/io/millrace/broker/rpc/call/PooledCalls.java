package io.millrace.broker.rpc.call;

import io.grpc.stub.StreamObserver;
import io.millrace.broker.access.Caller;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Function;

/** Answers unary calls on a pool of their own, so that their waits delay no other calls. Thread safe. */
public record PooledCalls(Executor executor, Errors errors) {
    /** Skips the operation if the client has cancelled the call while it waited for a thread. */
    public <A> void answer(StreamObserver<A> responses, Function<Caller, A> operation) {
        try {
            Unary.answerOn(executor, responses, errors, () -> operation.apply(Callers.current()));
        } catch (RejectedExecutionException e) {
            responses.onError(errors.exception(
                    Fault.of(ErrorCode.OVERLOADED, "", "Too many management operations are in progress. Try again.")));
        }
    }
}
