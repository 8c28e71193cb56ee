package io.millrace.kafka.api.group;

import io.millrace.error.ErrorCode;
import io.millrace.kafka.api.Api;
import io.millrace.kafka.api.KafkaCore;
import io.millrace.kafka.api.call.Call;
import io.millrace.kafka.fault.KafkaError;
import io.millrace.kafka.fault.TransactionErrors;
import io.millrace.kafka.group.KafkaGroupCoordinator;
import io.millrace.kafka.group.TransactionalCommit;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.ShardCommand.StoredPosition;
import io.millrace.replication.state.transaction.ProducerEpoch;
import io.millrace.replication.state.transaction.TransactionCommand.AddParticipants.Mode;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitResponseData;
import org.apache.kafka.common.message.TxnOffsetCommitResponseData.TxnOffsetCommitResponsePartition;
import org.apache.kafka.common.message.TxnOffsetCommitResponseData.TxnOffsetCommitResponseTopic;

/** Stores offsets of a group that take effect if a transaction commits. They are checked as in {@link OffsetCommit}. */
record TxnOffsetCommit(KafkaCore core, KafkaGroupCoordinator groups)
        implements Api.Handler<TxnOffsetCommitRequestData> {
    private static final int FIRST_WITH_ABORTABLE = 4;

    /** From this version on, no AddOffsetsToTxn precedes the request. */
    private static final int FIRST_IMPLICIT = 5;

    @Override
    public CompletableFuture<TxnOffsetCommitResponseData> answer(TxnOffsetCommitRequestData request, Call call) {
        return new OffsetCommit(core, groups)
                .answer(plain(request), call, byShard -> commit(request, call, byShard))
                .thenApply(TxnOffsetCommit::response);
    }

    private CompletableFuture<Short> commit(
            TxnOffsetCommitRequestData request, Call call, Map<Integer, List<StoredPosition>> byShard) {
        ProducerEpoch producer = new ProducerEpoch(request.producerId(), request.producerEpoch());
        List<PartitionId> partitions = byShard.values().stream()
                .flatMap(List::stream)
                .map(StoredPosition::partition)
                .distinct()
                .toList();
        return core.core()
                .transactions()
                .add(
                        call.caller(),
                        request.transactionalId(),
                        producer,
                        call.version() >= FIRST_IMPLICIT ? Mode.BEGIN : Mode.ADD,
                        partitions)
                .thenCompose(tag -> groups.commit(
                                call.caller(),
                                request.groupId(),
                                new TransactionalCommit(
                                        tag,
                                        producer,
                                        request.memberId(),
                                        GroupFaults.orEmpty(request.groupInstanceId()),
                                        request.generationIdOrMemberEpoch(),
                                        byShard))
                        .exceptionally(failure -> GroupFaults.code(failure, "") == ErrorCode.GROUP_HAS_MEMBERS
                                ? KafkaError.UNKNOWN_MEMBER_ID
                                : GroupFaults.code(failure)))
                .exceptionally(failure -> TransactionErrors.ofWrite(
                        failure, KafkaError.COORDINATOR_LOAD_IN_PROGRESS, call.version() >= FIRST_WITH_ABORTABLE));
    }

    private static OffsetCommitRequestData plain(TxnOffsetCommitRequestData request) {
        OffsetCommitRequestData plain = new OffsetCommitRequestData().setGroupId(request.groupId());
        for (var topic : request.topics()) {
            var partitions = topic.partitions().stream()
                    .map(one -> new OffsetCommitRequestPartition()
                            .setPartitionIndex(one.partitionIndex())
                            .setCommittedOffset(one.committedOffset())
                            .setCommittedLeaderEpoch(one.committedLeaderEpoch())
                            .setCommittedMetadata(one.committedMetadata()))
                    .toList();
            plain.topics()
                    .add(new OffsetCommitRequestTopic().setName(topic.name()).setPartitions(partitions));
        }
        return plain;
    }

    private static TxnOffsetCommitResponseData response(OffsetCommitResponseData plain) {
        TxnOffsetCommitResponseData response = new TxnOffsetCommitResponseData();
        for (var topic : plain.topics()) {
            var partitions = topic.partitions().stream()
                    .map(one -> new TxnOffsetCommitResponsePartition()
                            .setPartitionIndex(one.partitionIndex())
                            .setErrorCode(one.errorCode()))
                    .toList();
            response.topics()
                    .add(new TxnOffsetCommitResponseTopic()
                            .setName(topic.name())
                            .setPartitions(partitions));
        }
        return response;
    }
}
