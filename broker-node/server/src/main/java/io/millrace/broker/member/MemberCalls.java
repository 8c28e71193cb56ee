package io.millrace.broker.member;

import io.millrace.broker.clean.OwnErasures;
import io.millrace.broker.cluster.Formation;
import io.millrace.broker.cluster.Member;
import io.millrace.broker.copy.ReplicaCopies;
import io.millrace.broker.group.LedPositions;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.ShardEntry;
import io.millrace.broker.metadata.replica.MetadataReplica;
import io.millrace.broker.metadata.replica.MetadataView;
import io.millrace.broker.metadata.routing.Bounds;
import io.millrace.broker.metadata.routing.ErasedPart;
import io.millrace.broker.metadata.routing.FoundGroup;
import io.millrace.broker.metadata.routing.MetadataChange;
import io.millrace.broker.metadata.routing.Numbers;
import io.millrace.broker.metadata.routing.PositionOrder;
import io.millrace.broker.metadata.routing.PositionStanding;
import io.millrace.broker.metadata.routing.ShardCommands;
import io.millrace.broker.metadata.routing.Waiting;
import io.millrace.broker.ops.BrokerStatus;
import io.millrace.broker.ops.Build;
import io.millrace.broker.peer.PeerCalls;
import io.millrace.broker.peer.PeerServer;
import io.millrace.broker.verify.CheckSink;
import io.millrace.broker.verify.ReplicaCheck;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.internal.v1.CheckReplicaRequest;
import io.millrace.internal.v1.MetadataEntry;
import io.millrace.replication.Leadership;
import io.millrace.replication.RaftVoter;
import io.millrace.replication.checkpoint.Checkpoints;
import io.millrace.replication.clean.Erasure;
import io.millrace.replication.state.CommandResult;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.ShardCommand;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Answers the calls of other brokers to this member. It never forwards a call to a third broker: where it does not
 * lead, it fails with NOT_LEADER. Thread safe.
 */
final class MemberCalls implements PeerCalls {
    /** Maximum time that a change waits until the brokers that follow the metadata show it. */
    private static final long SHOWN_NANOS = TimeUnit.MILLISECONDS.toNanos(300);

    private static final long WARM_UP_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final Member self;
    private final Formation formation;
    private final PeerBook book;
    private final OwnReplicas own;
    private final OwnErasures erasures;
    private final ReplicaCopies copies;
    private final ShardCommands commands;
    private final LedPositions positions;
    private final ReplicaCheck replicaCheck;
    private final PeerServer server;
    private final MetadataView view;
    private final Supplier<Map<Integer, String>> moveFailures;
    private final LongSupplier nanos;
    private volatile boolean isLeaving;
    private volatile @Nullable Long servingSince;

    /** @param moveFailures the last failure of each shard's move, by shard */
    MemberCalls(
            Member self,
            Formation formation,
            PeerBook book,
            OwnReplicas own,
            ReplicaCopies copies,
            ShardCommands commands,
            LedPositions positions,
            ReplicaCheck replicaCheck,
            PeerServer server,
            MetadataView view,
            Supplier<Map<Integer, String>> moveFailures,
            LongSupplier nanos) {
        this.self = self;
        this.formation = formation;
        this.book = book;
        this.own = own;
        this.erasures = new OwnErasures(own.shards(), nanos);
        this.copies = copies;
        this.commands = commands;
        this.positions = positions;
        this.replicaCheck = replicaCheck;
        this.server = server;
        this.view = view;
        this.moveFailures = moveFailures;
        this.nanos = nanos;
    }

    @Override
    public @Nullable Fault checkMembership(Member caller) {
        UUID theirs = caller.formed() != null ? caller.formed().clusterId() : caller.wantedCluster();
        if (theirs != null && !theirs.equals(formation.clusterId())) {
            return Fault.of(
                    ErrorCode.WRONG_CLUSTER,
                    "broker/" + self.peer().broker(),
                    "The seed is a member of cluster " + formation.clusterId() + "; this broker belongs to " + theirs
                            + ". Correct cluster.seeds, or start on another directory.");
        }
        if (caller.peer().broker() == self.peer().broker() && !caller.peer().isSame(self.peer())) {
            return Fault.of(
                    ErrorCode.BROKER_ID_IN_USE,
                    "broker/" + self.peer().broker(),
                    "Broker " + self.peer().broker() + " runs at " + self.peer().address()
                            + " with another data directory. Give each broker a cluster.broker-id of its own.");
        }
        return book.checkMembership(caller.peer().broker(), caller.peer().incarnation());
    }

    @Override
    public @Nullable Fault checkMembership(int broker, int incarnation) {
        return book.checkMembership(broker, incarnation);
    }

    @Override
    public MetadataChange change(MetadataEntry entry, long deadlineNanos) {
        return change(entry.toBuilder());
    }

    /**
     * Changes the metadata, which this broker leads. Afterwards the caller finds the change at every healthy broker.
     */
    MetadataChange change(MetadataEntry.Builder entry) {
        MetadataChange change = metadata().change(entry);
        server.awaitShown(change.version(), SHOWN_NANOS);
        return change;
    }

    private MetadataReplica metadata() {
        MetadataReplica replica = own.metadata();
        if (replica == null) {
            throw Fault.of(ErrorCode.NOT_LEADER, "shard/0", "This broker has no replica of the metadata.")
                    .asException();
        }
        return replica;
    }

    @Override
    public ClusterImage leadersImage() {
        MetadataReplica replica = metadata();
        if (!replica.leadership().leading()) {
            throw Fault.of(ErrorCode.NOT_LEADER, "shard/0", "This broker does not lead the metadata.")
                    .asException();
        }
        return replica.image();
    }

    @Override
    public <R extends CommandResult> R execute(int shard, ShardCommand<R> command, long deadlineNanos) {
        return commands.here(shard, command, "shard/" + shard, deadlineNanos);
    }

    @Override
    public List<UUID> dropTopics(int shard, List<UUID> topics, long deadlineNanos) {
        return commands.dropTopicsHere(shard, topics, deadlineNanos);
    }

    @Override
    public List<Bounds> bounds(int shard, UUID topic, Numbers wanted) {
        return commands.boundsHere(shard, topic, wanted);
    }

    @Override
    public List<PositionStanding> positions(int shard, UUID group, List<PositionOrder> orders, long deadlineNanos) {
        return positions.answer(shard, group, orders, deadlineNanos);
    }

    @Override
    public @Nullable FoundGroup findGroup(int shard, String name) {
        return commands.groupHere(shard, name);
    }

    @Override
    public ByteBuffer extent(int shard, int partition, long baseOffset, long lastOffset, int length) {
        return own.shards().required(shard).stored().bytes(partition, baseOffset, lastOffset, length);
    }

    @Override
    public ErasedPart eraseStep(int shard, PartitionId id, Erasure.Target target, long from, long end) {
        return erasures.step(shard, id, target, from, end);
    }

    @Override
    public long erasedTo(int shard) {
        return erasures.erasedTo(shard);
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

    @Override
    public BrokerStatus status() {
        if (isLeaving) {
            throw Fault.of(ErrorCode.STOPPING, "broker/" + self.peer().broker(), "The broker is stopping.")
                    .asException();
        }
        return new BrokerStatus(
                self.peer().incarnation(),
                own.states(),
                moveFailures.get(),
                book.whereabouts(),
                Build.OWN,
                own.certificateBeginMillis().getAsLong(),
                isStarting());
    }

    @Override
    public void openReplica(int shard, long damage, long metadataVersion, long deadlineNanos) {
        checkPlacement(shard, true, metadataVersion, deadlineNanos);
        if (damage == 0) {
            own.shards().add(shard);
        } else {
            copies.without(shard, deadlineNanos, () -> own.shards().refill(shard, damage));
        }
    }

    @Override
    public void closeReplica(int shard, long metadataVersion, long deadlineNanos) {
        checkPlacement(shard, false, metadataVersion, deadlineNanos);
        checkIsNoMember(shard);
        copies.without(shard, deadlineNanos, () -> own.shards().delete(shard));
    }

    /**
     * Checks that the replica is no Raft member, as far as is known here. A metadata leader that runs the first release
     * knows only the incarnations of brokers. It takes a replica with its own incarnation for one that is not a member.
     * A replica that follows a leader may be a member.
     */
    private void checkIsNoMember(int shard) {
        Leadership known = own.leadership(shard);
        if (known != null
                && known.leaderId() != null
                && own.shards().incarnation(shard) != self.peer().incarnation()) {
            throw Fault.of(
                            ErrorCode.SHARD_UNAVAILABLE,
                            "shard/" + shard,
                            "The replica on broker " + self.peer().broker()
                                    + " still follows a leader. It is closed when the leader has let go of it.")
                    .asException();
        }
    }

    @Override
    public void copyReplica(int shard, int source, long metadataVersion, long deadlineNanos) {
        checkPlacement(shard, true, metadataVersion, deadlineNanos);
        copies.order(shard, source);
    }

    @Override
    public Checkpoints checkpoints(int shard) {
        return own.shards().checkpoints(shard);
    }

    /**
     * Checks an order against the metadata that this broker shows, which decides. The metadata may have changed since
     * the order was sent.
     */
    private void checkPlacement(int shard, boolean isToBeHere, long version, long deadlineNanos) {
        boolean isShown;
        try {
            isShown = view.await(version, deadlineNanos - nanos.getAsLong());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            isShown = false;
        }
        ShardEntry entry = view.image().shards().get(shard);
        if (!isShown || entry == null || entry.replicas().contains(self.peer().broker()) != isToBeHere) {
            throw Fault.of(
                            ErrorCode.SHARD_UNAVAILABLE,
                            "shard/" + shard,
                            "The metadata that broker " + self.peer().broker()
                                    + " shows does not say that the shard is to "
                                    + (isToBeHere ? "have a replica there." : "have none there."))
                    .asException();
        }
    }

    @Override
    public void changeMembers(int shard, List<RaftVoter> from, List<RaftVoter> to, long deadlineNanos) {
        long millis = Math.max(1, TimeUnit.NANOSECONDS.toMillis(deadlineNanos - nanos.getAsLong()));
        await(own.shards().raft().reconfigure(shard, from, to, millis), shard, deadlineNanos);
    }

    @Override
    public void handOver(int shard, RaftVoter to, long deadlineNanos) {
        long millis = Math.max(1, TimeUnit.NANOSECONDS.toMillis(deadlineNanos - nanos.getAsLong()));
        await(own.shards().raft().transfer(shard, to, millis), shard, deadlineNanos);
    }

    private void await(CompletableFuture<Void> change, int shard, long deadlineNanos) {
        var unused = Waiting.await(change, "shard/" + shard, deadlineNanos, nanos);
    }
}
