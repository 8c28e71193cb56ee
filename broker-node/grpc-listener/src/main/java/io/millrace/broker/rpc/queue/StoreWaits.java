package io.millrace.broker.rpc.queue;

import io.millrace.broker.forward.Forwarding;
import io.millrace.broker.metadata.routing.Numbers;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.metadata.routing.Waiting;
import io.millrace.broker.queue.admin.QueueAdmin.Named;
import io.millrace.broker.queue.admin.QueueCore;
import io.millrace.broker.queue.worker.QueueReason;
import io.millrace.broker.rpc.call.Callers;
import io.millrace.broker.rpc.call.Deadlines;
import io.millrace.error.FaultException;
import io.millrace.replication.shard.Shard;
import io.millrace.v1.DescribeQueueRequest;
import io.millrace.v1.DescribeQueueResponse;
import io.millrace.v1.ExplainQueueRequest;
import io.millrace.v1.QueuePartition;
import io.millrace.v1.QueuePartitionReason;
import io.millrace.v1.QueueServiceGrpc;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;

/**
 * Adds to a queue's description why its partitions wait for the object store. Only their leaders know that, and a leader
 * that does not respond does not fail the description. Thread safe; blocks.
 */
record StoreWaits(QueueCore queues, RemotePartitions remote, Deadlines deadlines) {
    private static final Duration LEADER_TIMEOUT = Duration.ofSeconds(2);

    /** Covers the partitions of which this broker has a replica. */
    void addTo(DescribeQueueResponse.Builder response, Named queue, DescribeQueueRequest request) {
        Map<Integer, Map<Integer, String>> byLeader = new HashMap<>();
        for (QueuePartition.Builder partition : response.getPartitionsBuilderList()) {
            int number = partition.getPartition();
            if (!partition.hasError() && hasOffloaded(queue, number)) {
                partition.setWaitReason(byLeader.computeIfAbsent(
                                remote.leader(queue.topic(), number), leader -> reasons(leader, queue, request))
                        .getOrDefault(number, ""));
            }
        }
    }

    private boolean hasOffloaded(Named queue, int number) {
        try {
            Shard shard = remote.partitions().replica(Partitions.shardOf(queue.topic(), number));
            if (shard == null) {
                return false;
            }
            var partition = shard.table().get(Partitions.idOf(queue.topic(), number));
            return partition != null && shard.blockIndex().offloadedBytes(partition.handle()) > 0;
        } catch (FaultException e) {
            return false; // The replica has just been closed.
        }
    }

    private Map<Integer, String> reasons(int leader, Named queue, DescribeQueueRequest request) {
        long deadlineNanos = deadlines.ofCallAtMost(LEADER_TIMEOUT);
        try {
            return leader == Forwarding.HERE ? here(queue, request, deadlineNanos) : at(leader, request, deadlineNanos);
        } catch (FaultException e) {
            return Map.of();
        }
    }

    private Map<Integer, String> here(Named queue, DescribeQueueRequest request, long deadlineNanos) {
        Numbers wanted = Numbers.of(request.getFromPartition(), request.getMaxPartitions());
        var found = queues.dispatch().explain(Callers.current(), request.getQueue(), wanted);
        return Waiting.await(found, queue.queue().resource(), deadlineNanos, deadlines.nanos()).stream()
                .filter(one -> one.reason() == QueueReason.STORE_UNREADABLE)
                .collect(Collectors.toMap(QueueReason.Standing::partition, QueueReason.Standing::message));
    }

    private Map<Integer, String> at(int leader, DescribeQueueRequest request, long deadlineNanos) {
        ExplainQueueRequest explain = ExplainQueueRequest.newBuilder()
                .setQueue(request.getQueue())
                .setFromPartition(request.getFromPartition())
                .setMaxPartitions(request.getMaxPartitions())
                .build();
        return Objects.requireNonNull(remote.forwarding())
                .callBroker(leader, QueueServiceGrpc.getExplainQueueMethod(), explain, deadlineNanos)
                .getPartitionsList()
                .stream()
                .filter(one -> one.getReason() == io.millrace.v1.QueueReason.STORE_UNREADABLE)
                .collect(Collectors.toMap(QueuePartitionReason::getPartition, QueuePartitionReason::getMessage));
    }
}
