package io.millrace.broker.leader;

import io.grpc.MethodDescriptor;
import io.millrace.error.ErrorCode;
import io.millrace.protocol.Faults;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;

/**
 * This broker's handlers for the unary calls of {@code peer.proto}. Each feature registers its own while the broker
 * starts. A handler never forwards a call: on a broker that does not lead the shard, it fails with NOT_LEADER. Thread safe.
 */
public final class PeerHandlers {
    private final Map<String, AsyncHandler<?, ?>> handlers = new ConcurrentHashMap<>();
    private final Set<String> nested = ConcurrentHashMap.newKeySet();
    private volatile Executor nestedPool = Runnable::run;
    private volatile boolean isComplete;

    /** Answers a call. May block until the deadline, and throw {@link io.millrace.error.FaultException}. */
    public interface Handler<Q, A> {
        A handle(Q request, long deadlineNanos);
    }

    /** Answers a call without holding a thread while it waits. It may read the disk, and throw its fault. */
    public interface AsyncHandler<Q, A> {
        CompletableFuture<A> handle(Q request, CallScope scope);
    }

    public <Q, A> void register(MethodDescriptor<Q, A> method, Handler<Q, A> handler) {
        registerAsync(
                method,
                (request, scope) -> CompletableFuture.completedFuture(handler.handle(request, scope.deadlineNanos())));
    }

    /**
     * As {@link #register}, for a handler that waits for calls to other brokers. It runs on a pool of its own, since those calls
     * need the threads of the other handlers. Such handlers must not call each other in a cycle.
     */
    public <Q, A> void registerNested(MethodDescriptor<Q, A> method, Handler<Q, A> handler) {
        nested.add(method.getFullMethodName());
        register(method, handler);
    }

    /** Sets the pool for {@link #registerNested}. */
    public void runNestedOn(Executor pool) {
        nestedPool = pool;
    }

    public <Q, A> void registerAsync(MethodDescriptor<Q, A> method, AsyncHandler<Q, A> handler) {
        if (handlers.putIfAbsent(method.getFullMethodName(), handler) != null) {
            throw new IllegalStateException(method.getFullMethodName() + " already has a handler");
        }
    }

    /**
     * Declares that all features have registered. A starting broker can lead a shard before that, and its callers must retry
     * instead of concluding that it lacks a feature.
     */
    public void complete() {
        isComplete = true;
    }

    /** As {@link #call}, for a call that another broker has sent. */
    public <Q, A> CompletableFuture<A> serve(MethodDescriptor<Q, A> method, Q request, CallScope scope) {
        return nested.contains(method.getFullMethodName())
                ? new CallScope(nestedPool, scope.clock(), scope.deadlineNanos())
                        .start(() -> call(method, request, scope))
                : call(method, request, scope);
    }

    /** Starts the handler of a method on the calling thread, which it may block. */
    public <Q, A> CompletableFuture<A> call(MethodDescriptor<Q, A> method, Q request, CallScope scope) {
        boolean hasStarted = isComplete;
        @SuppressWarnings("unchecked") // register() accepts only a handler with the types of its method
        AsyncHandler<Q, A> handler = (AsyncHandler<Q, A>) handlers.get(method.getFullMethodName());
        if (handler == null) {
            String name = method.getBareMethodName();
            throw hasStarted
                    ? Faults.failed(
                            ErrorCode.UNSUPPORTED_VERSION,
                            "",
                            "The broker does not serve " + name + ", because the feature is disabled.")
                    : Faults.failed(
                            ErrorCode.SHARD_UNAVAILABLE,
                            "",
                            "The broker is starting, and does not serve " + name + " yet. Try again.");
        }
        return handler.handle(request, scope);
    }
}
