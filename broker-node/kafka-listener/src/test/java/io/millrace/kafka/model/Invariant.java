package io.millrace.kafka.model;

/** What the model requires of transactions. */
enum Invariant {
    /** A transaction is decided once. */
    OUTCOME,
    /** A transaction that was reported as committed is committed. */
    ACKNOWLEDGED,
    /** A transaction that was reported as not committed is never committed. */
    DENIED,
    /** Readers see only committed records. */
    ISOLATION,
    /** The last stable offset follows the open transactions, and never falls. */
    STABLE,
    /** An offset of a group never replaces one that arrived later. */
    ORDER,
    /** A stable fetch returns no offset below one that was committed before it began. */
    FETCH,
    /** A commit of offsets fails if its member was replaced before they were written. */
    ZOMBIE,
    /** The output has each input below the group's offset once, in order. */
    ONCE,
    /** The output has each acked message once. */
    ACKS,
    /** Every transaction ends, at its coordinator and in its partitions. */
    HANGING,
    /** A transaction keeps its records however long it is open. */
    LIVE,
    /** No request fails with an unexpected exception. */
    DEFECT
}
