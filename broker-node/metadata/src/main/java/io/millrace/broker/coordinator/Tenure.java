package io.millrace.broker.coordinator;

import io.millrace.broker.name.QualifiedName;
import io.millrace.replication.shard.ShardReassignments;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.row.Slots;
import java.util.function.LongSupplier;

/**
 * A period in which this broker serves a partition or slot without interruption. It ends with the leader's term, and at
 * the fence of a reassignment. State that was loaded in one tenure is not valid in another. Thread safe.
 */
public final class Tenure {
    private final LeaderTerm term;
    private final LongSupplier current;
    private final long number;

    private Tenure(LeaderTerm term, LongSupplier current) {
        this.term = term;
        this.current = current;
        this.number = current.getAsLong();
    }

    /** Returns the tenure of a partition; one that is not current if the shard does not serve it. */
    public static Tenure of(LeaderTerm term, PartitionId partition) {
        return new Tenure(term, () -> term.shard().reassignments().tenure(partition));
    }

    /** Does the same for the slot of a group. */
    public static Tenure of(LeaderTerm term, QualifiedName group) {
        int slot = Slots.of(group.key());
        return new Tenure(term, () -> term.shard().reassignments().tenure(slot));
    }

    public LeaderTerm term() {
        return term;
    }

    public boolean isCurrent() {
        return term.isCurrent() && !wasFenced();
    }

    /** Whether a fence has ended the tenure, so that the shard's rows say nothing about it any more. */
    public boolean wasFenced() {
        return number == ShardReassignments.NOT_SERVED || current.getAsLong() != number;
    }
}
