package io.millrace.broker.metadata.routing;

import com.google.common.collect.Lists;
import io.millrace.broker.cluster.LeaderTable;
import io.millrace.broker.leader.CallScope;
import io.millrace.broker.leader.Retry;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.error.Effect;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import io.millrace.protocol.Faults;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

/** One operation of the {@link Router}: it groups items by leader, calls the leaders, and retries. Thread safe. */
final class RoutedCall<I, T> {
    /** The maximum number of items in one call to a shard, so that a log entry's header stays small. */
    private static final int ITEMS_PER_CALL = 500;

    private final Router router;
    private final CallScope scope;
    private final CallPolicy policy;
    private final Function<I, CallTarget> targets;
    private final Router.ItemCall<I, T> call;
    private final long startNanos;

    /** The items for which a failed attempt may have had an effect. */
    private final Set<I> uncertain = ConcurrentHashMap.newKeySet();

    /** @param broker the chosen broker, or empty for the leader of the route's shard */
    private record Address(Route route, OptionalInt broker) {}

    RoutedCall(
            Router router,
            CallScope scope,
            CallPolicy policy,
            Function<I, CallTarget> targets,
            Router.ItemCall<I, T> call) {
        this.router = router;
        this.scope = scope;
        this.policy = policy;
        this.targets = targets;
        this.call = call;
        this.startNanos = scope.clock().getAsLong();
    }

    /** Calls all leaders at once, with one call at a time for each shard. */
    CompletableFuture<Map<I, ItemResult<T>>> send(Collection<I> items, int retries) {
        ClusterImage image = router.image();
        Map<Address, List<I>> byAddress = new LinkedHashMap<>();
        Map<I, ItemResult<T>> unroutable = new LinkedHashMap<>();
        for (I item : items) {
            try {
                byAddress
                        .computeIfAbsent(address(targets.apply(item), image), any -> new ArrayList<>())
                        .add(item);
            } catch (FaultException e) {
                unroutable.put(item, ItemResult.failed(e));
            }
        }
        return Steps.merged(byAddress.entrySet(), one -> sendTo(one.getKey(), one.getValue(), retries))
                .thenApply(results -> {
                    unroutable.forEach((item, result) -> results.put(item, last(item, result, false)));
                    return results;
                });
    }

    private static Address address(CallTarget target, ClusterImage image) {
        return new Address(
                target instanceof Route fixed ? fixed : new Route(target.shardIn(image), image),
                target instanceof CallTarget.Broker broker ? OptionalInt.of(broker.id()) : OptionalInt.empty());
    }

    private CompletableFuture<Map<I, ItemResult<T>>> sendTo(Address address, List<I> items, int retries) {
        return address.broker().isPresent()
                ? new Attempt(address, items, retries).run()
                : Steps.mergedInOrder(
                        Lists.partition(items, ITEMS_PER_CALL), some -> new Attempt(address, some, retries).run());
    }

    /** Returns the final result of an item. A transient fault must not deny the effect of an earlier attempt. */
    private ItemResult<T> last(I item, ItemResult<T> result, boolean isTransient) {
        Fault fault = result.fault();
        return fault != null && uncertain.contains(item) && (isTransient || Router.isFailover(fault.code()))
                ? ItemResult.failed(Fault.unknown(ErrorCode.UNKNOWN_OUTCOME, fault.resource(), fault.message()))
                : result;
    }

    /** One call to one broker, followed by the retry of the items that have failed. */
    private final class Attempt {
        private final Route route;
        private final List<I> items;
        private final Retry retry;
        private final int broker;

        Attempt(Address address, List<I> items, int retries) {
            this.route = address.route();
            this.items = items;
            this.retry = router.retry(route::shard, retries);
            this.broker = address.broker().orElseGet(() -> router.leader(route.shard()));
        }

        CompletableFuture<Map<I, ItemResult<T>>> run() {
            return Steps.attempt(this::start).thenCompose(this::finish);
        }

        private CompletableFuture<Map<I, ItemResult<T>>> start() {
            if (broker == LeaderTable.UNKNOWN) {
                throw Faults.unavailable("shard/" + route.shard(), "The shard has no known leader.");
            }
            return call.start(new Destination(router, scope, policy, broker, route), items);
        }

        private CompletableFuture<Map<I, ItemResult<T>>> finish(ItemResult<Map<I, ItemResult<T>>> response) {
            boolean isAnswered = response.fault() == null;
            Map<I, ItemResult<T>> results = new LinkedHashMap<>();
            List<I> retried = new ArrayList<>();
            for (I item : items) {
                ItemResult<T> result = isAnswered ? response.get().get(item) : response.asFailure();
                if (result == null) {
                    continue;
                }
                Fault fault = result.fault();
                boolean isTransient = fault != null && isTransient(item, fault, isAnswered);
                if (fault != null && isTransient && fault.effect() == Effect.UNKNOWN) {
                    uncertain.add(item);
                }
                if (isTransient && remainingNanos(item) > 0) {
                    retried.add(item);
                }
                results.put(item, last(item, result, isTransient));
            }
            if (retried.isEmpty()) {
                return CompletableFuture.completedFuture(results);
            }
            return scope.resume(retry.delay(remainingNanos(retried.get(0))))
                    .thenCompose(isOver -> sendAgain(retried, results));
        }

        /** Replaces the results of some items. An attempt at the deadline could only hide their faults behind a timeout. */
        private CompletableFuture<Map<I, ItemResult<T>>> sendAgain(List<I> retried, Map<I, ItemResult<T>> results) {
            if (scope.remainingNanos() <= 0) {
                return CompletableFuture.completedFuture(results);
            }
            retried.forEach(results::remove);
            return send(retried, retry.count()).thenApply(later -> {
                results.putAll(later);
                return results;
            });
        }

        /** @param isAnswered whether the leader has reported the fault for this item alone */
        private boolean isTransient(I item, Fault fault, boolean isAnswered) {
            ClusterImage image = router.image();
            boolean isOutdated = image.version() != route.metadataVersion();
            if (isOutdated && targets.apply(item) instanceof Route) {
                return false;
            }
            // A shard refuses what it has fenced or lost as if it had no leader.
            boolean mayHaveMoved = fault.code() != ErrorCode.STOPPING
                    && (isOutdated || image.layout().reassignmentOf(route.shard()) != null);
            boolean maySucceedElsewhere = isAnswered
                    ? mayHaveMoved && (Router.isFailover(fault.code()) || fault.code() == ErrorCode.TOPIC_NOT_READY)
                    : (mayHaveMoved || !router.isStandalone()) && Router.isFailover(fault.code());
            return (policy.followsLeader() && maySucceedElsewhere)
                    || policy.isRetried().test(fault);
        }

        private long remainingNanos(I item) {
            long searchNanos = policy.searchTimeout().toNanos() - (scope.clock().getAsLong() - startNanos);
            boolean isSearching = broker == LeaderTable.UNKNOWN && !uncertain.contains(item);
            return isSearching ? Math.min(searchNanos, scope.remainingNanos()) : scope.remainingNanos();
        }
    }
}
