package io.millrace.broker.transaction;

import io.millrace.broker.access.Caller;
import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.broker.metadata.image.QueueEntry;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.routing.Groups;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.produce.JointRequest;
import io.millrace.broker.produce.PlainRecords;
import io.millrace.broker.queue.QueueDispatch;
import io.millrace.error.ErrorCode;
import io.millrace.protocol.Faults;
import io.millrace.replication.state.CommandResult;
import io.millrace.replication.state.NewBatch;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.PositionMove;
import io.millrace.replication.state.command.PositionCommands;
import io.millrace.replication.state.queue.PendingAcks;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.random.RandomGenerator;

/** Checks the rights and names of a {@link TransactionWrite}, and finds its partitions. Thread safe; may block. */
public record WriteResolver(Partitions partitions, PlainRecords records, Groups groups, RandomGenerator random) {
    record QueuePartition(PartitionId partition, UUID queue) {}

    /**
     * The content of a write, by partition.
     *
     * @param routedAmong see {@link NewBatch#routedAmong()}
     */
    record Resolved(
            Map<PartitionId, List<ByteBuffer>> batches,
            Map<PartitionId, Integer> routedAmong,
            List<PositionMove> moves,
            Map<QueuePartition, List<PendingAcks.Ack>> acks) {
        List<PartitionId> participants() {
            Set<PartitionId> all = new HashSet<>(batches.keySet());
            moves.forEach(move -> all.add(move.partition()));
            acks.keySet().forEach(key -> all.add(key.partition()));
            return List.copyOf(all);
        }
    }

    Resolved resolve(Caller caller, TransactionWrite write, long deadlineNanos) {
        Map<PartitionId, List<ByteBuffer>> batches = new HashMap<>();
        Map<PartitionId, Integer> routedAmong = new HashMap<>();
        write.records().forEach((topic, own) -> {
            PlainRecords.Encoded encoded = records.encode(caller, topic, own, random.nextInt(), deadlineNanos);
            batches.putAll(encoded.batches());
            encoded.batches().keySet().forEach(id -> routedAmong.put(id, encoded.routedAmong()));
        });
        Map<PartitionId, PositionMove> moves = new HashMap<>();
        for (JointRequest.Commit commit : write.positions()) {
            PositionMove move = move(caller, write.group(), commit, deadlineNanos);
            if (moves.put(move.partition(), move) != null) {
                throw Faults.invalid(
                        Topic.resource(commit.topic(), commit.partition()),
                        "The request has several offsets for this partition.");
            }
        }
        Map<QueuePartition, List<PendingAcks.Ack>> acks = new HashMap<>();
        for (TransactionWrite.Ack ack : write.acks()) {
            acks.computeIfAbsent(find(caller, ack), any -> new ArrayList<>())
                    .add(new PendingAcks.Ack(ack.offset(), ack.attempt()));
        }
        return new Resolved(batches, routedAmong, List.copyOf(moves.values()), acks);
    }

    private PositionMove move(Caller caller, String group, JointRequest.Commit commit, long deadlineNanos) {
        caller.require(Operation.READ, Resource.group(group));
        caller.requireTopic(Operation.READ, commit.topic());
        CommandResult.Refused tooLarge = PositionCommands.tooLarge(commit.metadata());
        if (tooLarge != null) {
            throw tooLarge.fault(Topic.resource(commit.topic(), commit.partition()))
                    .asException();
        }
        return new PositionMove(
                Partitions.idOf(partitions.topic(caller, commit.topic()), commit.partition()),
                groups.id(caller.qualify(group), deadlineNanos),
                commit.ownerEpoch(),
                commit.from(),
                commit.position(),
                commit.leaderEpoch(),
                commit.metadata());
    }

    private QueuePartition find(Caller caller, TransactionWrite.Ack ack) {
        caller.require(Operation.READ, Resource.queue(ack.queue()));
        Topic topic = QueueDispatch.topic(partitions, caller.qualify(ack.queue()));
        QueueEntry queue = topic.queues().get(ack.queue());
        if (queue == null || !queue.id().equals(ack.queueId())) {
            throw Faults.failed(
                    ErrorCode.UNKNOWN_QUEUE,
                    QueueEntry.resource(ack.queue()),
                    "The queue that delivered the message was deleted. Start a new worker for the new queue.");
        }
        return new QueuePartition(Partitions.idOf(topic, ack.partition()), queue.id());
    }
}
