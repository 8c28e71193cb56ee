package io.millrace.kafka.api.transaction;

import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.error.FaultException;
import io.millrace.kafka.api.Api;
import io.millrace.kafka.api.KafkaCore;
import io.millrace.kafka.api.call.Call;
import io.millrace.kafka.fault.ErrorTable;
import io.millrace.kafka.fault.KafkaError;
import io.millrace.replication.state.transaction.ProducerEpoch;
import java.util.LinkedHashSet;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData.WritableTxnMarker;
import org.apache.kafka.common.message.WriteTxnMarkersResponseData;
import org.apache.kafka.common.message.WriteTxnMarkersResponseData.WritableTxnMarkerPartitionResult;
import org.apache.kafka.common.message.WriteTxnMarkersResponseData.WritableTxnMarkerResult;
import org.apache.kafka.common.message.WriteTxnMarkersResponseData.WritableTxnMarkerTopicResult;

/** Aborts transactions for {@code kafka-transactions.sh abort}. A client can never write a marker itself. */
record WriteTxnMarkers(KafkaCore core) implements Api.Handler<WriteTxnMarkersRequestData> {
    @Override
    public CompletableFuture<WriteTxnMarkersResponseData> answer(WriteTxnMarkersRequestData request, Call call) {
        long deadline = core.deadline(0);
        boolean isAllowed = call.caller().mayOrReport(Operation.ALTER, Resource.CLUSTER);
        return KafkaCore.run(
                core.bulkCalls(),
                () -> new WriteTxnMarkersResponseData()
                        .setMarkers(request.markers().stream()
                                .map(marker -> result(marker, call, isAllowed, deadline))
                                .toList()));
    }

    private WritableTxnMarkerResult result(WritableTxnMarker marker, Call call, boolean isAllowed, long deadline) {
        var result = new WritableTxnMarkerResult().setProducerId(marker.producerId());
        for (var wanted : marker.topics()) {
            var topic = new WritableTxnMarkerTopicResult().setName(wanted.name());
            result.topics().add(topic);
            for (int number : new LinkedHashSet<>(wanted.partitionIndexes())) {
                short error = isAllowed
                        ? abort(marker, call, wanted.name(), number, deadline)
                        : KafkaError.CLUSTER_AUTHORIZATION_FAILED;
                topic.partitions()
                        .add(new WritableTxnMarkerPartitionResult()
                                .setPartitionIndex(number)
                                .setErrorCode(error));
            }
        }
        return result;
    }

    private short abort(WritableTxnMarker marker, Call call, String topic, int number, long deadline) {
        if (marker.transactionResult()) {
            return KafkaError.INVALID_REQUEST;
        }
        try {
            core.core()
                    .transactions()
                    .aborts()
                    .abort(
                            call.caller(),
                            topic,
                            number,
                            new ProducerEpoch(marker.producerId(), marker.producerEpoch()),
                            deadline);
            return KafkaError.NONE;
        } catch (FaultException e) {
            return switch (e.fault().code()) {
                case INVALID_TRANSACTION_STATE, UNKNOWN_TRANSACTION -> KafkaError.INVALID_TXN_STATE;
                default -> ErrorTable.code(e.fault().code(), ErrorTable.Family.READ, false);
            };
        }
    }
}
