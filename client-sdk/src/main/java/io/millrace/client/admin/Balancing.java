package io.millrace.client.admin;

import static io.millrace.v1.BalanceServiceGrpc.getColocateTopicMethod;
import static io.millrace.v1.BalanceServiceGrpc.getDescribeBalanceMethod;
import static io.millrace.v1.BalanceServiceGrpc.getMoveTopicMethod;
import static io.millrace.v1.BalanceServiceGrpc.getSetBalancingMethod;
import static io.millrace.v1.BalanceServiceGrpc.getSetTopicBalanceMethod;

import io.millrace.client.InvalidRequestException;
import io.millrace.client.MillraceException;
import io.millrace.client.NewTopic;
import io.millrace.client.cluster.UnaryCalls;
import io.millrace.client.transport.Unary;
import io.millrace.error.FaultException;
import io.millrace.v1.ColocateTopicRequest;
import io.millrace.v1.DescribeBalanceRequest;
import io.millrace.v1.DescribeBalanceResponse;
import io.millrace.v1.MoveTopicRequest;
import io.millrace.v1.MoveTopicResponse;
import io.millrace.v1.SetBalancingRequest;
import io.millrace.v1.SetTopicBalanceRequest;
import java.util.Collection;
import java.util.concurrent.TimeUnit;

/**
 * Controls which shards store which partitions. Thread safe. All calls are idempotent, and
 * throw a {@link MillraceException} on failure.
 */
public final class Balancing {
    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private final UnaryCalls brokers;

    Balancing(UnaryCalls brokers) {
        this.brokers = brokers;
    }

    public BalanceDescription describe() {
        DescribeBalanceResponse response =
                brokers.call(Unary.of(getDescribeBalanceMethod()), DescribeBalanceRequest.getDefaultInstance());
        return new BalanceDescription(
                response.getEnabled(),
                response.getWorking(),
                response.getShardsList().stream()
                        .map(one -> new BalanceDescription.Shard(
                                one.getShard(),
                                one.getState(),
                                one.getLoad(),
                                one.getBytesPerSecond(),
                                one.getBytes(),
                                one.getPartitions(),
                                one.getSlots()))
                        .toList(),
                response.getReassignmentsList().stream()
                        .map(one -> new BalanceDescription.Reassignment(
                                one.getId(),
                                one.getSource(),
                                one.getTarget(),
                                one.getReason(),
                                one.getPartitions(),
                                one.getSlots(),
                                one.getStep(),
                                one.getRemainingBytes(),
                                one.getWaitsFor()))
                        .toList(),
                response.getWaitsList(),
                response.getCancellationsList(),
                response.getExcludedList().stream()
                        .map(one ->
                                new BalanceDescription.Excluded(one.getBalance(), one.getCount(), one.getNamesList()))
                        .toList());
    }

    /** Switches the balancer on or off. Switching it off also cancels all open reassignments. */
    public void setEnabled(boolean enabled) {
        brokers.call(
                Unary.of(getSetBalancingMethod()),
                SetBalancingRequest.newBuilder().setEnabled(enabled).build());
    }

    /** Allows or forbids the balancer to move a topic's partitions. */
    public void setTopicEnabled(String topic, boolean enabled) {
        brokers.call(
                Unary.of(getSetTopicBalanceMethod()),
                SetTopicBalanceRequest.newBuilder()
                        .setTopic(topic)
                        .setEnabled(enabled)
                        .build());
    }

    /** As {@link #setTopicEnabled}, for the existing topics of all namespaces. Returns how many have changed. */
    public int setAllTopicsEnabled(boolean enabled) {
        return brokers.call(
                        Unary.of(getSetTopicBalanceMethod()),
                        SetTopicBalanceRequest.newBuilder()
                                .setAll(true)
                                .setEnabled(enabled)
                                .build())
                .getChanged();
    }

    /**
     * Colocates two existing topics, as {@link NewTopic#beside} does for a new one. This cannot be undone.
     *
     * @throws InvalidRequestException if their partitions are not in the same shards; the message lists the moves
     */
    public void colocate(String topic, String beside) {
        brokers.call(
                Unary.of(getColocateTopicMethod()),
                ColocateTopicRequest.newBuilder()
                        .setTopic(topic)
                        .setBeside(beside)
                        .build());
    }

    /**
     * Moves partitions to a shard, together with the partitions that are colocated with them. Blocks without a timeout.
     * An interrupt ends the wait, but not the running reassignment.
     *
     * @param partitions partition numbers, or empty for all
     * @throws InvalidRequestException if a reassignment is refused or cancelled; its partitions stay where they were
     */
    public void moveTopic(String topic, Collection<Integer> partitions, int shard) {
        MoveTopicRequest.Builder request = MoveTopicRequest.newBuilder()
                .setTopic(topic)
                .addAllPartitions(partitions)
                .setShard(shard);
        while (true) {
            MoveTopicResponse response = brokers.call(Unary.of(getMoveTopicMethod()), request.build());
            if (response.getDone()) {
                return;
            }
            request.setReassignment(response.getReassignment());
            try {
                brokers.cluster().rpc().pause(POLL_NANOS);
            } catch (FaultException e) {
                throw brokers.failure(e);
            }
        }
    }
}
