package io.millrace.broker.rpc.call;

import io.grpc.Context;
import io.grpc.stub.StreamObserver;
import io.millrace.error.ErrorCode;
import io.millrace.protocol.Faults;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/** Answers calls with one request and one response. */
public final class Unary {
    private Unary() {}

    /** Runs the call on this thread, which belongs to the pool for blocking calls. */
    public static <A> void answer(StreamObserver<A> observer, Errors errors, Supplier<A> call) {
        A response;
        try {
            response = call.get();
        } catch (RuntimeException e) {
            observer.onError(errors.exception(e));
            return;
        }
        observer.onNext(response);
        observer.onCompleted();
    }

    /** Runs the call on an executor. Skips it if the client has cancelled it while it waited for a thread. */
    public static <A> void answerOn(Executor executor, StreamObserver<A> observer, Errors errors, Supplier<A> call) {
        Context context = Context.current();
        executor.execute(context.wrap(() -> answer(observer, errors, () -> {
            if (context.isCancelled()) {
                throw Faults.failed(ErrorCode.CANCELLED, "", "The client has cancelled the call.");
            }
            return call.get();
        })));
    }

    /** Answers when the call's future completes, and needs no thread until then. */
    public static <A> void answerLater(StreamObserver<A> observer, Errors errors, Supplier<CompletableFuture<A>> call) {
        Context context = Context.current();
        var _ = CompletableFuture.completedFuture(call)
                .thenCompose(Supplier::get)
                .whenComplete((response, failure) -> context.run(() -> {
                    if (failure == null) {
                        answer(observer, errors, () -> response);
                    } else {
                        observer.onError(errors.exception(failure));
                    }
                }));
    }
}
