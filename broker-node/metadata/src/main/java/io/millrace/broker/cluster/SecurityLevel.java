package io.millrace.broker.cluster;

/** What a cluster, or a standalone broker, requires of connections. Each level includes the one before it. */
public enum SecurityLevel {
    /** Nothing: every client and every broker is accepted. */
    OPEN,
    /** The ports between brokers accept only certificates of brokers. */
    BROKERS,
    /** The ports for clients also accept only TLS, and every client logs in. */
    ALL;

    public boolean includes(SecurityLevel other) {
        return compareTo(other) >= 0;
    }
}
