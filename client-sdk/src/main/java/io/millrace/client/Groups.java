package io.millrace.client;

import io.millrace.client.cluster.ClusterView;
import io.millrace.client.transport.Unary;
import io.millrace.v1.DeleteGroupRequest;
import io.millrace.v1.DescribeGroupRequest;
import io.millrace.v1.ExplainGroupRequest;
import io.millrace.v1.ListGroupsRequest;
import io.millrace.v1.PauseGroupRequest;
import io.millrace.v1.ResetGroupRequest;
import io.millrace.v1.ResumeGroupRequest;
import java.time.Duration;
import java.util.List;

/**
 * Administration of consumer groups. Thread safe. Each call waits for its response, at most for the client's request
 * timeout, and throws a {@link MillraceException} on failure. If the response to a reset or deletion was lost, it
 * throws an {@link IndeterminateException}: check the result before a retry.
 */
public final class Groups {
    private final UnaryCalls brokers;

    Groups(ClusterView cluster, long timeoutNanos) {
        this.brokers = new UnaryCalls(cluster, timeoutNanos);
    }

    /**
     * The result of {@link #list}.
     *
     * @param problems why groups may be missing, one sentence each; empty: the list is complete
     */
    public record Listing(List<GroupSummary> groups, List<String> problems) {
        public Listing {
            groups = List.copyOf(groups);
            problems = List.copyOf(problems);
        }
    }

    /** Returns all groups, sorted by name. */
    public Listing list() {
        var response = brokers.call(Unary.LIST_GROUPS, ListGroupsRequest.getDefaultInstance());
        return new Listing(
                response.getGroupsList().stream().map(GroupWire::summary).toList(), response.getProblemsList());
    }

    /** Returns the members, the partitions and the lag of a group. */
    public GroupDescription describe(String group) {
        return GroupWire.description(brokers.call(
                Unary.DESCRIBE_GROUP,
                DescribeGroupRequest.newBuilder().setGroup(group).build()));
    }

    /** Returns for each partition why its records are not delivered. */
    public List<DeliveryReason> explain(String group) {
        return brokers
                .call(
                        Unary.EXPLAIN_GROUP,
                        ExplainGroupRequest.newBuilder().setGroup(group).build())
                .getPartitionsList()
                .stream()
                .map(GroupWire::reason)
                .toList();
    }

    /** Returns what {@link #reset} would do, without changing anything. */
    public List<ResetPosition> planReset(String group, GroupScope scope, StartAt to) {
        return reset(request(group, scope).setPoint(Wire.startPoint(to)).setDryRun(true));
    }

    /**
     * Resets committed positions. Members may be reading meanwhile; they resume at the new positions. An offset outside
     * a partition is limited to the offsets that it contains.
     */
    public List<ResetPosition> reset(String group, GroupScope scope, StartAt to) {
        return reset(request(group, scope).setPoint(Wire.startPoint(to)));
    }

    /** Returns what {@link #rewind} would do, without changing anything. */
    public List<ResetPosition> planRewind(String group, GroupScope scope, Duration back) {
        return reset(request(group, scope).setBackMillis(back.toMillis()).setDryRun(true));
    }

    /** Resets positions as {@link #reset} does, to the first record that was written at most this long ago. */
    public List<ResetPosition> rewind(String group, GroupScope scope, Duration back) {
        return reset(request(group, scope).setBackMillis(back.toMillis()));
    }

    private static ResetGroupRequest.Builder request(String group, GroupScope scope) {
        return ResetGroupRequest.newBuilder()
                .setGroup(group)
                .setTopic(scope.topic())
                .addAllPartitions(scope.partitions());
    }

    private List<ResetPosition> reset(ResetGroupRequest.Builder request) {
        return brokers.call(Unary.RESET_GROUP, request.build()).getResultsList().stream()
                .map(GroupWire::reset)
                .toList();
    }

    /**
     * Pauses partitions of a group. Members release them, and no member is assigned them until {@link #resume}, even
     * after restarts. Returns the number of paused partitions.
     */
    public int pause(String group, GroupScope scope) {
        return brokers.call(
                        Unary.PAUSE_GROUP,
                        PauseGroupRequest.newBuilder()
                                .setGroup(group)
                                .setTopic(scope.topic())
                                .addAllPartitions(scope.partitions())
                                .build())
                .getPausedPartitions();
    }

    /** Ends a pause. Returns how many partitions are still paused. */
    public int resume(String group, GroupScope scope) {
        return brokers.call(
                        Unary.RESUME_GROUP,
                        ResumeGroupRequest.newBuilder()
                                .setGroup(group)
                                .setTopic(scope.topic())
                                .addAllPartitions(scope.partitions())
                                .build())
                .getPausedPartitions();
    }

    /**
     * Permanently deletes a group and its positions.
     *
     * @param force true: also deletes a group that has members, and fences them; false: this throws an
     *     {@link InvalidRequestException}
     */
    public void delete(String group, boolean force) {
        brokers.call(
                Unary.DELETE_GROUP,
                DeleteGroupRequest.newBuilder().setGroup(group).setForce(force).build());
    }
}
