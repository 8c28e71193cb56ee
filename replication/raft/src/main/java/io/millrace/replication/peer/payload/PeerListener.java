package io.millrace.replication.peer.payload;

import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Provides this broker's payloads to the streams, and receives their events. Called on threads of the streams.
 * {@link #copy} may read a file; all other methods must not block.
 */
public interface PeerListener {
    /**
     * Receives a payload that the leader of its shard pushed. The listener must close it. It may be late, of an old
     * term, or a duplicate.
     */
    void pushed(int fromBroker, ReceivedPayload payload);

    /**
     * Returns a payload of that length without a copy, if it is in memory; null: use {@link #copy}. The streams release
     * it.
     */
    default @Nullable LentPayload lend(PayloadId id, int length) {
        return null;
    }

    /**
     * Copies a payload of this broker into {@code target}, for a push or for the answer to a pull.
     *
     * @param target has exactly the length of the payload remaining
     * @return false: this broker does not have the payload (not yet, or no longer), or it has another length
     */
    boolean copy(PayloadId id, ByteBuffer target);

    /** Returns the length of a payload that a peer requests; -1: this broker does not have it. */
    int lengthOf(PayloadId id);

    /** The bytes that {@link #copy} has returned do not have the checksum that the peer expects. */
    default void damaged(PayloadId id) {}

    /** A peer leads a shard. Repeated at the start of each connection. */
    void announced(ShardLeader leader);

    /** The disk of a peer is full. Repeated while this is the case. */
    void full(int broker);

    /** Reports the wall clock and the steady clock of a peer, in milliseconds since the epoch. Called every second. */
    void time(int broker, long wallMillis, long steadyMillis);

    /** A stream to the peer was established. */
    void connected(int broker);

    /** The stream to the peer broke, for any reason. This alone does not mean that the peer has failed. */
    void disconnected(int broker);

    /**
     * The peer has sent nothing for some seconds, although peers send pings continuously. Either it hangs, or the
     * network drops its packets. Its stream is closed next.
     */
    default void silent(int broker) {}

    /**
     * An established stream to the peer broke, and a new connection was refused. The port is closed, so the peer's
     * process has ended. Called once for each time that the stream breaks.
     */
    void refused(int broker);
}
