package io.millrace.broker.member;

/** What the {@link MembershipModel} checks. */
enum Invariant {
    /** All data directories that belong to a cluster belong to the same one, with the same first voters. */
    ONE_CLUSTER,

    /** A broker reports a cluster to others only after it has stored it. */
    STORED,

    /** No broker is refused, because each has a unique ID and its newest data directory. */
    ADMITTED,

    /** After the faults have ended, every broker is registered, has the metadata, and knows all addresses. */
    COMPLETE
}
