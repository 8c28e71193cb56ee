package io.millrace.broker.member;

import io.millrace.broker.metadata.routing.CallPolicy;
import io.millrace.broker.metadata.routing.CallTarget;
import io.millrace.broker.metadata.routing.Destination;
import io.millrace.broker.metadata.routing.ItemResult;
import io.millrace.broker.metadata.routing.Router;
import io.millrace.broker.metadata.routing.Steps;
import io.millrace.broker.ops.BrokerStatus;
import io.millrace.broker.peer.StatusCodec;
import io.millrace.internal.v1.PeerServiceGrpc;
import io.millrace.internal.v1.StatusRequest;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import java.util.function.Supplier;

/** Queries the status of brokers, including this one. Thread safe. */
record StatusCalls(Router router, Supplier<BrokerStatus> own) {
    /** Queries all these brokers at the same time, and blocks until each has responded or reached its timeout. */
    Map<Integer, ItemResult<BrokerStatus>> ofAll(
            Collection<Integer> brokers, IntFunction<Duration> timeouts, StatusRequest request) {
        Duration longest =
                brokers.stream().map(timeouts::apply).max(Duration::compareTo).orElse(Duration.ZERO);
        return router.await(
                router.deadline(longest),
                scope -> Steps.each(
                        brokers,
                        broker -> router.atLeader(
                                scope.withTimeout(timeouts.apply(broker)),
                                new CallTarget.Broker(broker),
                                CallPolicy.ONCE,
                                to -> start(to, request))));
    }

    /** Queries one broker, blocks for up to the timeout, and throws its fault. */
    BrokerStatus of(int broker, Duration timeout) {
        return Objects.requireNonNull(ofAll(List.of(broker), any -> timeout, StatusRequest.getDefaultInstance())
                        .get(broker))
                .get();
    }

    CompletableFuture<BrokerStatus> start(Destination broker) {
        return start(broker, StatusRequest.getDefaultInstance());
    }

    private CompletableFuture<BrokerStatus> start(Destination broker, StatusRequest request) {
        return broker.isLocal()
                ? broker.scope().supply(own)
                : broker.call(PeerServiceGrpc.getStatusMethod(), request).thenApply(StatusCodec::decode);
    }
}
