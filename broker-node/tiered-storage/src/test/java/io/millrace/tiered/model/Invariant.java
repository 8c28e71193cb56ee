package io.millrace.tiered.model;

import io.millrace.replication.tier.BlockInvariants;

/** What the models of backups check, besides the {@link BlockInvariants}. A failure begins with its invariant. */
enum Invariant {
    /** A restore point contains the cause of each of its records, and a version of each partition. */
    CAUSE,
    /** Shards and restore points have exactly the records that were written, and not trimmed or erased. */
    CONTENT,
    /** No row or restore point names a missing object. */
    DELETED,
    /** An unrelated cluster loses no pack that it has restored. */
    LOCKED,
    /** A cluster that has lost or left its repository to a clone loses no pack. */
    CLONE,
    /** Of a cluster and its clone, at most one completes a backup that began after one of the other. */
    TWO_WRITERS,
    /** Only a restore point of another cluster fences a cluster. */
    FENCED,
    /** No collection relies on locks that it listed after its term, since a successor releases locks. */
    DEPOSED,
    /** A failed request causes a retriable error. */
    OUTAGE,
    /** No block that a shard uses has an erased record. */
    ERASED
}
