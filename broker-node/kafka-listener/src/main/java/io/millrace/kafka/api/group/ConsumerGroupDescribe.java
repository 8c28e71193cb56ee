package io.millrace.kafka.api.group;

import com.google.common.base.Strings;
import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.error.FaultException;
import io.millrace.kafka.api.Api;
import io.millrace.kafka.api.KafkaCore;
import io.millrace.kafka.api.call.Call;
import io.millrace.kafka.api.message.AuthorizedOperations;
import io.millrace.kafka.fault.KafkaError;
import io.millrace.kafka.group.KafkaGroupCoordinator;
import io.millrace.kafka.group.state.ConsumerHeartbeat;
import io.millrace.kafka.group.state.ConsumerMember;
import io.millrace.kafka.group.state.ConsumerSnapshot;
import io.millrace.kafka.group.state.NamedPartition;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.kafka.common.message.ConsumerGroupDescribeRequestData;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData.Assignment;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData.DescribedGroup;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData.Member;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData.TopicPartitions;

/** Describes groups of the consumer protocol. For other groups, GROUP_ID_NOT_FOUND makes clients use DescribeGroups. */
record ConsumerGroupDescribe(KafkaCore core, KafkaGroupCoordinator groups)
        implements Api.Handler<ConsumerGroupDescribeRequestData> {
    private static final byte CLASSIC_MEMBER = 0;
    private static final byte CONSUMER_MEMBER = 1;

    @Override
    public CompletableFuture<ConsumerGroupDescribeResponseData> answer(
            ConsumerGroupDescribeRequestData request, Call call) {
        long deadline = core.deadline(0);
        return KafkaCore.run(
                core.calls(),
                () -> new ConsumerGroupDescribeResponseData()
                        .setGroups(request.groupIds().stream()
                                .distinct()
                                .map(name -> describe(call, name, request.includeAuthorizedOperations(), deadline))
                                .toList()));
    }

    private DescribedGroup describe(Call call, String name, boolean withOperations, long deadline) {
        DescribedGroup result = new DescribedGroup().setGroupId(name);
        KafkaGroupCoordinator.View view;
        try {
            view = new DescribeGroups(core, groups).view(call, name, deadline);
        } catch (FaultException e) {
            return result.setErrorCode(GroupFaults.code(e));
        }
        if (view == null || !(view.snapshot() instanceof ConsumerSnapshot group) || group.isShare()) {
            // Clients report this message if DescribeGroups does not find the group either.
            return result.setErrorCode(KafkaError.GROUP_ID_NOT_FOUND)
                    .setErrorMessage("Group " + GroupFaults.printable(name)
                            + (view == null
                                    ? " not found."
                                    : view.snapshot().isShare()
                                            ? " is a share group."
                                            : " uses the classic protocol."));
        }
        if (!mayDescribeTopics(call, group)) {
            return result.setErrorCode(KafkaError.TOPIC_AUTHORIZATION_FAILED)
                    .setErrorMessage("Not authorized to describe all topics that the group reads.");
        }
        if (withOperations) {
            result.setAuthorizedOperations(AuthorizedOperations.ofGroup(call.caller(), name));
        }
        return result.setGroupState(DescribeGroups.state(view.state()))
                .setGroupEpoch(group.groupEpoch())
                .setAssignmentEpoch(group.targetEpoch())
                .setAssignorName(group.assignor().label())
                .setMembers(group.members().stream()
                        .map(one -> member(call, name, one))
                        .toList());
    }

    static boolean mayDescribeTopics(Call call, ConsumerSnapshot group) {
        return group.members().stream()
                .flatMap(one ->
                        Stream.concat(one.holding().assigned().keySet().stream(), one.target().partitions().stream()))
                .map(NamedPartition::topic)
                .distinct()
                .allMatch(topic -> call.caller().mayOrReport(Operation.DESCRIBE, Resource.topic(topic)));
    }

    private static Member member(Call call, String group, ConsumerMember one) {
        return new Member()
                .setMemberId(one.id())
                .setInstanceId(Strings.emptyToNull(one.client().instance()))
                .setRackId(Strings.emptyToNull(one.subscription().rack()))
                .setMemberEpoch(
                        one.isAway()
                                ? ConsumerHeartbeat.LEAVE_TEMPORARILY
                                : one.holding().epoch())
                .setClientId(one.client().clientId())
                .setClientHost(DescribeGroups.host(call, group, one.client().host()))
                .setSubscribedTopicNames(List.copyOf(one.subscription().topics()))
                .setSubscribedTopicRegex(Strings.emptyToNull(one.subscription().pattern()))
                .setAssignment(assignment(one.holding().assigned().keySet()))
                .setTargetAssignment(assignment(one.target().partitions()))
                .setMemberType(one.isClassic() ? CLASSIC_MEMBER : CONSUMER_MEMBER);
    }

    private static Assignment assignment(Set<NamedPartition> partitions) {
        return new Assignment()
                .setTopicPartitions(NamedPartition.byTopic(partitions).stream()
                        .map(topic -> new TopicPartitions()
                                .setTopicId(KafkaCore.id(topic.id()))
                                .setTopicName(topic.name())
                                .setPartitions(topic.numbers()))
                        .toList());
    }
}
