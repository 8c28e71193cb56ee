package io.millrace.broker.transaction;

import com.google.common.collect.Lists;
import com.google.protobuf.UnsafeByteOperations;
import io.millrace.broker.leader.LeaderClient;
import io.millrace.broker.leader.RetryPolicy;
import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.metadata.routing.Waiting;
import io.millrace.broker.produce.Appends;
import io.millrace.broker.transaction.WriteResolver.Resolved;
import io.millrace.common.Faults;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultCodec;
import io.millrace.error.FaultException;
import io.millrace.internal.v1.AppendInTransactionRequest;
import io.millrace.internal.v1.AppendInTransactionResponse;
import io.millrace.internal.v1.PeerServiceGrpc;
import io.millrace.replication.Appended;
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
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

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
    private final LeaderClient leaders;

    /** Also registers the handler for the batches of other coordinators. */
    public ParticipantWrites(Partitions partitions, Appends appends, ShardCalls calls, LeaderClient leaders) {
        this.partitions = partitions;
        this.appends = appends;
        this.calls = calls;
        this.leaders = leaders;
        leaders.handlers().register(PeerServiceGrpc.getAppendInTransactionMethod(), this::appendHere);
    }

    /** The partitions must be participants of the transaction. */
    CompletableFuture<Void> write(Resolved write, TransactionTag tag, ProducerEpoch producer, Retries retries) {
        List<CompletableFuture<?>> parts = new ArrayList<>();
        write.moves()
                .forEach(move ->
                        parts.add(execute(move.partition(), new PutPendingCommit(tag, producer, move), retries)));
        write.acks().forEach((key, all) -> {
            for (List<PendingAcks.Ack> some : Lists.partition(all, PutPendingAcks.ACKS_AT_ONCE)) {
                parts.add(execute(
                        key.partition(),
                        new PutPendingAcks(tag, producer, key.partition(), key.queue(), some),
                        retries));
            }
        });
        AppendInTransactionRequest.Builder header = AppendInTransactionRequest.newBuilder()
                .setId(tag.id())
                .setNumber(tag.number())
                .setProducer(NativeCommits.wire(producer));
        Map<PartitionId, Deque<ByteBuffer>> unsent = new HashMap<>();
        write.batches().forEach((id, batches) -> unsent.put(id, new ArrayDeque<>(batches)));
        parts.add(retries.run(
                ParticipantWrites::isRepeated, () -> append(header.build(), unsent, retries.deadlineNanos())));
        return CompletableFuture.allOf(parts.toArray(CompletableFuture<?>[]::new));
    }

    private CompletableFuture<?> execute(
            PartitionId id, ShardCommand<ShardCommand.PositionsStored> command, Retries retries) {
        return retries.run(ParticipantWrites::isRepeated, () -> calls.execute(() -> shardOf(id), command));
    }

    /** A refusal by the fence is final, because the transaction has ended. A position may have been deleted. */
    private static boolean isRepeated(Fault fault) {
        return Retries.isRefusedForNow(fault)
                && fault.code() != ErrorCode.TRANSACTION_NOT_READY
                && fault.code() != ErrorCode.POSITION_NOT_READY;
    }

    /** Appends batches and removes them from {@code unsent}. Fails with a repeatable fault only if all faults are. */
    private CompletableFuture<Boolean> append(
            AppendInTransactionRequest header, Map<PartitionId, Deque<ByteBuffer>> unsent, long deadlineNanos) {
        unsent.values().removeIf(Deque::isEmpty);
        List<CompletableFuture<List<Fault>>> shards = new ArrayList<>();
        unsent.entrySet().stream()
                .collect(Collectors.groupingBy(one -> shardOf(one.getKey())))
                .forEach((shard, own) ->
                        shards.add(calls.blocking(shard, () -> appendAll(shard, header, own, deadlineNanos))
                                .exceptionally(failure -> List.of(Waiting.faultOf(failure, "")))));
        return CompletableFuture.allOf(shards.toArray(CompletableFuture<?>[]::new))
                .thenApply(done -> {
                    Optional<Fault> worst = shards.stream()
                            .flatMap(one -> one.join().stream())
                            .min(Comparator.comparing(ParticipantWrites::isRepeated));
                    if (worst.isPresent()) {
                        throw worst.get().asException();
                    }
                    return true;
                });
    }

    /** Sends the next batches of each partition in one call, until all are stored or some fail. Blocks. */
    private List<Fault> appendAll(
            int shard,
            AppendInTransactionRequest header,
            List<Map.Entry<PartitionId, Deque<ByteBuffer>>> unsent,
            long deadlineNanos) {
        RetryPolicy once = RetryPolicy.of(fault -> false, deadlineNanos).withShortAttempts();
        List<Fault> faults = new ArrayList<>();
        while (faults.isEmpty() && !unsent.isEmpty()) {
            AppendInTransactionRequest.Builder request = header.toBuilder();
            for (Map.Entry<PartitionId, Deque<ByteBuffer>> one : unsent) {
                one.getValue().stream()
                        .limit(BATCHES_AT_ONCE)
                        .forEach(batch -> request.addBatchesBuilder()
                                .setBatch(UnsafeByteOperations.unsafeWrap(batch))
                                .getPartitionBuilder()
                                .setTopicId(IdBytes.of(one.getKey().topic()))
                                .setNumber(one.getKey().number()));
            }
            AppendInTransactionResponse response =
                    leaders.call(shard, once, PeerServiceGrpc.getAppendInTransactionMethod(), request.build());
            faults.addAll(removeStored(unsent.stream().map(Map.Entry::getValue).toList(), response));
            unsent.removeIf(one -> one.getValue().isEmpty());
        }
        return faults;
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

    private AppendInTransactionResponse appendHere(AppendInTransactionRequest request, long deadlineNanos) {
        TransactionTag tag = new TransactionTag(request.getId(), request.getNumber());
        ProducerEpoch producer = NativeCommits.producer(request.getProducer());
        List<CompletableFuture<Appended>> sent = request.getBatchesList().stream()
                .map(batch -> CompletableFuture.completedFuture(batch)
                        .thenCompose(one -> appends.appendInTransaction(received(one), tag, producer, deadlineNanos)))
                .toList();
        AppendInTransactionResponse.Builder response = AppendInTransactionResponse.newBuilder();
        for (int i = 0; i < sent.size(); i++) {
            try {
                Waiting.await(sent.get(i), "", deadlineNanos, appends.nanos());
            } catch (FaultException e) {
                response.putErrors(i, new FaultCodec(leaders.self()).encode(e.fault()));
            }
        }
        return response.build();
    }

    private Appends.Received received(AppendInTransactionRequest.Batch one) {
        PartitionId id = new PartitionId(
                IdBytes.requested(one.getPartition().getTopicId()),
                one.getPartition().getNumber());
        return new Appends.Received(partitions.place(id), one.getBatch().asReadOnlyByteBuffer(), NewBatch.ANY_END);
    }

    private int shardOf(PartitionId id) {
        Topic topic = partitions.image().topic(id.topic());
        if (topic == null) {
            throw Faults.failed(ErrorCode.UNKNOWN_TOPIC, "", "A topic of the transaction was deleted.");
        }
        return Partitions.shardOf(topic, id.number());
    }
}
