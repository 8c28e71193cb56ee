package io.millrace.broker.member;

import io.millrace.broker.cluster.Peer;
import io.millrace.broker.copy.ReplicaCopies;
import io.millrace.broker.leader.PeerHandlers;
import io.millrace.broker.metadata.image.ShardEntry;
import io.millrace.broker.metadata.replica.MetadataView;
import io.millrace.broker.metadata.routing.Waiting;
import io.millrace.broker.metadata.scale.ShardChanges;
import io.millrace.broker.peer.StatusCodec;
import io.millrace.internal.v1.ChangeMembersRequest;
import io.millrace.internal.v1.ChangeMembersResponse;
import io.millrace.internal.v1.CloseReplicaRequest;
import io.millrace.internal.v1.CloseReplicaResponse;
import io.millrace.internal.v1.CopyReplicaRequest;
import io.millrace.internal.v1.CopyReplicaResponse;
import io.millrace.internal.v1.HandOverRequest;
import io.millrace.internal.v1.HandOverResponse;
import io.millrace.internal.v1.OpenReplicaRequest;
import io.millrace.internal.v1.OpenReplicaResponse;
import io.millrace.internal.v1.PeerServiceGrpc;
import io.millrace.internal.v1.VerifyMovedRequest;
import io.millrace.internal.v1.VerifyMovedResponse;
import io.millrace.protocol.Faults;
import io.millrace.replication.RaftVoter;
import io.millrace.replication.extent.ReplicaVerification;
import io.millrace.replication.shard.Shard;
import io.millrace.replication.state.ShardCommand;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Handles the calls with which the {@link PlacementLoop} moves replicas. Thread safe.
 *
 * @param self this broker
 */
record ReplicaCalls(
        Peer self,
        OwnReplicas own,
        LeaderTransfers transfers,
        ReplicaCopies copies,
        MetadataView view,
        LongSupplier nanos) {
    void register(PeerHandlers handlers) {
        handlers.register(PeerServiceGrpc.getOpenReplicaMethod(), this::open);
        handlers.register(PeerServiceGrpc.getCloseReplicaMethod(), this::close);
        handlers.register(PeerServiceGrpc.getCopyReplicaMethod(), this::copy);
        handlers.register(PeerServiceGrpc.getVerifyMovedMethod(), (request, deadline) -> verify(request));
        handlers.register(PeerServiceGrpc.getChangeMembersMethod(), this::changeMembers);
        handlers.register(PeerServiceGrpc.getHandOverMethod(), this::transferLeadership);
    }

    /** Creates a replica, unless one is in use. If the request names the damage of a replica, its files are deleted first. */
    private OpenReplicaResponse open(OpenReplicaRequest request, long deadlineNanos) {
        int shard = request.getShard();
        checkPlacement(shard, true, request.getMetadataVersion(), deadlineNanos);
        if (request.getBootstrap()) {
            checkIsFounder(shard);
            own.shards().create(shard, PeerBook.voter(self));
        } else if (request.getTimeMillis() != 0) {
            advanceTime(own.shards().required(shard), request.getTimeMillis(), deadlineNanos);
        } else if (request.getDamage() == 0) {
            own.shards().add(shard);
        } else {
            copies.without(shard, deadlineNanos, () -> own.shards().refill(shard, request.getDamage()));
        }
        return OpenReplicaResponse.getDefaultInstance();
    }

    /** The entry stores the time on all replicas. In an active shard, records would expire early. */
    private void advanceTime(Shard shard, long timeMillis, long deadlineNanos) {
        if (!view.image().servingShards().contains(shard.id())) {
            shard.time().reached(timeMillis);
            await(shard.execute(new ShardCommand.ReadBarrier(), deadlineNanos), shard.id(), deadlineNanos);
        }
    }

    private void checkIsFounder(int shard) {
        ShardEntry entry = view.image().shards().get(shard);
        if (entry == null || !new ShardEntry.Founder(self.broker(), self.incarnation()).equals(entry.founder())) {
            throw Faults.unavailable(
                    "shard/" + shard,
                    "Broker " + self.broker()
                            + " cannot create the shard: it exists already, or is assigned to another data directory.");
        }
    }

    /** Closes a replica and deletes its files. */
    private CloseReplicaResponse close(CloseReplicaRequest request, long deadlineNanos) {
        int shard = request.getShard();
        if (!ShardChanges.wasRemoved(view.image(), shard)) {
            checkPlacement(shard, false, request.getMetadataVersion(), deadlineNanos);
        }
        copies.without(shard, deadlineNanos, () -> own.shards().delete(shard));
        return CloseReplicaResponse.getDefaultInstance();
    }

    /** Starts to copy a shard from another broker. Fails with the reason if the last copy has just failed. */
    private CopyReplicaResponse copy(CopyReplicaRequest request, long deadlineNanos) {
        checkPlacement(request.getShard(), true, request.getMetadataVersion(), deadlineNanos);
        copies.order(request.getShard(), request.getSource());
        return CopyReplicaResponse.getDefaultInstance();
    }

    /** Starts or renews verifications. A replica that is not open now is asked again later. */
    private VerifyMovedResponse verify(VerifyMovedRequest request) {
        for (VerifyMovedRequest.Replica replica : request.getReplicasList()) {
            Shard shard = own.shards().shard(replica.getShard());
            if (shard != null) {
                Set<Integer> sources = new HashSet<>(replica.getSourcesList());
                sources.remove(self.broker());
                ReplicaVerification.Request verification = new ReplicaVerification.Request(
                        Set.copyOf(replica.getPlacementList()), sources, replica.getRaftIndex());
                shard.stored().verification().request(verification, nanos.getAsLong());
            }
        }
        return VerifyMovedResponse.getDefaultInstance();
    }

    private ChangeMembersResponse changeMembers(ChangeMembersRequest request, long deadlineNanos) {
        int shard = request.getShard();
        List<RaftVoter> from =
                request.getFromList().stream().map(StatusCodec::voter).toList();
        List<RaftVoter> to =
                request.getToList().stream().map(StatusCodec::voter).toList();
        if (request.getPurge() && shard != ShardEntry.METADATA_SHARD) {
            own.shards().required(shard).files().purge();
        }
        await(own.shards().raft().reconfigure(shard, from, to, millisUntil(deadlineNanos)), shard, deadlineNanos);
        return ChangeMembersResponse.getDefaultInstance();
    }

    private HandOverResponse transferLeadership(HandOverRequest request, long deadlineNanos) {
        int shard = request.getShard();
        RaftVoter to = StatusCodec.voter(request.getTo());
        await(transfers.transfer(shard, to, millisUntil(deadlineNanos)), shard, deadlineNanos);
        return HandOverResponse.getDefaultInstance();
    }

    /**
     * Checks an order against the metadata that this broker shows, which decides. The metadata may have changed since
     * the order was sent.
     */
    private void checkPlacement(int shard, boolean isToBeHere, long version, long deadlineNanos) {
        boolean isShown;
        try {
            isShown = view.await(version, deadlineNanos, nanos::getAsLong);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            isShown = false;
        }
        ShardEntry entry = view.image().shards().get(shard);
        if (!isShown || entry == null || entry.replicas().contains(self.broker()) != isToBeHere) {
            throw Faults.unavailable(
                    "shard/" + shard,
                    "The metadata on broker " + self.broker() + " does not confirm that the shard is "
                            + (isToBeHere ? "assigned to" : "removed from") + " that broker.");
        }
    }

    private long millisUntil(long deadlineNanos) {
        return Math.max(1, TimeUnit.NANOSECONDS.toMillis(deadlineNanos - nanos.getAsLong()));
    }

    private void await(CompletableFuture<?> change, int shard, long deadlineNanos) {
        var _ = Waiting.await(change, "shard/" + shard, deadlineNanos, nanos);
    }
}
