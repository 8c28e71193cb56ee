package io.millrace.broker.member;

import com.google.common.collect.Sets;
import io.millrace.broker.cluster.BrokerAddresses;
import io.millrace.broker.cluster.Forming;
import io.millrace.broker.cluster.LeaderTable;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.ShardEntry;
import io.millrace.broker.metadata.routing.ItemResult;
import io.millrace.broker.metadata.routing.Router;
import io.millrace.broker.ops.BrokerStatus;
import io.millrace.broker.ops.ReplicaState;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Queries other brokers for leaders that have not announced themselves here. Leaders have streams only to brokers that
 * they know, and they do not know a broker that is joining or has moved. That broker may in turn lack the addresses of
 * the others, so it searches for those too. {@link #look} is run by one thread.
 *
 * @param connect opens streams to the addresses that the book has now
 * @param isCurrent whether the metadata is followed from its leader
 * @param refused notified when another broker reports that this one is no longer a member
 */
record LeaderSearch(
        int self,
        AddressSearch addresses,
        Runnable connect,
        PeerBook book,
        StatusCalls statuses,
        LeaderTable leaders,
        Supplier<ClusterImage> image,
        BooleanSupplier isCurrent,
        Consumer<Fault> refused) {
    private static final Duration TIMEOUT = Duration.ofSeconds(1);

    /**
     * Does nothing if all leaders are known, the metadata is followed and has all addresses, and no member has called
     * from a new address. Otherwise it blocks for two seconds at most if a broker does not answer, and for the
     * {@link AddressSearch}.
     */
    void look() {
        // A broker that has moved registers its address. One that was recovered without this broker does not.
        List<Integer> callers = book.calledFromElsewhere();
        boolean isCallerMissing = !query(callers).keySet().containsAll(callers);
        if (isSettled() && !isCallerMissing) {
            return;
        }
        Map<Integer, BrokerAddresses> reports = query(Sets.difference(book.all().keySet(), Set.of(self)));
        if (isCurrent.getAsBoolean()) {
            // A broker that was found and is gone again can register its next address.
            book.keepFound(reports.keySet());
        }
        connect.run();
        if (!isSettled() || isCallerMissing) {
            for (Forming.Answer answer : addresses.look(reports)) {
                if (answer instanceof Forming.Answer.Refused refusal) {
                    reportIfStale(refusal.fault());
                }
            }
            connect.run();
        }
    }

    private boolean isSettled() {
        Set<Integer> shards = new TreeSet<>(image.get().shards().keySet());
        shards.add(ShardEntry.METADATA_SHARD);
        return isCurrent.getAsBoolean()
                && book.isRecorded()
                && shards.stream().noneMatch(shard -> leaders.broker(shard) == LeaderTable.UNKNOWN);
    }

    /** Learns from each broker as soon as it responds. Returns the addresses that the responding brokers use. */
    private Map<Integer, BrokerAddresses> query(Collection<Integer> brokers) {
        Router router = statuses.router();
        Router.Call<BrokerAddresses> call = to -> statuses.start(to).thenApply(status -> learn(to.broker(), status));
        var results = router.await(router.deadline(TIMEOUT), scope -> router.atEveryBroker(scope, brokers, call));
        results.values().forEach(result -> Optional.ofNullable(result.fault()).ifPresent(this::reportIfStale));
        return ItemResult.succeeded(results);
    }

    /** Records the leaders that a broker knows and the addresses that it uses, and returns those addresses. */
    private BrokerAddresses learn(int broker, BrokerStatus status) {
        book.learn(status.whereabouts());
        for (ReplicaState state : status.replicas()) {
            if (state.leading()) {
                leaders.announced(state.shard(), state.term(), broker);
            }
        }
        learnFollowed(self, leaders, broker, status);
        return status.whereabouts();
    }

    /** Records the third brokers that the replicas of another broker follow. */
    static void learnFollowed(int self, LeaderTable leaders, int broker, BrokerStatus status) {
        for (ReplicaState state : status.replicas()) {
            if (broker != self && state.leader() != self && state.leader() != broker) {
                leaders.followed(state.shard(), state.term(), state.leader());
            }
        }
    }

    private void reportIfStale(Fault fault) {
        if (fault.code() == ErrorCode.STALE_BROKER) {
            refused.accept(fault);
        }
    }
}
