package io.millrace.broker.group.state;

import io.millrace.replication.state.Ownership;
import io.millrace.replication.state.PartitionId;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;

/**
 * An event of a group. The coordinator numbers streams and never reuses a number; events of an ended stream are
 * ignored.
 */
public sealed interface GroupEvent {

    /** A member joined or rejoined. {@code owned}: partitions that it was assigned before and has not released. */
    record Joined(long stream, UUID member, MemberFacts facts, List<Held> owned) implements GroupEvent {
        public Joined {
            owned = List.copyOf(owned);
        }
    }

    record Pinged(long stream, long number, List<InProgress> inHand) implements GroupEvent {
        public Pinged {
            inHand = List.copyOf(inHand);
        }
    }

    /**
     * A member released partitions, or lost them.
     *
     * @param released partitions that the member has finished with
     * @param fenced partitions whose shards refused the member, because of this epoch
     */
    record Released(long stream, List<Held> released, List<Held> fenced) implements GroupEvent {
        public Released {
            released = List.copyOf(released);
            fenced = List.copyOf(fenced);
        }
    }

    record Left(long stream) implements GroupEvent {}

    /** A stream ended without a Leave. */
    record Broken(long stream) implements GroupEvent {}

    /** The group has positions on these partitions. */
    record Opened(List<OpenPartition> partitions) implements GroupEvent {
        public Opened {
            partitions = List.copyOf(partitions);
        }
    }

    /** The names of topics, as far as the metadata contains them. */
    record Named(Map<UUID, String> topics) implements GroupEvent {
        public Named {
            topics = Map.copyOf(topics);
        }
    }

    /** The racks of partitions' leaders, as far as they are known. */
    record Placed(Map<PartitionId, String> racks) implements GroupEvent {
        public Placed {
            racks = Map.copyOf(racks);
        }
    }

    /** The number of records that the group has left to read. */
    record Measured(Map<PartitionId, Long> lags) implements GroupEvent {
        public Measured {
            lags = Map.copyOf(lags);
        }
    }

    /** Topics were deleted, with their partitions. */
    record Closed(Set<UUID> topics) implements GroupEvent {
        public Closed {
            topics = Set.copyOf(topics);
        }
    }

    /** Positions were reset, which used these epochs. */
    record Reset(List<Held> taken) implements GroupEvent {
        public Reset {
            taken = List.copyOf(taken);
        }
    }

    /** Partitions were paused or resumed, and this is committed. */
    record Paused(Set<PartitionId> partitions, boolean paused) implements GroupEvent {
        public Paused {
            partitions = Set.copyOf(partitions);
        }
    }

    /** A proposal is committed. {@code standing}: the current owners of all partitions that it named. */
    record Decided(long proposal, List<Ownership> standing) implements GroupEvent {
        public Decided {
            standing = List.copyOf(standing);
        }
    }

    /** The result of a proposal is unknown. */
    record Lost(long proposal) implements GroupEvent {}

    /** The group is being deleted: all members are removed. */
    record Deleted() implements GroupEvent {}

    /** The time of {@link GroupAction.WakeAt} has come. */
    record Tick() implements GroupEvent {}

    /**
     * A partition on which the group has a position.
     *
     * @param epochsTaken the highest owner epoch that the partition's shard has seen
     */
    record OpenPartition(PartitionId partition, String topic, long epochsTaken) {}

    /** The records that a member is processing: their number, and the age of the oldest. */
    record InProgress(PartitionId partition, long records, long oldestMillis, long parkedKeys) {}
}
