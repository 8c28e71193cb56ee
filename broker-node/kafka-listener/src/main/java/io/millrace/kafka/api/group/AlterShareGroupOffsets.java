package io.millrace.kafka.api.group;

import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.kafka.api.Api;
import io.millrace.kafka.api.KafkaCore;
import io.millrace.kafka.api.call.Call;
import io.millrace.kafka.api.message.ResponseItems;
import io.millrace.kafka.fault.KafkaError;
import io.millrace.kafka.group.KafkaGroupCoordinator;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData.AlterShareGroupOffsetsRequestPartition;
import org.apache.kafka.common.message.AlterShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.AlterShareGroupOffsetsResponseData.AlterShareGroupOffsetsResponsePartition;
import org.jspecify.annotations.Nullable;

/** Sets the start offsets of a share group without members. Creates the group if it does not exist. */
record AlterShareGroupOffsets(KafkaCore core, KafkaGroupCoordinator groups)
        implements Api.Handler<AlterShareGroupOffsetsRequestData> {

    @Override
    public CompletableFuture<AlterShareGroupOffsetsResponseData> answer(
            AlterShareGroupOffsetsRequestData request, Call call) {
        return groups.openShare(call.caller(), request.groupId())
                .thenCompose(opened -> KafkaCore.run(core.calls(), () -> alter(request, call)))
                .exceptionally(failure -> new AlterShareGroupOffsetsResponseData()
                        .setErrorCode(GroupFaults.code(failure))
                        .setErrorMessage(GroupFaults.message(failure)));
    }

    private AlterShareGroupOffsetsResponseData alter(AlterShareGroupOffsetsRequestData request, Call call) {
        var response = new AlterShareGroupOffsetsResponseData();
        Map<String, Map<Integer, Long>> offsets = new TreeMap<>();
        for (var wanted : request.topics()) {
            boolean mayRead = call.caller().mayOrReport(Operation.READ, Resource.topic(wanted.topicName()));
            Topic topic = core.topic(call, wanted.topicName());
            var answer = ResponseItems.resetTopic().setTopicName(wanted.topicName());
            if (mayRead && topic != null) {
                answer.setTopicId(KafkaCore.id(topic.id()));
            }
            for (var one : wanted.partitions()) {
                short error = mayRead ? error(topic, one) : KafkaError.TOPIC_AUTHORIZATION_FAILED;
                answer.partitions()
                        .add(new AlterShareGroupOffsetsResponsePartition()
                                .setPartitionIndex(one.partitionIndex())
                                .setErrorCode(error));
                if (error == KafkaError.NONE) {
                    offsets.computeIfAbsent(wanted.topicName(), any -> new TreeMap<>())
                            .put(one.partitionIndex(), one.startOffset());
                }
            }
            response.responses().add(answer);
        }
        core.core().groups().shares().reset(call.caller(), request.groupId(), offsets, core.deadline(0));
        return response;
    }

    private static short error(@Nullable Topic topic, AlterShareGroupOffsetsRequestPartition wanted) {
        if (topic == null
                || wanted.partitionIndex() < 0
                || wanted.partitionIndex() >= topic.partitions().size()) {
            return KafkaError.UNKNOWN_TOPIC_OR_PARTITION;
        }
        return wanted.startOffset() < 0 ? KafkaError.INVALID_REQUEST : KafkaError.NONE;
    }
}
