package io.millrace.broker.fetch;

import io.millrace.broker.cluster.LeaderTable;
import io.millrace.broker.metadata.image.BrokerEntry;
import io.millrace.broker.metadata.image.ShardEntry;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.metadata.routing.Router;
import io.millrace.broker.metadata.routing.Waiting;
import io.millrace.internal.v1.PeerServiceGrpc;
import io.millrace.internal.v1.RenewReadLeasesRequest;
import io.millrace.internal.v1.RenewReadLeasesResponse;
import io.millrace.replication.shard.Shard;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides which followers may serve reads. A follower regularly requests the leader's applied index. Once the follower
 * has applied that index, it serves until {@link #DURATION} after it <em>sent</em> the request. So its state is never older than
 * that, whether it lags or is cut off. The requests show the leader which followers serve. Thread safe.
 */
public final class ReadLeases {
    private static final Logger LOG = LoggerFactory.getLogger(ReadLeases.class);

    public static final Duration DURATION = Duration.ofSeconds(3);

    /** The interval in which {@link #renew} is called. */
    public static final Duration RENEWAL = Duration.ofMillis(500);

    /** How long a call may take, and how long a leader relies on a follower's report. */
    private static final long REPORT_NANOS = DURATION.toNanos() / 2;

    private final Partitions partitions;
    private final Router peers;
    private final LongSupplier nanos;

    /** The leases of this broker by shard, oldest first. The lists are immutable. */
    private final Map<Integer, List<Lease>> held = new ConcurrentHashMap<>();

    /** When followers last reported that they serve. */
    private final Map<Follower, Long> reports = new ConcurrentHashMap<>();

    /** The leaders with a call in flight. */
    private final Set<Integer> called = ConcurrentHashMap.newKeySet();

    private record Lease(long index, long endNanos) {}

    private record Follower(int shard, int broker) {}

    public ReadLeases(Partitions partitions, Router peers, LongSupplier nanos) {
        this.partitions = partitions;
        this.peers = peers;
        this.nanos = nanos;
    }

    /** Lets this broker grant leases. */
    public void register() {
        peers.handlers().register(PeerServiceGrpc.getRenewReadLeasesMethod(), (request, deadline) -> grant(request));
    }

    private RenewReadLeasesResponse grant(RenewReadLeasesRequest request) {
        RenewReadLeasesResponse.Builder response = RenewReadLeasesResponse.newBuilder();
        request.getShardsMap().forEach((id, serves) -> {
            Shard shard = partitions.replica(id);
            if (shard != null && shard.leadership().leading() && replicas(id).contains(request.getBroker())) {
                response.putIndexes(id, shard.machine().applied().raftIndex());
                reports.compute(
                        new Follower(id, request.getBroker()), (follower, last) -> serves ? nanos.getAsLong() : null);
            }
        });
        return response.build();
    }

    /** Requests leases from the leaders. Does not block. */
    public void renew() {
        long now = nanos.getAsLong();
        Map<Integer, ShardEntry> shards = partitions.image().shards();
        reports.values().removeIf(reported -> now - reported >= REPORT_NANOS);
        held.keySet().retainAll(shards.keySet());
        Map<Integer, RenewReadLeasesRequest.Builder> requests = new HashMap<>();
        for (ShardEntry entry : shards.values()) {
            Shard shard = entry.kind() == ShardEntry.Kind.DATA ? partitions.replica(entry.id()) : null;
            int leader = partitions.leader(entry.id()).broker();
            if (shard != null) {
                shard.awaitOnFollowers();
                if (leader != LeaderTable.UNKNOWN && leader != peers.self()) {
                    requests.computeIfAbsent(
                                    leader,
                                    any -> RenewReadLeasesRequest.newBuilder().setBroker(peers.self()))
                            .putShards(entry.id(), serves(shard));
                }
            }
        }
        requests.forEach((leader, request) -> {
            if (called.add(leader)) {
                call(leader, request.build());
            }
        });
    }

    private void call(int leader, RenewReadLeasesRequest request) {
        long sentNanos = nanos.getAsLong();
        var _ = peers.send(
                        peers.scope(Runnable::run, Duration.ofNanos(REPORT_NANOS)),
                        leader,
                        PeerServiceGrpc.getRenewReadLeasesMethod(),
                        request)
                .thenAccept(
                        response -> response.getIndexesMap().forEach((shard, index) -> hold(shard, index, sentNanos)))
                .whenComplete((done, failure) -> {
                    called.remove(leader);
                    if (failure != null) {
                        LOG.debug("Broker {} granted no read lease: {}", leader, Waiting.faultOf(failure, ""));
                    }
                });
    }

    private void hold(int shard, long index, long sentNanos) {
        held.merge(
                shard,
                List.of(new Lease(index, sentNanos + DURATION.toNanos())),
                (earlier, added) -> Stream.concat(earlier.stream(), added.stream())
                        .filter(lease -> lease.endNanos() - sentNanos > 0)
                        .toList());
    }

    /** Whether this broker may serve reads of a shard as a follower. Its metadata must be current, since it has the ACLs. */
    boolean serves(Shard shard) {
        long applied = shard.machine().applied().raftIndex();
        long now = nanos.getAsLong();
        for (Lease lease : held.getOrDefault(shard.id(), List.of())) {
            if (lease.endNanos() - now > 0 && applied >= lease.index()) {
                return shard.unavailable() == null && partitions.isCurrent();
            }
        }
        return false;
    }

    /** Returns the followers in a rack that serve a shard which this broker leads. */
    List<BrokerEntry> followersIn(String rack, int shard) {
        long now = nanos.getAsLong();
        List<BrokerEntry> found = new ArrayList<>();
        for (int id : replicas(shard)) {
            BrokerEntry broker = partitions.image().brokers().get(id);
            Long reported = reports.get(new Follower(shard, id));
            if (broker != null && broker.rack().equals(rack) && reported != null && now - reported < REPORT_NANOS) {
                found.add(broker);
            }
        }
        return found;
    }

    boolean isOwnRack(String rack) {
        BrokerEntry self = partitions.image().brokers().get(peers.self());
        return self != null && self.rack().equals(rack);
    }

    private List<Integer> replicas(int shard) {
        ShardEntry entry = partitions.image().shards().get(shard);
        return entry == null ? List.of() : entry.replicas();
    }
}
