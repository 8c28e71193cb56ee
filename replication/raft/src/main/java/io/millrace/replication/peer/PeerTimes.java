package io.millrace.replication.peer;

/**
 * The time limits of the peer streams, in milliseconds.
 *
 * @param connect for establishing a connection
 * @param handshake for a peer to identify itself, with TLS, and to answer
 * @param ping the shortest interval at which a side with nothing else to send sends a ping
 * @param silence after which the connection to a silent peer is closed
 * @param retry before the second connection attempt; it doubles with each further one
 * @param retryMax the longest time between two attempts
 */
public record PeerTimes(int connect, int handshake, int ping, int silence, int retry, int retryMax) {
    private static final int MAX_SLOWDOWN = 10;

    public PeerTimes {
        if (connect < 1 || handshake < 1 || ping < 1 || silence < 2 * ping || retry < 1 || retryMax < retry) {
            throw new IllegalArgumentException("invalid timeouts for replication connections: " + connect + ", "
                    + handshake + ", " + ping + ", " + silence + ", " + retry + ", " + retryMax);
        }
    }

    /** Returns the interval at which an idle broker sends no more pings to all its peers than it would to two. */
    int idlePing(int peers) {
        return ping * Math.max(1, Math.min((peers + 1) / 2, MAX_SLOWDOWN));
    }

    /** Returns the standard times. */
    public static PeerTimes standard() {
        return new PeerTimes(1_000, 4_000, 500, 2_500, 50, 1_000);
    }
}
