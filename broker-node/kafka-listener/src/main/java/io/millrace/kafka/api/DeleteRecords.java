package io.millrace.kafka.api;

import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.broker.metadata.image.CleanupConfig;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.routing.ItemResult;
import io.millrace.broker.metadata.topic.Topics;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import io.millrace.kafka.api.call.Call;
import io.millrace.kafka.api.message.ResponseItems;
import io.millrace.kafka.fault.ErrorTable;
import io.millrace.kafka.fault.KafkaError;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsTopic;
import org.apache.kafka.common.message.DeleteRecordsResponseData;
import org.apache.kafka.common.message.DeleteRecordsResponseData.DeleteRecordsPartitionResult;
import org.apache.kafka.common.message.DeleteRecordsResponseData.DeleteRecordsTopicResult;

/** Raises the log start of partitions. If a request repeats a partition, its last offset counts, as in Kafka. */
record DeleteRecords(KafkaCore core) implements Api.Handler<DeleteRecordsRequestData> {
    @Override
    public CompletableFuture<DeleteRecordsResponseData> answer(DeleteRecordsRequestData request, Call call) {
        return core.call(
                request.topics().stream()
                        .mapToLong(topic -> Math.max(1, topic.partitions().size()))
                        .sum(),
                () -> {
                    DeleteRecordsResponseData response = new DeleteRecordsResponseData();
                    List<Topics.Trim> trims = new ArrayList<>();
                    offsets(request).forEach((name, offsets) -> {
                        try {
                            Topic topic = core.core().partitions().topic(call.caller(), name);
                            if (isOnlyCompacted(topic)) {
                                call.caller().check(Operation.DELETE, Resource.topic(name));
                                response.topics().add(result(name, offsets, number -> compacted(topic, number)));
                            } else {
                                trims.add(new Topics.Trim(topic, offsets));
                            }
                        } catch (FaultException e) {
                            response.topics().add(result(name, offsets, number -> failed(e.fault())));
                        }
                    });
                    var results = core.core()
                            .topics()
                            .trimAll(call.caller(), trims, core.deadline(request.timeoutMs()))
                            .iterator();
                    for (Topics.Trim trim : trims) {
                        Map<Integer, ItemResult<Long>> starts = results.next();
                        response.topics()
                                .add(result(
                                        trim.topic().name(),
                                        trim.starts(),
                                        number -> trimmed(Objects.requireNonNull(starts.get(number)))));
                    }
                    return response;
                });
    }

    /** Returns the requested offsets by topic and partition. */
    private static Map<String, Map<Integer, Long>> offsets(DeleteRecordsRequestData request) {
        Map<String, Map<Integer, Long>> all = new LinkedHashMap<>();
        for (DeleteRecordsTopic topic : request.topics()) {
            Map<Integer, Long> offsets = all.computeIfAbsent(topic.name(), name -> new TreeMap<>());
            topic.partitions().forEach(partition -> offsets.put(partition.partitionIndex(), partition.offset()));
        }
        return all;
    }

    /** The old records of such a topic are the current values of their keys. */
    private boolean isOnlyCompacted(Topic topic) {
        CleanupConfig cleanup = core.core().topics().effectiveConfig(topic).cleanup();
        return cleanup.compacts() && !cleanup.deletes();
    }

    private static DeleteRecordsTopicResult result(
            String name, Map<Integer, Long> offsets, IntFunction<DeleteRecordsPartitionResult> partition) {
        DeleteRecordsTopicResult result = ResponseItems.trimmedTopic().setName(name);
        offsets.keySet()
                .forEach(number ->
                        result.partitions().add(partition.apply(number).setPartitionIndex(number)));
        return result;
    }

    private static DeleteRecordsPartitionResult trimmed(ItemResult<Long> start) {
        Fault fault = start.fault();
        return fault == null ? ResponseItems.trimmedPartition().setLowWatermark(start.get()) : failed(fault);
    }

    private static DeleteRecordsPartitionResult compacted(Topic topic, int number) {
        return failed(
                number < 0 || number >= topic.partitions().size()
                        ? KafkaError.UNKNOWN_TOPIC_OR_PARTITION
                        : KafkaError.POLICY_VIOLATION);
    }

    private static DeleteRecordsPartitionResult failed(Fault fault) {
        return failed(
                switch (fault.code()) {
                    case INVALID_REQUEST -> KafkaError.OFFSET_OUT_OF_RANGE; // a negative offset
                    case READ_ONLY_TOPIC -> KafkaError.POLICY_VIOLATION;
                    case DEADLINE_EXCEEDED -> KafkaError.REQUEST_TIMED_OUT;
                    default -> ErrorTable.code(fault.code(), ErrorTable.Family.READ, false);
                });
    }

    private static DeleteRecordsPartitionResult failed(short error) {
        return ResponseItems.trimmedPartition().setLowWatermark(KafkaCore.NONE).setErrorCode(error);
    }
}
