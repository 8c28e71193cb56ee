package io.millrace.kafka.api.group;

import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.error.ErrorCode;
import io.millrace.kafka.api.Api;
import io.millrace.kafka.api.KafkaCore;
import io.millrace.kafka.api.call.Call;
import io.millrace.kafka.fault.KafkaError;
import io.millrace.kafka.group.Coordinator;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.Position;
import io.millrace.replication.state.ShardCommand.StoredPosition;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.OffsetCommitResponseData.OffsetCommitResponsePartition;
import org.apache.kafka.common.message.OffsetCommitResponseData.OffsetCommitResponseTopic;

/**
 * Stores positions of a group. Its members commit, or programs that are no members while the group has none. A negative
 * offset deletes the position: kafkajs commits one to return to its reset policy.
 */
record OffsetCommit(KafkaCore core, Coordinator groups) implements Api.Handler<OffsetCommitRequestData> {
    @Override
    public CompletableFuture<OffsetCommitResponseData> answer(OffsetCommitRequestData request, Call call) {
        OffsetCommitResponseData response = new OffsetCommitResponseData();
        List<OffsetCommitResponsePartition> accepted = new ArrayList<>();
        Map<Integer, List<StoredPosition>> byShard = new HashMap<>();
        request.topics().forEach(wanted -> {
            OffsetCommitResponseTopic answer = new OffsetCommitResponseTopic().setName(wanted.name());
            response.topics().add(answer);
            Topic topic = core.topic(call, wanted.name());
            for (OffsetCommitRequestPartition one : wanted.partitions()) {
                OffsetCommitResponsePartition result =
                        new OffsetCommitResponsePartition().setPartitionIndex(one.partitionIndex());
                answer.partitions().add(result);
                String metadata = GroupFaults.orEmpty(one.committedMetadata());
                if (!call.caller().may(Operation.READ, Resource.topic(wanted.name()))) {
                    result.setErrorCode(KafkaError.TOPIC_AUTHORIZATION_FAILED);
                } else if (topic == null
                        || one.partitionIndex() < 0
                        || one.partitionIndex() >= topic.partitions().size()) {
                    result.setErrorCode(KafkaError.UNKNOWN_TOPIC_OR_PARTITION);
                } else if (metadata.getBytes(StandardCharsets.UTF_8).length > Position.MAX_METADATA_BYTES) {
                    result.setErrorCode(KafkaError.OFFSET_METADATA_TOO_LARGE);
                } else {
                    accepted.add(result);
                    byShard.computeIfAbsent(
                                    topic.partitions().get(one.partitionIndex()).shard(), shard -> new ArrayList<>())
                            .add(new StoredPosition(
                                    new PartitionId(topic.id(), one.partitionIndex()),
                                    one.committedOffset(),
                                    one.committedLeaderEpoch(),
                                    metadata));
                }
            }
        });
        return groups.commit(
                        call.caller(),
                        request.groupId(),
                        request.memberId(),
                        GroupFaults.orEmpty(request.groupInstanceId()),
                        request.generationIdOrMemberEpoch(),
                        byShard)
                .exceptionally(failure -> GroupFaults.code(failure, "") == ErrorCode.GROUP_HAS_MEMBERS
                        ? KafkaError.UNKNOWN_MEMBER_ID
                        : GroupFaults.ofCommit(failure))
                .thenApply(error -> {
                    accepted.forEach(one -> one.setErrorCode(error));
                    return response;
                });
    }
}
