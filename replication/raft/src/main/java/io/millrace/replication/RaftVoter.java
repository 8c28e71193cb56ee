package io.millrace.replication;

/**
 * A replica of a shard as a Raft peer. A replica that starts empty is another peer than its predecessor, whose votes
 * and acknowledgements must not count for it.
 *
 * @param incarnation of its first replica of a shard: that of the broker's data directory; each later replica has its
 *     own number
 * @param host with {@code raftPort}, the address in the replicated configuration. It may be outdated, because
 *     brokers connect to the address in the metadata
 */
public record RaftVoter(int brokerId, int incarnation, String host, int raftPort) {
    /** Returns the Raft peer id: {@code b<broker>-<incarnation>}. */
    public String peerId() {
        return peerId(brokerId, incarnation);
    }

    public static String peerId(int brokerId, int incarnation) {
        return "b" + brokerId + "-" + incarnation;
    }

    /**
     * Returns the broker id in a peer id. Throws {@link IllegalArgumentException} if {@link #peerId} did not create it.
     */
    public static int brokerId(String peerId) {
        int dash = peerId.indexOf('-');
        if (dash < 2 || peerId.charAt(0) != 'b') {
            throw new IllegalArgumentException("invalid Raft peer id: " + peerId);
        }
        return Integer.parseInt(peerId, 1, dash, 10);
    }

    /** Returns the incarnation in a peer id. */
    public static int incarnation(String peerId) {
        brokerId(peerId);
        return Integer.parseInt(peerId.substring(peerId.indexOf('-') + 1));
    }
}
