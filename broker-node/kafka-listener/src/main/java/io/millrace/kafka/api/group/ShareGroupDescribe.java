package io.millrace.kafka.api.group;

import com.google.common.base.Strings;
import io.millrace.error.FaultException;
import io.millrace.kafka.api.Api;
import io.millrace.kafka.api.KafkaCore;
import io.millrace.kafka.api.call.Call;
import io.millrace.kafka.api.message.AuthorizedOperations;
import io.millrace.kafka.fault.KafkaError;
import io.millrace.kafka.group.KafkaGroupCoordinator;
import io.millrace.kafka.group.state.ConsumerMember;
import io.millrace.kafka.group.state.ConsumerSnapshot;
import io.millrace.kafka.group.state.NamedPartition;
import io.millrace.kafka.group.state.WholeTopics;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.ShareGroupDescribeRequestData;
import org.apache.kafka.common.message.ShareGroupDescribeResponseData;
import org.apache.kafka.common.message.ShareGroupDescribeResponseData.Assignment;
import org.apache.kafka.common.message.ShareGroupDescribeResponseData.DescribedGroup;
import org.apache.kafka.common.message.ShareGroupDescribeResponseData.Member;
import org.apache.kafka.common.message.ShareGroupDescribeResponseData.TopicPartitions;

/** Describes share groups with their members. */
record ShareGroupDescribe(KafkaCore core, KafkaGroupCoordinator groups)
        implements Api.Handler<ShareGroupDescribeRequestData> {

    private static final int MAX_ASSIGNMENT_BYTES = 16 << 20;

    @Override
    public CompletableFuture<ShareGroupDescribeResponseData> answer(ShareGroupDescribeRequestData request, Call call) {
        long deadline = core.deadline(0);
        return KafkaCore.run(core.calls(), () -> describe(request, call, deadline))
                .thenCompose(described -> LargeResponses.build(
                        core,
                        call,
                        described.stream()
                                .mapToLong(ShareGroupDescribe::assignmentBytes)
                                .sum(),
                        () -> new ShareGroupDescribeResponseData().setGroups(described)));
    }

    /** A response lists each partition of each member, so it can be much larger than its groups. */
    private List<DescribedGroup> describe(ShareGroupDescribeRequestData request, Call call, long deadline) {
        List<DescribedGroup> described = new ArrayList<>();
        long leftBytes = MAX_ASSIGNMENT_BYTES;
        for (String name : new LinkedHashSet<>(request.groupIds())) {
            DescribedGroup group = describe(call, name, request.includeAuthorizedOperations(), deadline);
            if (assignmentBytes(group) > leftBytes) {
                group.setMembers(List.of())
                        .setErrorCode(KafkaError.INVALID_REQUEST)
                        .setErrorMessage("The assignments exceed " + MAX_ASSIGNMENT_BYTES
                                + " bytes. Describe fewer groups at once, or use: millrace group describe");
            }
            leftBytes -= assignmentBytes(group);
            described.add(group);
        }
        return described;
    }

    private static long assignmentBytes(DescribedGroup group) {
        return group.members().stream()
                .flatMap(member -> member.assignment().topicPartitions().stream())
                .mapToLong(topic -> (long) Integer.BYTES * topic.partitions().size())
                .sum();
    }

    private DescribedGroup describe(Call call, String name, boolean withOperations, long deadline) {
        DescribedGroup result = new DescribedGroup().setGroupId(name);
        KafkaGroupCoordinator.View view;
        try {
            view = new DescribeGroups(core, groups).view(call, name, deadline);
        } catch (FaultException e) {
            return result.setErrorCode(GroupFaults.code(e));
        }
        if (view == null || !(view.snapshot() instanceof ConsumerSnapshot group) || !group.isShare()) {
            return result.setErrorCode(KafkaError.GROUP_ID_NOT_FOUND)
                    .setErrorMessage("Group " + GroupFaults.printable(name)
                            + (view == null ? " not found." : " is not a share group."));
        }
        if (!ConsumerGroupDescribe.mayDescribeTopics(call, group)) {
            return result.setErrorCode(KafkaError.TOPIC_AUTHORIZATION_FAILED)
                    .setErrorMessage("Not authorized to describe all topics that the group reads.");
        }
        if (withOperations) {
            result.setAuthorizedOperations(AuthorizedOperations.ofGroup(call.caller(), name));
        }
        return result.setGroupState(group.members().isEmpty() ? "Empty" : "Stable")
                .setGroupEpoch(group.groupEpoch())
                .setAssignmentEpoch(group.targetEpoch())
                .setAssignorName("simple")
                .setMembers(group.members().stream()
                        .map(one -> member(call, name, one))
                        .toList());
    }

    private static Member member(Call call, String group, ConsumerMember one) {
        List<TopicPartitions> assigned = one.holding().assigned().keySet().stream()
                .sorted(Comparator.comparing(NamedPartition::topic))
                .map(last -> new TopicPartitions()
                        .setTopicId(KafkaCore.id(last.id().topic()))
                        .setTopicName(last.topic())
                        .setPartitions(WholeTopics.numbers(last)))
                .toList();
        return new Member()
                .setMemberId(one.id())
                .setRackId(Strings.emptyToNull(one.subscription().rack()))
                .setMemberEpoch(one.holding().epoch())
                .setClientId(one.client().clientId())
                .setClientHost(DescribeGroups.host(call, group, one.client().host()))
                .setSubscribedTopicNames(List.copyOf(one.subscription().topics()))
                .setAssignment(new Assignment().setTopicPartitions(assigned));
    }
}
