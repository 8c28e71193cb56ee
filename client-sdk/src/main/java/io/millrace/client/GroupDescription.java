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
     * @param instance its static membership name, or empty
     * @param connected whether its stream is open; if not, it must reconnect within its session timeout
     * @param lastHeard the time since its last heartbeat; negative if the current coordinator has received none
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
     * A partition that has a committed offset or an owner in the group. Lag is never negative.
     *
     * @param problem why the leader did not return the state, in which case offsets and lag are -1; otherwise empty
     * @param owner the owner's member id, or empty
     * @param lagBytes the lag, estimated from the partition's average record size
     * @param lagMillis the age of the next record to read
     * @param changedAt the time of the last commit or reset; if null, the position is the log start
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
