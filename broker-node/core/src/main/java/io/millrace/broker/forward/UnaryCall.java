package io.millrace.broker.forward;

import io.grpc.ClientCall;
import io.grpc.Context;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import io.millrace.error.FaultException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;

/** Turns a unary gRPC call to another broker into a future. */
public final class UnaryCall {
    private UnaryCall() {}

    /**
     * Sends a request without blocking. A failure to create the call also fails the future.
     *
     * @param context cancels the call, in place of the request that the current thread serves
     * @param faults converts the status of a failed call
     */
    public static <Q, A> CompletableFuture<A> start(
            Context context,
            Supplier<ClientCall<Q, A>> call,
            Q request,
            Function<StatusRuntimeException, FaultException> faults) {
        CompletableFuture<A> response = new CompletableFuture<>();
        StreamObserver<A> observer = new StreamObserver<>() {
            @Override
            public void onNext(A value) {
                response.complete(value);
            }

            @Override
            public void onError(Throwable failure) {
                response.completeExceptionally(faults.apply(
                        Status.fromThrowable(failure).asRuntimeException(Status.trailersFromThrowable(failure))));
            }

            @Override
            public void onCompleted() {
                if (!response.isDone()) {
                    onError(Status.INTERNAL
                            .withDescription("The response is missing")
                            .asRuntimeException());
                }
            }
        };
        try {
            context.run(() -> ClientCalls.asyncUnaryCall(call.get(), request, observer));
        } catch (RuntimeException e) {
            response.completeExceptionally(e);
        }
        return response;
    }
}
