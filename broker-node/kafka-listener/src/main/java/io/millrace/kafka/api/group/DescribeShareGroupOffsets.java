package io.millrace.kafka.api.group;

import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.broker.group.GroupPartition;
import io.millrace.broker.metadata.routing.PositionStanding;
import io.millrace.error.FaultException;
import io.millrace.kafka.api.Api;
import io.millrace.kafka.api.KafkaCore;
import io.millrace.kafka.api.call.Call;
import io.millrace.kafka.api.message.Distinct;
import io.millrace.kafka.fault.KafkaError;
import java.util.Collection;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData.DescribeShareGroupOffsetsRequestGroup;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData.DescribeShareGroupOffsetsResponseGroup;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData.DescribeShareGroupOffsetsResponsePartition;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData.DescribeShareGroupOffsetsResponseTopic;

/** Returns the lowest unsettled offsets of share groups, and their lag. Both are -1 where a group has no queue. */
record DescribeShareGroupOffsets(KafkaCore core) implements Api.Handler<DescribeShareGroupOffsetsRequestData> {

    @Override
    public CompletableFuture<DescribeShareGroupOffsetsResponseData> answer(
            DescribeShareGroupOffsetsRequestData request, Call call) {
        long deadline = core.deadline(0);
        return KafkaCore.run(
                core.calls(),
                () -> new DescribeShareGroupOffsetsResponseData()
                        .setGroups(new Distinct<>(request.groups(), DescribeShareGroupOffsetsRequestGroup::groupId)
                                .items().stream()
                                        .map(group -> describe(call, group, deadline))
                                        .toList()));
    }

    private DescribeShareGroupOffsetsResponseGroup describe(
            Call call, DescribeShareGroupOffsetsRequestGroup wanted, long deadline) {
        var result = new DescribeShareGroupOffsetsResponseGroup().setGroupId(wanted.groupId());
        if (deadline - core.nanos().getAsLong() <= 0) {
            return result.setErrorCode(KafkaError.COORDINATOR_NOT_AVAILABLE);
        }
        Map<String, Map<Integer, PositionStanding>> known = new TreeMap<>();
        try {
            for (GroupPartition one :
                    core.core().groups().shares().offsets(call.caller(), wanted.groupId(), deadline)) {
                if (one.standing().fault() != null) {
                    return result.setErrorCode(KafkaError.COORDINATOR_LOAD_IN_PROGRESS);
                }
                known.computeIfAbsent(one.topic(), any -> new TreeMap<>())
                        .put(one.standing().partition().number(), one.standing());
            }
        } catch (FaultException e) {
            return result.setErrorCode(GroupFaults.code(e))
                    .setErrorMessage(e.fault().message());
        }
        if (wanted.topics() == null) {
            known.forEach((name, offsets) -> result.topics().add(topic(call, name, offsets.keySet(), offsets)));
        } else {
            wanted.topics()
                    .forEach(one -> result.topics()
                            .add(topic(
                                    call,
                                    one.topicName(),
                                    one.partitions(),
                                    known.getOrDefault(one.topicName(), Map.of()))));
        }
        return result;
    }

    private DescribeShareGroupOffsetsResponseTopic topic(
            Call call, String name, Collection<Integer> numbers, Map<Integer, PositionStanding> offsets) {
        boolean isAllowed = call.caller().mayOrReport(Operation.DESCRIBE, Resource.topic(name));
        var result = new DescribeShareGroupOffsetsResponseTopic().setTopicName(name);
        for (int number : numbers) {
            var partition = new DescribeShareGroupOffsetsResponsePartition()
                    .setPartitionIndex(number)
                    .setStartOffset(-1)
                    .setLeaderEpoch(-1)
                    .setErrorCode(isAllowed ? KafkaError.NONE : KafkaError.TOPIC_AUTHORIZATION_FAILED);
            PositionStanding offset = offsets.get(number);
            if (offset != null) {
                result.setTopicId(KafkaCore.id(offset.partition().topic()));
                partition.setStartOffset(offset.position()).setLag(offset.lag().records());
            }
            result.partitions().add(partition);
        }
        return result;
    }
}
