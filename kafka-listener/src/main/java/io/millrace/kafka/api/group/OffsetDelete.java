package io.millrace.kafka.api.group;

import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.error.FaultException;
import io.millrace.kafka.api.Api;
import io.millrace.kafka.api.KafkaCore;
import io.millrace.kafka.api.call.Call;
import io.millrace.kafka.fault.KafkaError;
import io.millrace.kafka.group.Coordinator;
import io.millrace.replication.state.PartitionId;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.OffsetDeleteRequestData;
import org.apache.kafka.common.message.OffsetDeleteResponseData;
import org.apache.kafka.common.message.OffsetDeleteResponseData.OffsetDeleteResponsePartition;
import org.apache.kafka.common.message.OffsetDeleteResponseData.OffsetDeleteResponseTopic;
import org.jspecify.annotations.Nullable;

/** Deletes positions of a group on topics that its members do not read. */
record OffsetDelete(KafkaCore core, Coordinator groups) implements Api.Handler<OffsetDeleteRequestData> {
    @Override
    public CompletableFuture<OffsetDeleteResponseData> answer(OffsetDeleteRequestData request, Call call) {
        if (!call.caller().may(Operation.DELETE, Resource.group(request.groupId()))) {
            return CompletableFuture.completedFuture(
                    new OffsetDeleteResponseData().setErrorCode(KafkaError.GROUP_AUTHORIZATION_FAILED));
        }
        return groups.view(call.caller(), request.groupId())
                .thenCompose(view -> KafkaCore.run(core.calls(), () -> delete(request, call, view)))
                .exceptionally(failure -> new OffsetDeleteResponseData().setErrorCode(GroupFaults.code(failure)));
    }

    private OffsetDeleteResponseData delete(
            OffsetDeleteRequestData request, Call call, Coordinator.@Nullable View view) {
        if (view == null) {
            return new OffsetDeleteResponseData().setErrorCode(KafkaError.GROUP_ID_NOT_FOUND);
        }
        Set<String> read = ConsumerProtocol.topics(view.snapshot());
        if (read == null) {
            return new OffsetDeleteResponseData().setErrorCode(KafkaError.NON_EMPTY_GROUP);
        }
        List<PartitionId> dropped = new ArrayList<>();
        List<OffsetDeleteResponsePartition> accepted = new ArrayList<>();
        OffsetDeleteResponseData response = new OffsetDeleteResponseData();
        request.topics().forEach(wanted -> {
            Topic topic = core.topic(call, wanted.name());
            OffsetDeleteResponseTopic answer = new OffsetDeleteResponseTopic().setName(wanted.name());
            wanted.partitions().forEach(one -> {
                OffsetDeleteResponsePartition result =
                        new OffsetDeleteResponsePartition().setPartitionIndex(one.partitionIndex());
                answer.partitions().add(result);
                if (!call.caller().may(Operation.READ, Resource.topic(wanted.name()))) {
                    result.setErrorCode(KafkaError.TOPIC_AUTHORIZATION_FAILED);
                } else if (topic == null
                        || one.partitionIndex() < 0
                        || one.partitionIndex() >= topic.partitions().size()) {
                    result.setErrorCode(KafkaError.UNKNOWN_TOPIC_OR_PARTITION);
                } else if (read.contains(wanted.name())) {
                    result.setErrorCode(KafkaError.GROUP_SUBSCRIBED_TO_TOPIC);
                } else {
                    accepted.add(result);
                    dropped.add(new PartitionId(topic.id(), one.partitionIndex()));
                }
            });
            response.topics().add(answer);
        });
        try {
            core.core().groups().classic().drop(view.group(), dropped, core.deadline(0));
        } catch (FaultException e) {
            accepted.forEach(one -> one.setErrorCode(GroupFaults.ofCommit(e)));
        }
        return response;
    }
}
