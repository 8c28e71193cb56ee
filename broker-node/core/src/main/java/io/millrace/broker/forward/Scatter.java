package io.millrace.broker.forward;

import com.google.common.collect.Lists;
import io.millrace.broker.leader.CallScope;
import io.millrace.broker.metadata.routing.CallPolicy;
import io.millrace.broker.metadata.routing.Destination;
import io.millrace.broker.metadata.routing.ItemResult;
import io.millrace.broker.metadata.routing.Router;
import io.millrace.error.Fault;
import io.millrace.v1.ErrorDetail;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Sends one request to all leaders of its parts at the same time. Immutable.
 *
 * @param here answers the parts that this broker leads, and may block
 */
record Scatter<Q, A, I, R>(
        SplitCall<Q, A, I, R> split,
        Router router,
        Forwarding forwarding,
        Q request,
        Function<Q, CompletableFuture<A>> here) {
    /** A fault of the whole call is thrown if this broker answers all parts. Otherwise it becomes the error of each part. */
    CompletableFuture<A> start(CallScope scope) {
        List<I> parts = split.parts().apply(request);
        int[] leaders = parts.stream().mapToInt(this::leader).toArray();
        if (IntStream.of(leaders).allMatch(leader -> leader == Forwarding.HERE)) {
            return here.apply(request).thenApply(split.results()).thenApply(this::response);
        }
        // The items are indexes, because a request may have equal parts.
        List<Integer> indexes = IntStream.range(0, parts.size()).boxed().toList();
        // The local parts may block the calling thread, so they start last. In a task of their own they would bypass
        // the
        // turns that connections take on the pool.
        List<Integer> localLast = indexes.stream()
                .sorted(Comparator.comparing(i -> leaders[i] == Forwarding.HERE))
                .toList();
        return router.byLeader(
                        scope, localLast, i -> Forwarding.target(router, leaders[i]), CallPolicy.ONCE, this::send)
                .thenApply(results -> response(
                        Lists.transform(indexes, i -> result(parts.get(i), Objects.requireNonNull(results.get(i))))));
    }

    private int leader(I part) {
        SplitCall.Spot spot = split.spot().apply(part);
        return forwarding.leader(null, Origin.currentNamespace().qualify(spot.topic()), spot.partition());
    }

    private CompletableFuture<Map<Integer, ItemResult<R>>> send(Destination leader, List<Integer> indexes) {
        Q share = split.with()
                .apply(
                        request,
                        indexes.stream().map(split.parts().apply(request)::get).toList());
        CompletableFuture<A> response = leader.isLocal() ? here.apply(share) : forward(leader, share);
        return response.thenApply(split.results()).thenApply(results -> {
            if (results.size() != indexes.size()) {
                throw forwarding
                        .outcomes()
                        .lost(leader.broker(), "the response is incomplete", split.isWrite())
                        .asException();
            }
            return IntStream.range(0, indexes.size())
                    .boxed()
                    .collect(Collectors.toMap(indexes::get, i -> ItemResult.of(results.get(i))));
        });
    }

    private CompletableFuture<A> forward(Destination leader, Q share) {
        return split.isWrite()
                ? forwarding.send(leader, split.method(), share)
                : forwarding.query(leader, split.method(), share);
    }

    private R result(I part, ItemResult<R> outcome) {
        Fault fault = outcome.fault();
        return fault == null
                ? outcome.get()
                : split.failed().apply(part, forwarding.outcomes().of(fault));
    }

    private A response(List<R> results) {
        return split.answer().apply(results.stream().map(this::withoutLeader).toList());
    }

    private R withoutLeader(R result) {
        ErrorDetail error = split.error().apply(result);
        return error.hasLeader() ? split.withError().apply(result, Outcomes.withoutLeader(error)) : result;
    }
}
