package io.millrace.spring;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Flow;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.FlowAdapters;
import org.reactivestreams.Publisher;
import org.springframework.core.ReactiveAdapter;
import org.springframework.core.ReactiveAdapterRegistry;
import org.springframework.util.ClassUtils;

/** Waits for the asynchronous result of a handler, because its record is processed only when that is complete. */
final class HandlerResults {
    private static final boolean HAS_REACTIVE_STREAMS =
            ClassUtils.isPresent("org.reactivestreams.FlowAdapters", HandlerResults.class.getClassLoader());

    private HandlerResults() {}

    /** Waits for a future or a reactive type, and throws its failure. Ignores other values. An interrupt cancels it. */
    static void await(@Nullable Object result) throws Exception {
        Future<?> future = result == null ? null : futureOf(result);
        if (future == null) {
            return;
        }
        try {
            future.get();
        } catch (InterruptedException e) {
            future.cancel(true);
            throw e;
        } catch (ExecutionException e) {
            throw causeOf(e);
        }
    }

    /** Returns the exception that another one wraps, or throws it if it is an error. */
    static Exception causeOf(Exception wrapper) {
        Throwable cause = wrapper.getCause();
        if (cause instanceof Error error) {
            throw error;
        }
        if (cause instanceof CompletionException nested) {
            return causeOf(nested);
        }
        return cause instanceof Exception known ? known : wrapper;
    }

    private static @Nullable Future<?> futureOf(Object result) {
        if (result instanceof Future<?> future) {
            return future;
        }
        if (result instanceof CompletionStage<?> stage) {
            return stage.toCompletableFuture();
        }
        if (result instanceof Flow.Publisher<?> publisher) {
            return drain(publisher);
        }
        return HAS_REACTIVE_STREAMS ? Reactive.futureOf(result) : null;
    }

    private static Future<?> drain(Flow.Publisher<?> publisher) {
        CompletableFuture<Boolean> end = new CompletableFuture<>();
        publisher.subscribe(new Flow.Subscriber<Object>() {
            @Override
            public void onSubscribe(Flow.Subscription subscription) {
                var _ = end.whenComplete((done, failure) -> {
                    if (end.isCancelled()) {
                        subscription.cancel();
                    }
                });
                subscription.request(Long.MAX_VALUE);
            }

            @Override
            public void onNext(Object item) {}

            @Override
            public void onError(Throwable failure) {
                end.completeExceptionally(failure);
            }

            @Override
            public void onComplete() {
                end.complete(true);
            }
        });
        return end;
    }

    /** Uses Reactive Streams, which not every application has. */
    private static final class Reactive {
        static @Nullable Future<?> futureOf(Object result) {
            if (result instanceof Publisher<?> publisher) {
                return drain(FlowAdapters.toFlowPublisher(publisher));
            }
            ReactiveAdapter adapter =
                    ReactiveAdapterRegistry.getSharedInstance().getAdapter(result.getClass());
            return adapter == null ? null : drain(FlowAdapters.toFlowPublisher(adapter.toPublisher(result)));
        }
    }
}
