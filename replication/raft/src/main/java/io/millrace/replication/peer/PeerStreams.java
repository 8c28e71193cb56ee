package io.millrace.replication.peer;

import io.millrace.replication.peer.payload.PayloadId;
import io.millrace.replication.peer.payload.PeerListener;
import io.millrace.replication.peer.payload.ReceivedPayload;
import io.millrace.replication.peer.payload.ShardLeader;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The raw streams between this broker and the others of its cluster. Thread safe; no call blocks. There is one stream
 * for each peer and direction, which carries all shards.
 */
public interface PeerStreams extends AutoCloseable {
    /**
     * Queues a payload of this broker to be sent to a peer. Only its id is queued; {@link PeerListener#copy} provides
     * the bytes when the stream has room. If the queue is full, or the peer is not connected, nothing is sent. The peer
     * pulls missing payloads.
     *
     * @param length of the payload in bytes
     * @param crc CRC-32C of the payload
     */
    void push(int broker, PayloadId id, int length, int crc);

    /**
     * Requests a payload from a peer. The future always completes, on a thread of the streams. Its result is the
     * payload, which the caller must close, or null if the peer does not have it. It fails with an
     * {@link java.io.IOException} if there was no answer in time. A payload that does not match its CRC counts as no
     * answer.
     *
     * @param crc that the payload should have, so that the peer detects damage to its copy; 0: unknown
     */
    CompletableFuture<@Nullable ReceivedPayload> pull(int broker, PayloadId id, int crc, long timeoutNanos);

    /**
     * Notifies all peers that this broker leads a shard, now and whenever one connects. A newer announcement for the
     * same shard replaces it.
     */
    void announce(ShardLeader leader);

    /** Stops announcing to new connections that this broker leads the shard. */
    void retract(int shard);

    /**
     * Returns a value that changes whenever bytes of a push from the peer arrive. While it changes, pushed payloads may
     * still be in transit.
     */
    long pushProgress(int broker);

    /** Returns the peers with an established stream. */
    Set<Integer> connected();

    default boolean isConnected(int broker) {
        return connected().contains(broker);
    }

    /** Closes all streams; pulls in progress fail. */
    @Override
    void close();
}
