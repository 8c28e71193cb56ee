package io.millrace.broker.rpc.queue;

import io.millrace.broker.forward.queue.QueueRouter;
import io.millrace.broker.leader.CallScope;
import io.millrace.broker.metadata.image.QueueEntry;
import io.millrace.broker.metadata.routing.Destination;
import io.millrace.broker.metadata.routing.ItemResult;
import io.millrace.broker.metadata.routing.Numbers;
import io.millrace.broker.metadata.routing.Partitions;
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
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/**
 * Adds to a queue's description why its partitions wait for the object store. Only their leaders know that, and a leader
 * that does not respond does not fail the description. Thread safe; blocks.
 */
record StoreWaits(QueueCore queues, QueueRouter router, Deadlines deadlines) {
    private static final Duration LEADER_TIMEOUT = Duration.ofSeconds(2);

    /** Covers the partitions of which this broker has a replica. */
    void addTo(DescribeQueueResponse.Builder response, Named queue, DescribeQueueRequest request) {
        List<Integer> offloaded = response.getPartitionsList().stream()
                .filter(partition -> !partition.hasError() && hasOffloaded(queue, partition.getPartition()))
                .map(QueuePartition::getPartition)
                .toList();
        Map<Integer, String> reasons = ItemResult.succeeded(router.byBroker(
                offloaded,
                number -> router.leader(queue.topic(), number),
                deadlines.ofPartialResultAtMost(LEADER_TIMEOUT),
                (leader, some) -> leader.isLocal() ? here(leader.scope(), request) : at(leader, request)));
        response.getPartitionsBuilderList()
                .forEach(partition -> partition.setWaitReason(reasons.getOrDefault(partition.getPartition(), "")));
    }

    private boolean hasOffloaded(Named queue, int number) {
        try {
            Shard shard = router.partitions().replica(Partitions.shardOf(queue.topic(), number));
            if (shard == null) {
                return false;
            }
            var partition = shard.table().get(Partitions.idOf(queue.topic(), number));
            return partition != null && shard.blockIndex().offloadedBytes(partition.handle()) > 0;
        } catch (FaultException e) {
            return false; // The replica has just been closed.
        }
    }

    private CompletableFuture<Map<Integer, ItemResult<String>>> here(CallScope scope, DescribeQueueRequest request) {
        Numbers wanted = Numbers.of(request.getFromPartition(), request.getMaxPartitions());
        var found = queues.dispatch().explain(Callers.current(), request.getQueue(), wanted);
        return scope.resumeByDeadline(found, QueueEntry.resource(request.getQueue()))
                .thenApply(all -> all.stream()
                        .filter(one -> one.reason() == QueueReason.STORE_UNREADABLE)
                        .collect(Collectors.toMap(
                                QueueReason.Standing::partition, one -> ItemResult.of(one.message()))));
    }

    private CompletableFuture<Map<Integer, ItemResult<String>>> at(Destination leader, DescribeQueueRequest request) {
        ExplainQueueRequest explain = ExplainQueueRequest.newBuilder()
                .setQueue(request.getQueue())
                .setFromPartition(request.getFromPartition())
                .setMaxPartitions(request.getMaxPartitions())
                .build();
        return router.query(leader, QueueServiceGrpc.getExplainQueueMethod(), explain)
                .thenApply(all -> all.getPartitionsList().stream()
                        .filter(one -> one.getReason() == io.millrace.v1.QueueReason.STORE_UNREADABLE)
                        .collect(Collectors.toMap(
                                QueuePartitionReason::getPartition, one -> ItemResult.of(one.getMessage()))));
    }
}
