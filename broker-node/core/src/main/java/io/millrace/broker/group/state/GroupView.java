package io.millrace.broker.group.state;

import io.millrace.replication.state.PartitionId;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot of a group, from its coordinator.
 *
 * @param claims whether members claim the position of a partition before they read; those of classic groups do not
 * @param isRebalancing whether a classic group waits for its members or for their assignment
 */
public record GroupView(List<MemberView> members, List<SeatView> partitions, boolean claims, boolean isRebalancing) {
    public GroupView {
        members = List.copyOf(members);
        partitions = List.copyOf(partitions);
    }

    public GroupView(List<MemberView> members, List<SeatView> partitions) {
        this(members, partitions, true, false);
    }

    /**
     * @param connected whether its stream is open, or its heartbeats arrive
     * @param heardNanosAgo {@link #NEVER}: the coordinator has not heard it
     * @param partitions number of partitions that it owns
     */
    public record MemberView(
            UUID id,
            MemberFacts facts,
            boolean connected,
            long heardNanosAgo,
            int partitions,
            Map<PartitionId, GroupEvent.InProgress> inHand) {
        public static final long NEVER = -1;

        public MemberView {
            inHand = Map.copyOf(inHand);
        }
    }

    /**
     * @param owner null: none, or the last owner does not read the partition any more
     * @param isWanted whether some member reads the topic
     * @param sinceNanosAgo time since the last change of the owner or its state
     */
    public record SeatView(
            PartitionId partition,
            String topic,
            long epoch,
            @Nullable UUID owner,
            boolean paused,
            boolean isWanted,
            boolean isBeingReleased,
            long sinceNanosAgo) {}

    /** Whether partitions are being reassigned, or are about to be. */
    public boolean isHandingOver() {
        return isRebalancing
                || partitions.stream()
                        .anyMatch(one ->
                                one.isBeingReleased() || (one.owner() == null && one.isWanted() && !one.paused()));
    }
}
