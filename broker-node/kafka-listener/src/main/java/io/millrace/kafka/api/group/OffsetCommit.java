package io.millrace.kafka.api.group;

import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.error.ErrorCode;
import io.millrace.kafka.api.Api;
import io.millrace.kafka.api.KafkaCore;
import io.millrace.kafka.api.call.Call;
import io.millrace.kafka.fault.KafkaError;
import io.millrace.kafka.group.KafkaGroupCoordinator;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.Position;
import io.millrace.replication.state.ShardCommand.StoredPosition;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.OffsetCommitResponseData.OffsetCommitResponsePartition;
import org.apache.kafka.common.message.OffsetCommitResponseData.OffsetCommitResponseTopic;
import org.jspecify.annotations.Nullable;

/**
 * Stores positions of a group. Its members commit, or programs that are no members while the group has none. See
 * {@link Offsets} for negative offsets.
 */
record OffsetCommit(KafkaCore core, KafkaGroupCoordinator groups) implements Api.Handler<OffsetCommitRequestData> {
    private static final int FIRST_WITH_NOT_FOUND = 9;
    private static final int FIRST_WITH_MEMBER_EPOCH = 9;

    @Override
    public CompletableFuture<OffsetCommitResponseData> answer(OffsetCommitRequestData request, Call call) {
        return answer(request, call, byShard -> commit(request, call, byShard));
    }

    /** @param commit stores the positions that pass the checks, by shard, and returns their error */
    CompletableFuture<OffsetCommitResponseData> answer(
            OffsetCommitRequestData request,
            Call call,
            Function<Map<Integer, List<StoredPosition>>, CompletableFuture<Short>> commit) {
        boolean mayCommit = call.caller().mayOrReport(Operation.READ, Resource.group(request.groupId()));
        OffsetCommitResponseData response = new OffsetCommitResponseData();
        List<OffsetCommitResponsePartition> accepted = new ArrayList<>();
        Map<Integer, List<StoredPosition>> byShard = new HashMap<>();
        for (OffsetCommitRequestTopic wanted : request.topics()) {
            OffsetCommitResponseTopic answer = new OffsetCommitResponseTopic().setName(wanted.name());
            response.topics().add(answer);
            short refusal = !mayCommit
                    ? KafkaError.GROUP_AUTHORIZATION_FAILED
                    : call.caller().mayOrReport(Operation.READ, Resource.topic(wanted.name()))
                            ? KafkaError.NONE
                            : KafkaError.TOPIC_AUTHORIZATION_FAILED;
            Topic topic = core.topic(call, wanted.name());
            for (OffsetCommitRequestPartition one : wanted.partitions()) {
                short error = refusal != KafkaError.NONE ? refusal : add(topic, one, byShard);
                OffsetCommitResponsePartition result = new OffsetCommitResponsePartition()
                        .setPartitionIndex(one.partitionIndex())
                        .setErrorCode(error);
                answer.partitions().add(result);
                if (error == KafkaError.NONE) {
                    accepted.add(result);
                }
            }
        }
        if (accepted.isEmpty()) {
            return CompletableFuture.completedFuture(response);
        }
        return commit.apply(byShard).thenApply(error -> {
            accepted.forEach(one -> one.setErrorCode(error));
            return response;
        });
    }

    /** Adds the position of a partition to those of its shard, or returns why it is refused. */
    private short add(
            @Nullable Topic topic, OffsetCommitRequestPartition one, Map<Integer, List<StoredPosition>> byShard) {
        int number = one.partitionIndex();
        if (topic == null || number < 0 || number >= topic.partitions().size()) {
            return KafkaError.UNKNOWN_TOPIC_OR_PARTITION;
        }
        String metadata = GroupFaults.orEmpty(one.committedMetadata());
        if (metadata.getBytes(StandardCharsets.UTF_8).length > Position.MAX_METADATA_BYTES) {
            return KafkaError.OFFSET_METADATA_TOO_LARGE;
        }
        byShard.computeIfAbsent(topic.partitions().get(number).shard(), shard -> new ArrayList<>())
                .add(Offsets.position(
                        new PartitionId(topic.id(), number),
                        one.committedOffset(),
                        one.committedLeaderEpoch(),
                        metadata));
        return KafkaError.NONE;
    }

    private CompletableFuture<Short> commit(
            OffsetCommitRequestData request, Call call, Map<Integer, List<StoredPosition>> byShard) {
        Function<Map<Integer, List<StoredPosition>>, CompletableFuture<Short>> store = positions -> groups.commit(
                call.caller(),
                request.groupId(),
                request.memberId(),
                GroupFaults.orEmpty(request.groupInstanceId()),
                request.generationIdOrMemberEpoch(),
                call.version() >= FIRST_WITH_MEMBER_EPOCH,
                positions);
        Map<UUID, Map<Integer, Long>> candidates = possibleResets(request, byShard);
        return (candidates.isEmpty()
                        ? store.apply(byShard)
                        : KafkaCore.run(core.calls(), () -> withResets(byShard, candidates))
                                .thenCompose(store))
                .exceptionally(failure -> GroupFaults.code(failure, "") == ErrorCode.GROUP_HAS_MEMBERS
                        ? KafkaError.UNKNOWN_MEMBER_ID
                        : GroupFaults.ofCommit(failure))
                .thenApply(error -> error == KafkaError.GROUP_ID_NOT_FOUND && call.version() < FIRST_WITH_NOT_FOUND
                        ? KafkaError.ILLEGAL_GENERATION
                        : error);
    }

    /** Returns the offsets that a client commits without being a member, in topics whose records expire. */
    private Map<UUID, Map<Integer, Long>> possibleResets(
            OffsetCommitRequestData request, Map<Integer, List<StoredPosition>> byShard) {
        ClusterImage image = core.image();
        Map<UUID, Map<Integer, Long>> byTopic = new HashMap<>();
        if (request.generationIdOrMemberEpoch() < 0) {
            byShard.values().stream()
                    .flatMap(List::stream)
                    .forEach(one -> byTopic.computeIfAbsent(one.partition().topic(), any -> new HashMap<>())
                            .put(one.partition().number(), one.position()));
            byTopic.keySet()
                    .removeIf(id -> core.core()
                            .topics()
                            .configs()
                            .retention(image.topic(id))
                            .isForever());
        }
        return byTopic;
    }

    /** Marks the offsets at the log start as resets. Blocks until the leaders of the partitions have responded. */
    private Map<Integer, List<StoredPosition>> withResets(
            Map<Integer, List<StoredPosition>> byShard, Map<UUID, Map<Integer, Long>> candidates) {
        long deadline = core.deadline(0);
        Set<PartitionId> resets = new HashSet<>();
        candidates.forEach((id, offsets) -> {
            Topic topic = core.image().topic(id);
            if (topic != null) {
                core.core()
                        .groups()
                        .classic()
                        .commands()
                        .atStart(topic, offsets, deadline)
                        .forEach(number -> resets.add(new PartitionId(id, number)));
            }
        });
        Map<Integer, List<StoredPosition>> marked = new HashMap<>();
        byShard.forEach((shard, positions) -> marked.put(
                shard,
                positions.stream()
                        .map(one -> resets.contains(one.partition()) ? Offsets.asReset(one) : one)
                        .toList()));
        return marked;
    }
}
