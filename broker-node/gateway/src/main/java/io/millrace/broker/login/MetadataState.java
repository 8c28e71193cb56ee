package io.millrace.broker.login;

/** Whether this broker has the newest users, tokens and rules. */
public enum MetadataState {
    /** The broker follows the leader of the metadata. */
    CURRENT,

    /** The broker may lack recent changes, as during a start or an election. A login that it refuses may be valid. */
    UNCONFIRMED,

    /**
     * The metadata can change without this broker, and other brokers lead all shards. A login that it accepts may be
     * revoked.
     */
    OUTDATED
}
