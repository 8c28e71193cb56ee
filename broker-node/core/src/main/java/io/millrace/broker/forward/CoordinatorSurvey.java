package io.millrace.broker.forward;

import io.grpc.MethodDescriptor;
import io.millrace.broker.cluster.LeaderTable;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.routing.CallPolicy;
import io.millrace.broker.metadata.routing.CallTarget;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.metadata.routing.Router;
import io.millrace.error.Fault;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** Collects a list of groups or transactions from all their coordinators at the same time. Thread safe. */
public record CoordinatorSurvey(Router router, Partitions partitions, Forwarding forwarding) {
    private static final Duration MAX_ELECTION_WAIT = Duration.ofSeconds(2);

    /** The responses of the brokers, and one message for each broker or shard whose part is missing. */
    public record Parts<A>(List<A> responses, List<String> problems) {}

    /**
     * Blocks for up to the deadline.
     *
     * @param subject what is listed, in the plural
     * @param request limits a broker to what it coordinates
     * @param here returns the part of this broker; its fault is thrown
     */
    public <Q, A> Parts<A> list(
            String subject, MethodDescriptor<Q, A> method, Q request, long deadlineNanos, Function<Q, A> here) {
        awaitElections(deadlineNanos);
        Parts<A> parts = new Parts<>(new ArrayList<>(), new ArrayList<>());
        Set<Integer> brokers = new TreeSet<>(Set.of(router.self()));
        ClusterImage image = partitions.image();
        for (int shard : image.servingShards()) {
            int leader = partitions.leader(shard).broker();
            if (leader != LeaderTable.UNKNOWN) {
                brokers.add(leader);
            } else if (image.slots().contains(shard)) {
                parts.problems().add("Failed to list the " + subject + " of shard " + shard + ": it has no leader.");
            }
        }
        Router.Call<A> call = to ->
                to.isLocal() ? to.scope().supply(() -> here.apply(request)) : forwarding.query(to, method, request);
        router.await(deadlineNanos, scope -> router.atEveryBroker(scope, brokers, call))
                .forEach((broker, result) -> {
                    Fault fault = result.fault();
                    if (fault == null || router.isLocal(broker)) {
                        parts.responses().add(result.get());
                    } else {
                        parts.problems()
                                .add("Failed to list the " + subject + " on broker " + broker + ": " + fault.message());
                    }
                });
        return parts;
    }

    /** Waits briefly for shards without a leader, so that an ordinary election does not cause a partial list. */
    private void awaitElections(long deadlineNanos) {
        long nowNanos = router.clock().getAsLong();
        long waitNanos = Math.min(MAX_ELECTION_WAIT.toNanos(), (deadlineNanos - nowNanos) / 2);
        var _ = router.await(
                nowNanos + waitNanos,
                scope -> router.byLeader(
                        scope,
                        Set.copyOf(partitions.image().slots()),
                        CallTarget::shard,
                        CallPolicy.FAILOVER,
                        (leader, shards) -> CompletableFuture.completedFuture(Map.of())));
    }
}
