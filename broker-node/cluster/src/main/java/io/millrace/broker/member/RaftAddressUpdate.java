package io.millrace.broker.member;

import io.millrace.broker.cluster.LeaderTable;
import io.millrace.broker.cluster.Peer;
import io.millrace.broker.metadata.routing.Router;
import io.millrace.broker.ops.ReplicaState;
import io.millrace.broker.peer.StatusCodec;
import io.millrace.error.FaultException;
import io.millrace.internal.v1.ChangeMembersRequest;
import io.millrace.internal.v1.PeerServiceGrpc;
import io.millrace.internal.v1.StatusRequest;
import io.millrace.replication.RaftVoter;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes this broker's address into the Raft configuration of its shards, once after each start. This release does not read
 * it there, but earlier releases do, during an upgrade and after a downgrade. The broker calls the leaders itself, because
 * the leader of the metadata may run such a release. {@link #look} is run by one thread.
 */
final class RaftAddressUpdate {
    private static final Logger LOG = LoggerFactory.getLogger(RaftAddressUpdate.class);
    private static final Duration TIMEOUT = Duration.ofSeconds(3);

    private final Membership membership;
    private final OwnReplicas own;
    private final Router brokers;
    private final Set<Integer> unchecked;

    RaftAddressUpdate(Membership membership, OwnReplicas own, Router brokers) {
        this.membership = membership;
        this.own = own;
        this.brokers = brokers;
        this.unchecked = new TreeSet<>(own.shards().ids());
    }

    /** Checks the remaining shards that have a leader. Call it only after the broker has registered its address. */
    void look() {
        unchecked.retainAll(own.shards().ids());
        List<Integer> leaders = unchecked.stream()
                .map(membership.leaders()::broker)
                .filter(leader -> leader != LeaderTable.UNKNOWN)
                .distinct()
                .toList();
        new StatusCalls(brokers, own::status)
                .ofAll(leaders, any -> TIMEOUT, StatusRequest.getDefaultInstance())
                .forEach((leader, status) -> {
                    try {
                        for (ReplicaState replica : status.get().replicas()) {
                            if (unchecked.contains(replica.shard())
                                    && !replica.members().isEmpty()
                                    && !replica.changing()) {
                                check(leader, replica);
                            }
                        }
                    } catch (FaultException e) {
                        LOG.debug(
                                "Failed to update the Raft addresses at broker {}; will retry: {}",
                                leader,
                                e.getMessage());
                    }
                });
    }

    /** A shard with one member is left alone, because its address shows the placement whether it was standalone. */
    private void check(int leader, ReplicaState replica) {
        List<RaftVoter> members =
                replica.members().stream().map(ReplicaState.MemberState::seat).toList();
        boolean isOutdated = members.stream()
                .anyMatch(member -> member.brokerId() == membership.self().broker() && !member.equals(current(member)));
        if (isOutdated && members.size() > 1) {
            ChangeMembersRequest.Builder request =
                    ChangeMembersRequest.newBuilder().setShard(replica.shard());
            members.forEach(
                    member -> request.addFrom(StatusCodec.seat(member)).addTo(StatusCodec.seat(current(member))));
            brokers.callBroker(
                    leader, PeerServiceGrpc.getChangeMembersMethod(), request.build(), brokers.deadline(TIMEOUT));
        }
        unchecked.remove(replica.shard());
    }

    private RaftVoter current(RaftVoter member) {
        Peer peer = membership.book().peer(member.brokerId());
        return peer == null
                ? member
                : new RaftVoter(member.brokerId(), member.incarnation(), peer.host(), peer.raftPort());
    }
}
