package io.millrace.broker.metadata.routing;

import io.grpc.MethodDescriptor;
import io.millrace.broker.leader.CallScope;
import java.util.concurrent.CompletableFuture;

/** The broker that the {@link Router} has chosen for one attempt. It may be this broker. Immutable. */
public final class Destination {
    private final Router router;
    private final CallScope scope;
    private final CallPolicy policy;
    private final int broker;
    private final Route route;

    Destination(Router router, CallScope scope, CallPolicy policy, int broker, Route route) {
        this.router = router;
        this.scope = scope;
        this.policy = policy;
        this.broker = broker;
        this.route = route;
    }

    public int broker() {
        return broker;
    }

    public Route route() {
        return route;
    }

    public int shard() {
        return route.shard();
    }

    public CallScope scope() {
        return scope;
    }

    public boolean isLocal() {
        return router.isLocal(broker);
    }

    /** Returns the deadline of a request to another broker that is sent now. */
    public long deadlineNanos() {
        long now = scope.clock().getAsLong();
        return now
                + Math.min(scope.deadlineNanos() - now, policy.attemptTimeout().toNanos());
    }

    /** Calls the broker's handler of a method of {@code peer.proto}. */
    public <Q, A> CompletableFuture<A> call(MethodDescriptor<Q, A> method, Q request) {
        return isLocal()
                ? scope.start(() -> router.handlers().call(method, request, scope))
                : scope.resume(router.peers().call(broker, method, request, deadlineNanos()));
    }
}
