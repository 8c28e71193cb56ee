package io.millrace.kafka.model;

import static io.millrace.testing.Simulation.MILLIS;

import io.millrace.broker.metadata.routing.Waiting;
import io.millrace.error.Effect;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import io.millrace.protocol.Faults;
import io.millrace.testing.Simulation;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Sends the requests of clients, which may be lost or late, or reach a deposed leader. Clients stop with the faults. */
record ClientRequests(Simulation simulation, ModelCluster cluster) {
    private static final int RETRIES = 5;

    /** What a broker does with a request. It may throw its fault. */
    interface Request<T> {
        CompletableFuture<T> serve(ModelBroker broker);
    }

    /** Sends a request that may arrive twice, and retries it also after an unknown outcome. */
    <T> CompletableFuture<T> idempotent(int shard, Request<T> request) {
        return idempotent(shard, RETRIES, request);
    }

    <T> CompletableFuture<T> idempotent(int shard, int retries, Request<T> request) {
        if (simulation.chance(10)) {
            deliver(shard, cluster.stallNanos(100), request, new CompletableFuture<>());
        }
        return retried(shard, retries, fault -> true, request);
    }

    /** Sends a request, and retries it only after a broker has refused it. */
    <T> CompletableFuture<T> once(int shard, Request<T> request) {
        return retried(shard, RETRIES, fault -> fault.effect() == Effect.NOT_WRITTEN, request);
    }

    static FaultException timeout() {
        return Faults.unknown(ErrorCode.UNKNOWN_OUTCOME, "", "The request timed out.");
    }

    /** Returns a future that completes at once or, with some probability, after a long pause of the client. */
    CompletableFuture<Boolean> stall(int percent) {
        return pause(cluster.stallNanos(percent));
    }

    private CompletableFuture<Boolean> pause(long nanos) {
        CompletableFuture<Boolean> over = new CompletableFuture<>();
        simulation.after(nanos, () -> over.complete(true));
        return over;
    }

    private <T> CompletableFuture<T> retried(int shard, int retries, Predicate<Fault> isSafe, Request<T> request) {
        return send(shard, request).exceptionallyCompose(failure -> {
            Fault fault = Waiting.faultOf(failure, "");
            return retries > 0 && fault.code().isRetryable() && isSafe.test(fault)
                    ? pause(simulation.between(MILLIS, simulation.chance(50) ? 20 * MILLIS : 400 * MILLIS))
                            .thenCompose(over -> retried(shard, retries - 1, isSafe, request))
                    : CompletableFuture.failedFuture(failure);
        });
    }

    private <T> CompletableFuture<T> send(int shard, Request<T> request) {
        CompletableFuture<T> response = new CompletableFuture<>();
        if (cluster.isCalm()) {
            return response;
        }
        if (simulation.chance(99)) {
            deliver(shard, cluster.stallNanos(5), request, response);
        }
        simulation.after(simulation.chance(25) ? 80 * MILLIS : 1_500 * MILLIS, () -> {
            if (!response.isDone()) {
                response.completeExceptionally(timeout());
            }
        });
        return response;
    }

    private <T> void deliver(int shard, long delayNanos, Request<T> request, CompletableFuture<T> response) {
        ModelBroker broker = cluster.anyLeader(shard);
        simulation.after(delayNanos, () -> {
            if (broker.node.isAlive()) {
                var _ = CompletableFuture.completedFuture(broker)
                        .thenCompose(request::serve)
                        .whenComplete(
                                (value, failure) -> simulation.after(MILLIS, () -> respond(response, value, failure)));
            }
        });
    }

    private <T> void respond(CompletableFuture<T> response, T value, @Nullable Throwable failure) {
        if (failure == null) {
            response.complete(value);
            return;
        }
        Fault fault = Waiting.faultOf(failure, "");
        simulation.log("a request fails with", fault.code(), fault.message());
        simulation.check(fault.code() != ErrorCode.INTERNAL, Invariant.DEFECT, fault.message());
        response.completeExceptionally(failure);
    }
}
