package io.millrace.kafka.api.transaction;

import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.kafka.api.KafkaCore;
import io.millrace.kafka.api.call.Call;
import io.millrace.kafka.fault.KafkaError;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.transaction.ProducerEpoch;
import io.millrace.replication.state.transaction.TransactionCommand.AddParticipants;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.AddOffsetsToTxnRequestData;
import org.apache.kafka.common.message.AddOffsetsToTxnResponseData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData.AddPartitionsToTxnTopic;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData.AddPartitionsToTxnPartitionResult;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData.AddPartitionsToTxnTopicResult;

/** Serves AddPartitionsToTxn and AddOffsetsToTxn. Both begin a transaction if none is open. */
record AddToTransaction(KafkaCore core) {
    CompletableFuture<AddPartitionsToTxnResponseData> partitions(AddPartitionsToTxnRequestData request, Call call) {
        String id = request.v3AndBelowTransactionalId();
        boolean mayWrite = call.caller().mayOrReport(Operation.WRITE, Resource.transaction(id));
        AddPartitionsToTxnResponseData response = new AddPartitionsToTxnResponseData();
        List<AddPartitionsToTxnPartitionResult> accepted = new ArrayList<>();
        Set<PartitionId> added = new LinkedHashSet<>();
        boolean isRefused = false;
        for (AddPartitionsToTxnTopic wanted : request.v3AndBelowTopics()) {
            AddPartitionsToTxnTopicResult results = new AddPartitionsToTxnTopicResult().setName(wanted.name());
            response.resultsByTopicV3AndBelow().add(results);
            short refusal =
                    mayWrite ? authorize(call, wanted.name()) : KafkaError.TRANSACTIONAL_ID_AUTHORIZATION_FAILED;
            Topic topic = refusal == KafkaError.NONE ? core.topic(call, wanted.name()) : null;
            for (int number : new LinkedHashSet<>(wanted.partitions())) {
                var result = new AddPartitionsToTxnPartitionResult().setPartitionIndex(number);
                results.resultsByPartition().add(result);
                if (topic != null
                        && topic.state() == Topic.State.LIVE
                        && number >= 0
                        && number < topic.partitions().size()) {
                    accepted.add(result);
                    added.add(new PartitionId(topic.id(), number));
                } else {
                    isRefused = true;
                    result.setPartitionErrorCode(
                            refusal == KafkaError.NONE ? KafkaError.UNKNOWN_TOPIC_OR_PARTITION : refusal);
                }
            }
        }
        CompletableFuture<Short> outcome = isRefused || added.isEmpty()
                ? CompletableFuture.completedFuture(KafkaError.OPERATION_NOT_ATTEMPTED)
                : begin(
                        call,
                        id,
                        new ProducerEpoch(request.v3AndBelowProducerId(), request.v3AndBelowProducerEpoch()),
                        List.copyOf(added));
        return outcome.thenApply(error -> {
            accepted.forEach(one -> one.setPartitionErrorCode(error));
            return response;
        });
    }

    private static short authorize(Call call, String topic) {
        return call.caller().mayOrReport(Operation.WRITE, Resource.topic(topic))
                ? KafkaError.NONE
                : KafkaError.TOPIC_AUTHORIZATION_FAILED;
    }

    /** Adds no participant: offsets are stored with their partitions, which TxnOffsetCommit names. */
    CompletableFuture<AddOffsetsToTxnResponseData> offsets(AddOffsetsToTxnRequestData request, Call call) {
        // As in Kafka, a missing right to the transactional ID takes precedence.
        boolean isDenied = call.caller().may(Operation.WRITE, Resource.transaction(request.transactionalId()))
                && !call.caller().mayOrReport(Operation.READ, Resource.group(request.groupId()));
        CompletableFuture<Short> outcome = isDenied
                ? CompletableFuture.completedFuture(KafkaError.GROUP_AUTHORIZATION_FAILED)
                : begin(
                        call,
                        request.transactionalId(),
                        new ProducerEpoch(request.producerId(), request.producerEpoch()),
                        List.of());
        return outcome.thenApply(new AddOffsetsToTxnResponseData()::setErrorCode);
    }

    private CompletableFuture<Short> begin(Call call, String id, ProducerEpoch producer, List<PartitionId> added) {
        return core.core()
                .transactions()
                .add(call.caller(), id, producer, AddParticipants.Mode.BEGIN, added)
                .handle((tag, failure) -> {
                    if (failure != null) {
                        return TransactionApis.code(failure, call);
                    }
                    call.transaction().set(producer, tag.number());
                    return KafkaError.NONE;
                });
    }
}
