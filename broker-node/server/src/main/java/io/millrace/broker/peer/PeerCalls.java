package io.millrace.broker.peer;

import io.millrace.broker.cluster.Member;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.routing.Bounds;
import io.millrace.broker.metadata.routing.ErasedPart;
import io.millrace.broker.metadata.routing.FoundGroup;
import io.millrace.broker.metadata.routing.MetadataChange;
import io.millrace.broker.metadata.routing.Numbers;
import io.millrace.broker.metadata.routing.PositionOrder;
import io.millrace.broker.metadata.routing.PositionStanding;
import io.millrace.broker.ops.BrokerStatus;
import io.millrace.broker.verify.CheckSink;
import io.millrace.error.Fault;
import io.millrace.internal.v1.CheckReplicaRequest;
import io.millrace.internal.v1.MetadataEntry;
import io.millrace.replication.RaftVoter;
import io.millrace.replication.checkpoint.Checkpoints;
import io.millrace.replication.clean.Erasure;
import io.millrace.replication.state.CommandResult;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.ShardCommand;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The calls that this broker answers for other brokers of its cluster. Thread safe. Calls block until their deadline at
 * most, and throw {@link io.millrace.error.FaultException}; NOT_LEADER where another broker leads.
 */
public interface PeerCalls {
    /** Returns why the caller is not a member of this cluster; null: it is. */
    @Nullable
    Fault checkMembership(Member caller);

    /** As {@link #checkMembership(Member)}, for a caller that sends only its id and incarnation. */
    @Nullable
    Fault checkMembership(int broker, int incarnation);

    MetadataChange change(MetadataEntry entry, long deadlineNanos);

    /** Returns the newest metadata; only its leader does. */
    ClusterImage leadersImage();

    <R extends CommandResult> R execute(int shard, ShardCommand<R> command, long deadlineNanos);

    /** Deletes rows of topics in a shard that this broker leads. Returns the topics that have more. */
    List<UUID> dropTopics(int shard, List<UUID> topics, long deadlineNanos);

    List<Bounds> bounds(int shard, UUID topic, Numbers wanted);

    /**
     * Returns the positions of a group in a shard that this broker leads: all of them, or the results of the orders, in
     * their order.
     */
    List<PositionStanding> positions(int shard, UUID group, List<PositionOrder> orders, long deadlineNanos);

    @Nullable
    FoundGroup findGroup(int shard, String name);

    /** Runs a step of an erasure in a shard that this broker leads; {@code end} -1: the log end. */
    ErasedPart eraseStep(int shard, PartitionId id, Erasure.Target target, long from, long end);

    /** Returns the last erasure order that the replica here has completed on its disk. */
    long erasedTo(int shard);

    /**
     * Returns the bytes of an extent of this broker's replica, identified by values that are the same on all replicas.
     */
    ByteBuffer extent(int shard, int partition, long baseOffset, long lastOffset, int length);

    /** Checks this broker's replica of a shard; blocks until the check is complete. */
    void check(CheckReplicaRequest request, CheckSink sink);

    /** Returns this broker's status. Faults: STOPPING, so that other brokers transfer no leadership to it. */
    BrokerStatus status();

    /**
     * Creates a replica here, if this broker's metadata, of at least that version, assigns one to it. Does nothing if
     * there is one in use.
     *
     * @param damage number of the damage of a replica that is out of use and no member of the shard: its files are
     * deleted first; 0: no files are deleted
     */
    void openReplica(int shard, long damage, long metadataVersion, long deadlineNanos);

    /**
     * Closes a replica and deletes its files, if this broker's metadata, of at least that version, assigns none to it.
     */
    void closeReplica(int shard, long metadataVersion, long deadlineNanos);

    /** Changes the members of a shard that this broker leads, if its present members are {@code from}. */
    void changeMembers(int shard, List<RaftVoter> from, List<RaftVoter> to, long deadlineNanos);

    /** Transfers the leadership of a shard that this broker leads to another member. */
    void handOver(int shard, RaftVoter to, long deadlineNanos);

    /**
     * Starts to copy a shard from another broker, to replace the replica here. This broker's metadata, of at least that
     * version, must assign a replica to it. The copy continues after the call. Fails with the reason where the last
     * copy failed a moment ago.
     *
     * @param source broker id
     */
    void copyReplica(int shard, int source, long metadataVersion, long deadlineNanos);

    /** Returns the checkpoints of the replica here, which other brokers copy. */
    Checkpoints checkpoints(int shard);
}
