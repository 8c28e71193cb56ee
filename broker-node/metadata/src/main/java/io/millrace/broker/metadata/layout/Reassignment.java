package io.millrace.broker.metadata.layout;

import io.millrace.replication.state.PartitionId;
import java.util.List;
import java.util.Set;
import java.util.UUID;

/**
 * A transfer of partitions and coordination slots from one shard to another. Immutable.
 *
 * @param id the metadata version that created it
 * @param partitions whole colocation groups; their topics may have been deleted since
 * @param decidedVersion the metadata version that committed or cancelled it; 0 while it is open
 * @param confirmed the shards that have applied the outcome, and have no rows left to delete
 */
public record Reassignment(
        long id,
        int source,
        int target,
        List<PartitionId> partitions,
        List<Integer> slots,
        Reason reason,
        Outcome outcome,
        long decidedVersion,
        Set<Integer> confirmed) {
    /** A single colocation group may be larger. */
    public static final int MAX_PARTITIONS = 500;

    public static final int MAX_SLOTS = 16;

    public Reassignment {
        partitions = List.copyOf(partitions);
        slots = List.copyOf(slots);
        confirmed = Set.copyOf(confirmed);
    }

    /** The names are those of the stored enum. */
    public enum Outcome {
        OPEN,
        COMMITTED,
        CANCELLED
    }

    /** Why a reassignment was started. The names are those of the stored enum. */
    public enum Reason {
        /** An operator has requested it. All other reasons are the balancer's. */
        MANUAL,
        LOAD,
        SLOTS,
        RETIREMENT
    }

    /** A reassignment to be started. */
    public record Request(int source, int target, List<PartitionId> partitions, List<Integer> slots, Reason reason) {
        public Request {
            partitions = List.copyOf(partitions);
            slots = List.copyOf(slots);
        }

        public Request with(List<PartitionId> others) {
            return new Request(source, target, others, slots, reason);
        }

        public Reassignment open(long id) {
            return new Reassignment(id, source, target, partitions, slots, reason, Outcome.OPEN, 0, Set.of());
        }
    }

    public Request request() {
        return new Request(source, target, partitions, slots, reason);
    }

    public boolean isOpen() {
        return outcome == Outcome.OPEN;
    }

    /** Returns the shard that the partitions and slots belong to. */
    public int owner() {
        return outcome == Outcome.COMMITTED ? target : source;
    }

    public boolean involves(int shard) {
        return shard == source || shard == target;
    }

    public boolean hasTopic(UUID topic) {
        return partitions.stream().anyMatch(partition -> partition.topic().equals(topic));
    }

    public Reassignment decided(Outcome decision, long version) {
        return new Reassignment(id, source, target, partitions, slots, reason, decision, version, confirmed);
    }

    public Reassignment confirmedBy(Set<Integer> shards) {
        return new Reassignment(id, source, target, partitions, slots, reason, outcome, decidedVersion, shards);
    }
}
