package io.millrace.kafka.api.group;

import com.google.common.collect.Lists;
import io.millrace.broker.access.Audit;
import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.broker.group.OffsetDeletion;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.name.GroupName;
import io.millrace.broker.name.QualifiedName;
import io.millrace.error.ErrorCode;
import io.millrace.error.FaultException;
import io.millrace.kafka.api.Api;
import io.millrace.kafka.api.KafkaCore;
import io.millrace.kafka.api.call.Call;
import io.millrace.kafka.api.message.ResponseItems;
import io.millrace.kafka.fault.KafkaError;
import io.millrace.kafka.group.KafkaGroupCoordinator;
import io.millrace.protocol.Faults;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.OffsetDeleteRequestData;
import org.apache.kafka.common.message.OffsetDeleteResponseData;
import org.apache.kafka.common.message.OffsetDeleteResponseData.OffsetDeleteResponsePartition;
import org.apache.kafka.common.message.OffsetDeleteResponseData.OffsetDeleteResponseTopic;
import org.jspecify.annotations.Nullable;

/** Deletes positions of a group on topics that its members do not read. */
record OffsetDelete(KafkaCore core, KafkaGroupCoordinator groups) implements Api.Handler<OffsetDeleteRequestData> {
    @Override
    public CompletableFuture<OffsetDeleteResponseData> answer(OffsetDeleteRequestData request, Call call) {
        return KafkaCore.run(
                        core.calls(), () -> call.caller().change(Operation.DELETE, Resource.group(request.groupId())))
                .thenCompose(change -> change.with("delete offsets")
                        .startItems(
                                () -> groups.view(call.caller(), request.groupId())
                                        .thenCompose(
                                                view -> KafkaCore.run(core.calls(), () -> delete(request, call, view))),
                                OffsetDelete::audited))
                .exceptionally(failure -> new OffsetDeleteResponseData().setErrorCode(GroupFaults.code(failure)));
    }

    private OffsetDeleteResponseData delete(
            OffsetDeleteRequestData request, Call call, KafkaGroupCoordinator.@Nullable View view) {
        String resource = GroupName.resource(request.groupId());
        if (request.groupId().isEmpty()) {
            throw GroupName.invalid(call.caller().qualify("")).asException();
        }
        OffsetDeletion deletion = core.core().groups().offsetDeletion();
        QualifiedName group = call.caller().qualify(request.groupId());
        if (view == null ? !deletion.isNative(group) : view.snapshot().isShare()) {
            throw Faults.failed(ErrorCode.UNKNOWN_GROUP, resource, "There is no such consumer group.");
        }
        Map<String, Set<Integer>> wanted = new LinkedHashMap<>();
        request.topics().forEach(topic -> {
            Set<Integer> numbers = wanted.computeIfAbsent(topic.name(), name -> new LinkedHashSet<>());
            topic.partitions().forEach(one -> numbers.add(one.partitionIndex()));
        });
        Set<String> subscribed = view == null ? Set.of() : view.snapshot().subscribed(wanted.keySet());
        if (subscribed == null) {
            throw Faults.failed(
                    ErrorCode.GROUP_HAS_MEMBERS,
                    resource,
                    "The group has members that do not use the consumer protocol.");
        }
        long deadline = core.deadline(0);
        OffsetDeleteResponseData response = new OffsetDeleteResponseData();
        wanted.forEach((name, numbers) -> {
            boolean mayRead = call.caller().mayOrReport(Operation.READ, Resource.topic(name));
            Topic topic = core.topic(call, name);
            OffsetDeleteResponseTopic answer =
                    ResponseItems.deletedOffsetsTopic().setName(name);
            List<OffsetDeleteResponsePartition> accepted = new ArrayList<>();
            for (int number : numbers) {
                OffsetDeleteResponsePartition result =
                        ResponseItems.deletedOffsetsPartition().setPartitionIndex(number);
                answer.partitions().add(result);
                if (!mayRead) {
                    result.setErrorCode(KafkaError.TOPIC_AUTHORIZATION_FAILED);
                } else if (topic == null
                        || number < 0
                        || number >= topic.partitions().size()) {
                    result.setErrorCode(KafkaError.UNKNOWN_TOPIC_OR_PARTITION);
                } else if (subscribed.contains(name)) {
                    result.setErrorCode(KafkaError.GROUP_SUBSCRIBED_TO_TOPIC);
                } else {
                    accepted.add(result);
                }
            }
            try {
                if (topic != null && !accepted.isEmpty()) {
                    deletion.delete(
                            group,
                            topic,
                            Lists.transform(accepted, OffsetDeleteResponsePartition::partitionIndex),
                            deadline);
                }
            } catch (FaultException e) {
                if (e.fault().code() != ErrorCode.GROUP_HAS_MEMBERS) {
                    throw e;
                }
                accepted.forEach(one -> one.setErrorCode(KafkaError.GROUP_SUBSCRIBED_TO_TOPIC));
            }
            response.topics().add(answer);
        });

        return response;
    }

    private static List<Audit.Result> audited(OffsetDeleteResponseData response) {
        return Audit.Result.joined(response.topics().stream()
                .flatMap(topic -> topic.partitions().stream().map(one -> {
                    String partition = topic.name() + "/" + one.partitionIndex();
                    return one.errorCode() == KafkaError.NONE
                            ? Audit.Result.allowed(partition)
                            : Audit.Result.failed(partition);
                })));
    }
}
