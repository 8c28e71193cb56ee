package io.millrace.broker.transaction;

import com.google.common.collect.Lists;
import com.google.common.collect.Maps;
import com.google.protobuf.UnsafeByteOperations;
import io.millrace.broker.leader.CallScope;
import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.routing.CallPolicy;
import io.millrace.broker.metadata.routing.CallTarget;
import io.millrace.broker.metadata.routing.Destination;
import io.millrace.broker.metadata.routing.ItemResult;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.metadata.routing.Steps;
import io.millrace.broker.produce.AppendOrder;
import io.millrace.broker.produce.Appends;
import io.millrace.broker.transaction.WriteResolver.Resolved;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultCodec;
import io.millrace.internal.v1.AppendInTransactionRequest;
import io.millrace.internal.v1.AppendInTransactionResponse;
import io.millrace.internal.v1.PeerServiceGrpc;
import io.millrace.protocol.Faults;
import io.millrace.replication.state.NewBatch;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.ShardCommand;
import io.millrace.replication.state.TransactionTag;
import io.millrace.replication.state.queue.PendingAcks;
import io.millrace.replication.state.transaction.ProducerEpoch;
import io.millrace.replication.state.transaction.TransactionCommand.PutPendingAcks;
import io.millrace.replication.state.transaction.TransactionCommand.PutPendingCommit;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/**
 * Stores the records, offsets and acks of native transactions at the leaders of their partitions. The batches have no
 * sequences, so a batch is repeated only if it was certainly not written. Thread safe; does
 * not block.
 */
public final class ParticipantWrites {
    /** For each partition. One at a time would exceed the deadline in a topic with small batches. */
    private static final int BATCHES_AT_ONCE = 64;

    private final Partitions partitions;
    private final Appends appends;
    private final ShardCalls calls;

    /** Also registers the handler for the batches of other coordinators. */
    public ParticipantWrites(Partitions partitions, Appends appends, ShardCalls calls) {
        this.partitions = partitions;
        this.appends = appends;
        this.calls = calls;
        calls.router().handlers().registerAsync(PeerServiceGrpc.getAppendInTransactionMethod(), this::appendHere);
    }

    /** The partitions must be participants of the transaction. */
    CompletableFuture<Void> write(CallScope scope, Resolved write, TransactionTag tag, ProducerEpoch producer) {
        List<CompletableFuture<?>> parts = new ArrayList<>();
        write.moves()
                .forEach(
                        move -> parts.add(execute(move.partition(), new PutPendingCommit(tag, producer, move), scope)));
        write.acks().forEach((key, all) -> {
            for (List<PendingAcks.Ack> some : Lists.partition(all, PutPendingAcks.ACKS_AT_ONCE)) {
                parts.add(execute(
                        key.partition(), new PutPendingAcks(tag, producer, key.partition(), key.queue(), some), scope));
            }
        });
        AppendInTransactionRequest.Builder header = AppendInTransactionRequest.newBuilder()
                .setId(tag.id())
                .setNumber(tag.number())
                .setProducer(NativeCommits.wire(producer));
        Map<PartitionId, Deque<ByteBuffer>> unsent = new LinkedHashMap<>();
        write.batches().forEach((id, batches) -> unsent.put(id, new ArrayDeque<>(batches)));
        parts.add(append(scope, header.build(), unsent, write.routedAmong()));
        return CompletableFuture.allOf(parts.toArray(CompletableFuture<?>[]::new));
    }

    private CompletableFuture<?> execute(
            PartitionId id, ShardCommand<ShardCommand.PositionsStored> command, CallScope scope) {
        return calls.execute(
                scope, target(id), CallPolicy.QUICK_FAILOVER.alsoRetrying(ParticipantWrites::isRepeated), command);
    }

    /** A refusal by the fence is final, because the transaction has ended. A position may have been deleted. */
    private static boolean isRepeated(Fault fault) {
        return ShardCalls.isRefusedForNow(fault)
                && fault.code() != ErrorCode.TRANSACTION_NOT_READY
                && fault.code() != ErrorCode.POSITION_NOT_READY;
    }

    /** Appends batches and removes them from {@code unsent}. Fails with a repeatable fault only if all faults are. */
    private CompletableFuture<Void> append(
            CallScope scope,
            AppendInTransactionRequest header,
            Map<PartitionId, Deque<ByteBuffer>> unsent,
            Map<PartitionId, Integer> routedAmong) {
        CallPolicy policy = CallPolicy.retrying(ParticipantWrites::isRepeated).withShortAttempts();
        return calls.router()
                .byLeader(
                        scope,
                        unsent.keySet(),
                        ParticipantWrites::target,
                        policy,
                        (leader, ids) -> appendAll(
                                leader,
                                header,
                                Maps.toMap(ids, id -> Objects.requireNonNull(unsent.get(id))),
                                routedAmong))
                .thenAccept(results -> {
                    List<Fault> faults = results.values().stream()
                            .map(ItemResult::fault)
                            .filter(Objects::nonNull)
                            .toList();
                    if (!faults.isEmpty()) {
                        throw worst(faults).asException();
                    }
                });
    }

    private static Fault worst(List<Fault> faults) {
        return Collections.min(faults, Comparator.comparing(ParticipantWrites::isRepeated));
    }

    /**
     * Sends the next batches of each partition in one call, until all are stored or some fail. After a fault, all these
     * partitions fail, so that a retry continues with each of them.
     */
    private static CompletableFuture<Map<PartitionId, ItemResult<Boolean>>> appendAll(
            Destination leader,
            AppendInTransactionRequest header,
            Map<PartitionId, Deque<ByteBuffer>> unsent,
            Map<PartitionId, Integer> routedAmong) {
        AppendInTransactionRequest.Builder request = header.toBuilder();
        unsent.forEach((id, batches) -> batches.stream()
                .limit(BATCHES_AT_ONCE)
                .forEach(batch -> request.addBatchesBuilder()
                        .setBatch(UnsafeByteOperations.unsafeWrap(batch))
                        .setPartitionCount(routedAmong.getOrDefault(id, NewBatch.NOT_ROUTED))
                        .getPartitionBuilder()
                        .setTopicId(IdBytes.of(id.topic()))
                        .setNumber(id.number())));
        if (request.getBatchesCount() == 0) {
            return CompletableFuture.completedFuture(Maps.toMap(unsent.keySet(), id -> ItemResult.of(true)));
        }
        return leader.call(PeerServiceGrpc.getAppendInTransactionMethod(), request.build())
                .thenCompose(response -> {
                    List<Fault> faults = removeStored(List.copyOf(unsent.values()), response);
                    if (!faults.isEmpty()) {
                        throw worst(faults).asException();
                    }
                    return appendAll(leader, header, unsent, routedAmong);
                });
    }

    /** Removes the batches that a call has stored from their partitions' queues, and returns the faults of the others. */
    static List<Fault> removeStored(List<Deque<ByteBuffer>> unsent, AppendInTransactionResponse response) {
        List<Fault> faults = new ArrayList<>();
        int index = 0;
        for (Deque<ByteBuffer> batches : unsent) {
            boolean hasGap = false;
            for (int end = index + Math.min(batches.size(), BATCHES_AT_ONCE); index < end; index++) {
                if (response.containsErrors(index)) {
                    faults.add(FaultCodec.decode(response.getErrorsOrThrow(index)));
                    hasGap = true;
                } else if (hasGap) {
                    faults.add(Fault.unknown(ErrorCode.UNKNOWN_OUTCOME, "", "A batch overtook a refused one."));
                } else {
                    batches.remove();
                }
            }
        }
        return faults;
    }

    private CompletableFuture<AppendInTransactionResponse> appendHere(
            AppendInTransactionRequest request, CallScope scope) {
        TransactionTag tag = new TransactionTag(request.getId(), request.getNumber());
        ProducerEpoch producer = NativeCommits.producer(request.getProducer());
        AppendOrder order = new AppendOrder();
        var sent = Steps.each(
                IntStream.range(0, request.getBatchesCount()).boxed().toList(),
                index -> appends.appendInTransaction(
                        order, received(request.getBatches(index)), tag, producer, scope.deadlineNanos()));
        return scope.resumeByDeadline(sent, "").thenApply(results -> {
            AppendInTransactionResponse.Builder response = AppendInTransactionResponse.newBuilder();
            results.forEach((index, result) -> {
                if (result.fault() != null) {
                    response.putErrors(index, new FaultCodec(calls.router().self()).encode(result.fault()));
                }
            });
            return response.build();
        });
    }

    private Appends.Received received(AppendInTransactionRequest.Batch one) {
        PartitionId id = new PartitionId(
                IdBytes.requested(one.getPartition().getTopicId()),
                one.getPartition().getNumber());
        return new Appends.Received(partitions.place(id), one.getBatch().asReadOnlyByteBuffer(), NewBatch.ANY_END)
                .routedAmong(one.getPartitionCount());
    }

    private static CallTarget target(PartitionId id) {
        return image -> {
            Topic topic = image.topic(id.topic());
            if (topic == null) {
                throw Faults.failed(ErrorCode.UNKNOWN_TOPIC, "", "A topic of the transaction was deleted.");
            }
            return Partitions.shardOf(topic, id.number());
        };
    }
}
