package io.millrace.kafka.api.group;

import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.kafka.api.Api;
import io.millrace.kafka.api.KafkaCore;
import io.millrace.kafka.api.call.Call;
import io.millrace.kafka.fault.KafkaError;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsRequestData.DeleteShareGroupOffsetsRequestTopic;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsResponseData.DeleteShareGroupOffsetsResponseTopic;

/** Deletes the queues of a share group without members on some topics. */
record DeleteShareGroupOffsets(KafkaCore core) implements Api.Handler<DeleteShareGroupOffsetsRequestData> {

    @Override
    public CompletableFuture<DeleteShareGroupOffsetsResponseData> answer(
            DeleteShareGroupOffsetsRequestData request, Call call) {
        return KafkaCore.run(core.calls(), () -> delete(request, call))
                .exceptionally(failure -> new DeleteShareGroupOffsetsResponseData()
                        .setErrorCode(GroupFaults.code(failure))
                        .setErrorMessage(GroupFaults.message(failure)));
    }

    private DeleteShareGroupOffsetsResponseData delete(DeleteShareGroupOffsetsRequestData request, Call call) {
        List<String> names = request.topics().stream()
                .map(DeleteShareGroupOffsetsRequestTopic::topicName)
                .distinct()
                .toList();
        Set<String> allowed = names.stream()
                .filter(name -> call.caller().mayOrReport(Operation.READ, Resource.topic(name)))
                .collect(Collectors.toSet());
        Map<String, UUID> deleted = core.core()
                .groups()
                .shares()
                .deleteOffsets(call.caller(), request.groupId(), allowed, core.deadline(0));
        var response = new DeleteShareGroupOffsetsResponseData();
        for (String name : names) {
            var answer = new DeleteShareGroupOffsetsResponseTopic().setTopicName(name);
            UUID id = deleted.get(name);
            if (id != null) {
                answer.setTopicId(KafkaCore.id(id));
            } else if (allowed.contains(name)) {
                answer.setErrorCode(KafkaError.UNKNOWN_TOPIC_OR_PARTITION)
                        .setErrorMessage("The share group has no offsets for this topic.");
            } else {
                answer.setErrorCode(KafkaError.TOPIC_AUTHORIZATION_FAILED);
            }
            response.responses().add(answer);
        }
        return response;
    }
}
