package io.millrace.broker.member;

import io.millrace.broker.metadata.routing.Destination;
import io.millrace.broker.metadata.routing.ItemResult;
import io.millrace.broker.metadata.routing.Router;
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

/** Queries the status of brokers, including this one. Thread safe. */
record StatusCalls(Router router, OwnReplicas own) {
    /** Queries all these brokers at the same time, and blocks for up to the timeout. */
    Map<Integer, ItemResult<BrokerStatus>> ofAll(Collection<Integer> brokers, Duration timeout) {
        return router.await(router.deadline(timeout), scope -> router.atEveryBroker(scope, brokers, this::start));
    }

    /** Queries one broker, blocks for up to the timeout, and throws its fault. */
    BrokerStatus of(int broker, Duration timeout) {
        return Objects.requireNonNull(ofAll(List.of(broker), timeout).get(broker))
                .get();
    }

    CompletableFuture<BrokerStatus> start(Destination broker) {
        return broker.isLocal()
                ? broker.scope().supply(own::status)
                : broker.call(PeerServiceGrpc.getStatusMethod(), StatusRequest.getDefaultInstance())
                        .thenApply(StatusCodec::decode);
    }
}
