package io.millrace.broker.member;

import io.millrace.broker.cluster.Formation;
import io.millrace.broker.cluster.Member;
import io.millrace.broker.cluster.Peer;
import io.millrace.broker.leader.PeerHandlers;
import io.millrace.broker.metadata.image.BrokerEntry;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.RecoveryChanges;
import io.millrace.broker.metadata.replica.MetadataCodec;
import io.millrace.broker.metadata.replica.MetadataReplica;
import io.millrace.broker.metadata.routing.MetadataChange;
import io.millrace.broker.ops.BrokerStatus;
import io.millrace.broker.ops.Build;
import io.millrace.broker.peer.CheckpointCalls;
import io.millrace.broker.peer.LocalMember;
import io.millrace.broker.peer.PeerServer;
import io.millrace.broker.peer.StatusCodec;
import io.millrace.broker.verify.CheckSink;
import io.millrace.broker.verify.ReplicaCheck;
import io.millrace.common.Faults;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultCodec;
import io.millrace.internal.v1.ChangeMetadataRequest;
import io.millrace.internal.v1.CheckReplicaRequest;
import io.millrace.internal.v1.MetadataEntry;
import io.millrace.internal.v1.PeerServiceGrpc;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Answers the calls of other brokers to this member. It never forwards a call to a third broker: where it does not
 * lead, it fails with NOT_LEADER. Thread safe.
 */
final class MemberCalls implements LocalMember {
    /** How long every change waits until the brokers that follow the metadata show it. Now and then it waits longer. */
    static final long SHOWN_NANOS = TimeUnit.MILLISECONDS.toNanos(300);

    private static final long WARM_UP_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final Member self;
    private final Formation formation;
    private final PeerBook book;
    private final OwnReplicas own;
    private final PeerHandlers handlers;
    private final ReplicaCheck replicaCheck;
    private final PeerServer server;
    private final DuplicateCheck duplicates;

    private final Supplier<Map<Integer, String>> moveFailures;
    private final LongSupplier nanos;
    private volatile boolean isLeaving;
    private volatile @Nullable Long servingSince;

    /** @param moveFailures the last failure of each shard's move, by shard */
    MemberCalls(
            Membership membership,
            OwnReplicas own,
            PeerHandlers handlers,
            ReplicaCheck replicaCheck,
            Supplier<Map<Integer, String>> moveFailures,
            LongSupplier nanos) {
        this.self = membership.member();
        this.formation = membership.formation();
        this.book = membership.book();
        this.own = own;
        this.handlers = handlers;
        this.replicaCheck = replicaCheck;
        this.server = membership.server();
        this.duplicates = new DuplicateCheck(membership.peers());

        this.moveFailures = moveFailures;
        this.nanos = nanos;
        FaultCodec faults = new FaultCodec(self.peer().broker());
        handlers.register(
                PeerServiceGrpc.getChangeMetadataMethod(),
                (request, deadline) -> change(request).encode(faults));
        handlers.register(PeerServiceGrpc.getStatusMethod(), (request, deadline) -> StatusCodec.encode(status()));
        CheckpointCalls.register(handlers, own.shards()::checkpoints);
    }

    @Override
    public PeerHandlers handlers() {
        return handlers;
    }

    @Override
    public @Nullable Fault checkMembership(Member caller) {
        UUID theirs = caller.formed() != null ? caller.formed().clusterId() : caller.wantedCluster();
        if (theirs != null && !theirs.equals(formation.clusterId())) {
            return Fault.of(
                    ErrorCode.WRONG_CLUSTER,
                    "broker/" + self.peer().broker(),
                    "The seed is a member of cluster " + formation.clusterId() + ", but this broker belongs to cluster "
                            + theirs + ". Correct cluster.seeds, or use another data directory.");
        }
        if (caller.peer().broker() == self.peer().broker() && !caller.peer().isSame(self.peer())) {
            return Fault.of(
                    ErrorCode.BROKER_ID_IN_USE,
                    "broker/" + self.peer().broker(),
                    "Broker " + self.peer().broker() + " is already running at "
                            + self.peer().address()
                            + " with a different data directory. Give each broker a unique cluster.broker-id.");
        }
        return book.checkMembership(caller.peer().broker(), caller.peer().incarnation());
    }

    @Override
    public @Nullable Fault checkMembership(int broker, int incarnation) {
        return book.checkMembership(broker, incarnation);
    }

    /**
     * Changes the metadata, which this broker leads. Afterwards the caller finds the change at every healthy broker.
     */
    MetadataChange change(MetadataEntry.Builder entry) {
        if (entry.hasRegisterBroker()) {
            checkIsNoDuplicate(MetadataCodec.broker(entry.getRegisterBroker().getBroker()));
        }
        return shown(metadata().change(entry));
    }

    private void checkIsNoDuplicate(BrokerEntry registering) {
        BrokerEntry before = leadersImage().brokers().get(registering.id());
        Peer claimant = registering.peer();
        // The metadata refuses a former data directory itself.
        if (before != null
                && claimant != null
                && !before.former().contains(claimant.incarnation())
                && !RecoveryChanges.isFence(before, registering)) {
            duplicates.require(before.peer(), claimant);
        }
    }

    private MetadataChange change(ChangeMetadataRequest request) {
        MetadataEntry.Builder entry = request.getEntry().toBuilder();
        return request.hasPlacementFingerprint()
                ? shown(metadata().changePlacement(entry, request.getPlacementFingerprint()))
                : change(entry);
    }

    private MetadataChange shown(MetadataChange change) {
        server.awaitShown(change.version(), SHOWN_NANOS);
        return change;
    }

    private MetadataReplica metadata() {
        MetadataReplica replica = own.metadata();
        if (replica == null) {
            throw Faults.failed(ErrorCode.NOT_LEADER, "shard/0", "This broker has no replica of the metadata shard.");
        }
        return replica;
    }

    @Override
    public ClusterImage leadersImage() {
        MetadataReplica replica = metadata();
        if (!replica.leadership().leading()) {
            throw Faults.failed(
                    ErrorCode.NOT_LEADER, "shard/0", "This broker is not the leader of the metadata shard.");
        }
        return replica.image();
    }

    @Override
    public ByteBuffer extent(int shard, int partition, long baseOffset, long lastOffset, int length) {
        return own.shards().required(shard).stored().bytes(partition, baseOffset, lastOffset, length);
    }

    @Override
    public void check(CheckReplicaRequest request, CheckSink sink) {
        replicaCheck.run(request, sink);
    }

    /** Records that clients are served from now on. */
    void serving() {
        servingSince = nanos.getAsLong();
    }

    /**
     * Whether this broker started serving recently. It then does much of a leader's work for the first time, while its
     * other parts also start, so that clients of a leader here would wait.
     */
    private boolean isStarting() {
        Long since = servingSince;
        return since == null || nanos.getAsLong() - since < WARM_UP_NANOS;
    }

    /** Makes this broker report from now on that it is stopping. */
    void leave() {
        isLeaving = true;
    }

    boolean isLeaving() {
        return isLeaving;
    }

    /** Returns this broker's status. Faults: STOPPING, so that other brokers transfer no leadership to it. */
    private BrokerStatus status() {
        if (isLeaving) {
            throw Faults.failed(ErrorCode.STOPPING, "broker/" + self.peer().broker(), "The broker is stopping.");
        }
        return new BrokerStatus(
                self.peer().incarnation(),
                own.states(),
                moveFailures.get(),
                book.whereabouts(),
                Build.OWN,
                own.certificateBeginMillis().getAsLong(),
                isStarting() || own.disk().declinesLeadership(),
                OptionalLong.of(own.disk().recentStallMillis()));
    }
}
