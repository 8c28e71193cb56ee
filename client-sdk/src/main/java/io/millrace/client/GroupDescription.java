package io.millrace.client;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A group, its members and its lag. */
public record GroupDescription(GroupSummary group, List<Member> members, List<Partition> partitions) {
    public GroupDescription {
        members = List.copyOf(members);
        partitions = List.copyOf(partitions);
    }

    /**
     * A member of a group.
     *
     * @param instance a static name that survives restarts of the process; empty: none
     * @param connected true: its stream is open; false: it must reconnect within its session timeout
     * @param lastHeard how long ago; negative: the broker that coordinates the group has not heard it
     */
    public record Member(
            String id,
            String instance,
            String clientId,
            String host,
            List<String> topics,
            int partitions,
            boolean connected,
            Duration lastHeard) {
        public Member {
            topics = List.copyOf(topics);
        }
    }

    /**
     * A partition on which the group has a position, or that is assigned to a member. Lag is never negative.
     *
     * @param problem why the leader did not return the state, in which case all figures are -1; empty: it did
     * @param owner the id of the member that owns the partition; empty: none
     * @param lagBytes estimated from the mean size of the partition's records
     * @param lagMillis how long records have been waiting
     * @param changedAt when the position was last committed or reset; null: never, and the position is the log start
     */
    public record Partition(
            TopicPartition topicPartition,
            String problem,
            String owner,
            long ownerEpoch,
            boolean paused,
            long position,
            long logStart,
            long logEnd,
            long lagRecords,
            long lagBytes,
            long lagMillis,
            @Nullable Instant changedAt) {}
}
