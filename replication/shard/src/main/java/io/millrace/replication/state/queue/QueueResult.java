package io.millrace.replication.state.queue;

import io.millrace.replication.state.queue.QueueChange.Range;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The result of a {@link QueueChange}. */
public sealed interface QueueResult {
    /** Whether the change may have left dead or expired records. */
    default boolean hasDeaths() {
        return false;
    }

    /** @param created the queue had no state on the partition before */
    record Attached(boolean created) implements QueueResult {}

    record Detached(boolean existed) implements QueueResult {}

    /** @param records the dead records that have prevented a detach */
    record DeadLeft(long records) implements QueueResult {}

    /** @param low the mark that was stored */
    record Imported(long low) implements QueueResult {}

    /**
     * @param timeMicros shard time of the entry
     * @param purgedMicros shard time of the last purge; 0: there was none
     * @param formerHorizon the queue's horizon before the lease
     * @param again the records in the order of the request, in their current state; a record that is not
     *     {@link QueueRecord.State#LEASED} was settled or is not due
     */
    record Leased(long timeMicros, long purgedMicros, long formerHorizon, List<QueueRecord> again)
            implements QueueResult {
        public Leased {
            again = List.copyOf(again);
        }
    }

    record Rested() implements QueueResult {}

    /** @param outcomes in the order of the request */
    record Settled(long timeMicros, List<Outcome> outcomes) implements QueueResult {
        public Settled {
            outcomes = List.copyOf(outcomes);
        }

        @Override
        public boolean hasDeaths() {
            for (Outcome outcome : outcomes) {
                if (outcome.record().isAside()) {
                    return true;
                }
            }
            return false;
        }
    }

    record Redriven(int records) implements QueueResult {}

    /** @param records number of records that were not settled before */
    record Retired(long timeMicros, int records) implements QueueResult {
        @Override
        public boolean hasDeaths() {
            return records > 0;
        }
    }

    /** @param again settled records in this range are delivered again */
    record Rewound(Range again) implements QueueResult {}

    /**
     * @param records that wait for delivery again
     * @param left the rest of the rewind
     */
    record Redone(long timeMicros, List<QueueRecord> records, Range left) implements QueueResult {
        public Redone {
            records = List.copyOf(records);
        }
    }

    /** @param more the change must be sent again: one command purges a limited number of records */
    record Purged(long records, boolean more) implements QueueResult {}

    record Forgotten(int records) implements QueueResult {}

    /** @param changed false: the key was in this state before */
    record Parked(boolean changed) implements QueueResult {}

    /** @param state of the record, if the change was too late; null: it was applied */
    record Postponed(QueueRecord.@Nullable State state) implements QueueResult {}

    /** This shard has no such partition, or the queue has no state on it. */
    record Unknown() implements QueueResult {}

    /** The outcome of a settlement. */
    enum Verdict {
        DONE,
        /** An earlier identical settlement was applied: this one is a repetition. */
        ALREADY,
        /** The lease that the settlement names has ended: nothing changed. */
        LEASE_EXPIRED,
        /** An open transaction has acked the record: the lease continues. */
        IN_TRANSACTION
    }

    /** @param record in its current state */
    record Outcome(Verdict verdict, QueueRecord record) {}
}
