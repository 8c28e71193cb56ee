package io.millrace.broker.peer;

import io.millrace.broker.cluster.Member;
import io.millrace.broker.leader.PeerHandlers;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.verify.CheckSink;
import io.millrace.error.Fault;
import io.millrace.internal.v1.CheckReplicaRequest;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * This broker as a member of its cluster, for the {@link PeerServer}. Thread safe. Methods throw
 * {@link io.millrace.error.FaultException}.
 */
public interface LocalMember {
    /** Returns the handlers of all unary calls except Hello. */
    PeerHandlers handlers();

    /** Returns why the caller is not a member of this cluster; null: it is. */
    @Nullable
    Fault checkMembership(Member caller);

    /** As {@link #checkMembership(Member)}, for a caller that sends only its id and incarnation. */
    @Nullable
    Fault checkMembership(int broker, int incarnation);

    /** Returns the newest metadata; only its leader does. */
    ClusterImage leadersImage();

    /**
     * Returns the bytes of an extent of this broker's replica, identified by values that are the same on all replicas.
     */
    ByteBuffer extent(int shard, int partition, long baseOffset, long lastOffset, int length);

    /** Checks this broker's replica of a shard; blocks until the check is complete. */
    void check(CheckReplicaRequest request, CheckSink sink);
}
