package io.millrace.broker.rpc.manage;

import io.grpc.stub.StreamObserver;
import io.millrace.broker.access.Caller;
import io.millrace.broker.rpc.call.Callers;
import io.millrace.broker.rpc.call.Errors;
import io.millrace.broker.rpc.call.Unary;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Function;

/** Answers unary calls on the threads for management operations. Thread safe. */
record PooledCalls(Executor executor, Errors errors) {
    /** Skips the operation if the client has cancelled the call while it waited for a thread. */
    <A> void answer(StreamObserver<A> responses, Function<Caller, A> operation) {
        try {
            Unary.answerOn(executor, responses, errors, () -> operation.apply(Callers.current()));
        } catch (RejectedExecutionException e) {
            responses.onError(errors.exception(
                    Fault.of(ErrorCode.OVERLOADED, "", "Too many management operations are in progress. Try again.")));
        }
    }
}
