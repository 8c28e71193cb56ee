package io.millrace.broker.cluster;

/**
 * A broker with its data directory, and the address at which other brokers reach it.
 *
 * @param incarnation of the data directory: a broker that lost its disk is a different peer
 */
public record Peer(int broker, int incarnation, String host, int clusterPort, int raftPort, int payloadPort) {
    /** Whether the other is the same broker with the same data directory, at any address. */
    public boolean isSame(Peer other) {
        return broker == other.broker && incarnation == other.incarnation;
    }

    public Address address() {
        return new Address(host, clusterPort);
    }
}
