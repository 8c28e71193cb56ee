package io.millrace.kafka.api.group;

import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.routing.PositionStanding;
import io.millrace.broker.metadata.routing.Waiting;
import io.millrace.broker.name.GroupName;
import io.millrace.error.FaultException;
import io.millrace.kafka.api.Api;
import io.millrace.kafka.api.KafkaCore;
import io.millrace.kafka.api.call.Call;
import io.millrace.kafka.fault.KafkaError;
import io.millrace.kafka.group.KafkaGroupCoordinator;
import io.millrace.replication.state.PartitionId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopic;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopics;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseGroup;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponsePartition;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponsePartitions;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseTopic;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseTopics;
import org.jspecify.annotations.Nullable;

/**
 * Returns the committed positions of groups. An offset of -1 makes the client begin at its reset policy, so it is
 * returned only where nobody has chosen the position. If a shard cannot be read, the whole group has an error.
 *
 * <p>A request for all topics, as tools and links send it, also returns the initial positions of a Millrace group. Its
 * members continue at these as at committed ones.
 */
record OffsetFetch(KafkaCore core, KafkaGroupCoordinator groups) implements Api.Handler<OffsetFetchRequestData> {
    private static final int FIRST_WITH_ERROR = 2;
    private static final int FIRST_WITH_MANY_GROUPS = 8;
    private static final int PARTITION_BYTES = 64;

    @Override
    public CompletableFuture<OffsetFetchResponseData> answer(OffsetFetchRequestData request, Call call) {
        return KafkaCore.run(
                core.calls(),
                () -> call.version() >= FIRST_WITH_MANY_GROUPS ? many(call, request) : one(call, request));
    }

    private OffsetFetchResponseData many(Call call, OffsetFetchRequestData request) {
        OffsetFetchResponseData response = new OffsetFetchResponseData();
        Set<String> answered = new HashSet<>();
        long deadline = core.deadline(0);
        long bytes = 0;
        for (OffsetFetchRequestGroup wanted : request.groups()) {
            if (!answered.add(wanted.groupId())) {
                continue;
            }
            Map<String, List<Integer>> topics = wanted.topics() == null
                    ? null
                    : distinct(
                            wanted.topics(),
                            OffsetFetchRequestTopics::name,
                            OffsetFetchRequestTopics::partitionIndexes);
            // Clients ask again for the groups that do not fit.
            Found found =
                    bytes < core.maxResponseBytes() && deadline - core.nanos().getAsLong() > 0
                            ? findAsMember(call, wanted, topics, request.requireStable(), deadline)
                            : new Found(KafkaError.COORDINATOR_LOAD_IN_PROGRESS, Map.of());
            bytes += found.heapBytes();
            OffsetFetchResponseGroup group =
                    new OffsetFetchResponseGroup().setGroupId(wanted.groupId()).setErrorCode(found.error());
            found.topics()
                    .forEach((name, partitions) -> group.topics()
                            .add(new OffsetFetchResponseTopics()
                                    .setName(name)
                                    .setPartitions(new ArrayList<>(partitions))));
            response.groups().add(group);
        }
        return response;
    }

    private OffsetFetchResponseData one(Call call, OffsetFetchRequestData request) {
        Map<String, List<Integer>> topics = request.topics() == null
                ? null
                : distinct(request.topics(), OffsetFetchRequestTopic::name, OffsetFetchRequestTopic::partitionIndexes);
        Found found = find(call, request.groupId(), topics, request.requireStable(), core.deadline(0));
        OffsetFetchResponseData response = new OffsetFetchResponseData();
        if (call.version() >= FIRST_WITH_ERROR) {
            response.setErrorCode(found.error());
        }
        Map<String, List<OffsetFetchResponsePartitions>> shown = found.topics();
        if (found.error() != KafkaError.NONE && topics != null) {
            shown = new TreeMap<>();
            for (Map.Entry<String, List<Integer>> one : topics.entrySet()) {
                shown.put(
                        one.getKey(),
                        one.getValue().stream()
                                .map(number -> partition(number, null, false).setErrorCode(found.error()))
                                .toList());
            }
        }
        shown.forEach((name, partitions) -> response.topics()
                .add(new OffsetFetchResponseTopic()
                        .setName(name)
                        .setPartitions(partitions.stream()
                                .map(one -> new OffsetFetchResponsePartition()
                                        .setPartitionIndex(one.partitionIndex())
                                        .setCommittedOffset(one.committedOffset())
                                        .setCommittedLeaderEpoch(one.committedLeaderEpoch())
                                        .setMetadata(one.metadata())
                                        .setErrorCode(one.errorCode()))
                                .toList())));
        return response;
    }

    private record Found(short error, Map<String, List<OffsetFetchResponsePartitions>> topics) {
        long heapBytes() {
            return topics.values().stream()
                    .flatMap(List::stream)
                    .mapToLong(one -> PARTITION_BYTES + one.metadata().length())
                    .sum();
        }
    }

    /** Returns each requested partition once, by topic. Its answer can be a thousand times as large as its number. */
    private static <T> Map<String, List<Integer>> distinct(
            List<T> topics, Function<T, String> name, Function<T, List<Integer>> numbers) {
        Map<String, Set<Integer>> merged = new HashMap<>();
        topics.forEach(one -> merged.computeIfAbsent(name.apply(one), key -> new LinkedHashSet<>())
                .addAll(numbers.apply(one)));
        Map<String, List<Integer>> distinct = new TreeMap<>();
        merged.forEach((key, some) -> distinct.put(key, List.copyOf(some)));
        return distinct;
    }

    /** As {@link #find}, after checking the member if the request names one. */
    private Found findAsMember(
            Call call,
            OffsetFetchRequestGroup request,
            @Nullable Map<String, List<Integer>> wanted,
            boolean isStable,
            long deadline) {
        String group = request.groupId();
        String member = GroupFaults.orEmpty(request.memberId());
        try {
            short error = member.isEmpty() || request.memberEpoch() < 0
                    ? KafkaError.NONE
                    : Waiting.await(
                            groups.fetchError(call.caller(), group, member, request.memberEpoch()),
                            GroupName.resource(group),
                            deadline,
                            core.nanos());
            return error == KafkaError.NONE
                    ? find(call, group, wanted, isStable, deadline)
                    : new Found(error, Map.of());
        } catch (FaultException e) {
            return new Found(GroupFaults.code(e), Map.of());
        }
    }

    /** @param wanted numbers of partitions by topic; null: all with a position */
    private Found find(
            Call call, String group, @Nullable Map<String, List<Integer>> wanted, boolean isStable, long deadline) {
        try {
            core.core().groups().classic().check(call.caller(), Operation.DESCRIBE, group);
            ClusterImage image = image(call, group, wanted);
            Map<PartitionId, PositionStanding> known = new HashMap<>();
            core.core()
                    .groups()
                    .classic()
                    .positions(call.caller(), group, now -> shards(call, now, wanted), isStable, deadline)
                    .forEach(one -> known.put(one.partition(), one));
            if (wanted != null) {
                known.values().forEach(one -> logIfRaised(call, image, group, one));
                return new Found(KafkaError.NONE, requested(call, image, wanted, known, isStable));
            }
            boolean withInitial =
                    !core.core().groups().classic().exists(call.caller().qualify(group));
            return new Found(KafkaError.NONE, all(call, image, known, isStable, withInitial));
        } catch (FaultException e) {
            return new Found(GroupFaults.code(e), Map.of());
        }
    }

    private void logIfRaised(Call call, ClusterImage image, String group, PositionStanding position) {
        Topic topic = image.topic(position.partition().topic());
        if (topic != null && Offsets.isRaised(position)) {
            core.traffic()
                    .resetExpired(
                            GroupName.resource(call.caller().qualify(group)),
                            Topic.resource(topic.name(), position.partition().number()),
                            position.before(),
                            Offsets.offset(position));
        }
    }

    /** Returns the metadata. If it lacks a wanted partition it must be current, or the client would reset its position. */
    private ClusterImage image(Call call, String group, @Nullable Map<String, List<Integer>> wanted) {
        ClusterImage image = core.image();
        boolean isComplete = wanted != null
                && wanted.entrySet().stream().allMatch(one -> {
                    Topic topic = image.topic(call.caller().qualify(one.getKey()));
                    return topic != null
                            && one.getValue().stream()
                                    .allMatch(number ->
                                            number < topic.partitions().size());
                });
        return isComplete ? image : core.core().partitions().currentImage(GroupName.resource(group));
    }

    private Set<Integer> shards(Call call, ClusterImage image, @Nullable Map<String, List<Integer>> wanted) {
        if (wanted == null) {
            return new TreeSet<>(image.servingShards());
        }
        Set<Integer> shards = new HashSet<>();
        wanted.forEach((name, numbers) -> {
            Topic topic = image.topic(call.caller().qualify(name));
            for (int number : numbers) {
                if (topic != null && number >= 0 && number < topic.partitions().size()) {
                    shards.add(topic.partitions().get(number).shard());
                }
            }
        });
        return shards;
    }

    private static boolean isVisible(Call call, String topic) {
        return call.caller().may(Operation.DESCRIBE, Resource.topic(topic));
    }

    private Map<String, List<OffsetFetchResponsePartitions>> all(
            Call call,
            ClusterImage image,
            Map<PartitionId, PositionStanding> known,
            boolean isStable,
            boolean withInitial) {
        Map<String, List<OffsetFetchResponsePartitions>> topics = new TreeMap<>();
        known.forEach((id, position) -> {
            Topic topic = image.topic(id.topic());
            boolean isReported =
                    position.isChosen() || (isStable && position.commit().isPending());
            if (topic != null && (isReported || withInitial) && isVisible(call, topic.name())) {
                OffsetFetchResponsePartitions answer = partition(id.number(), position, isStable);
                topics.computeIfAbsent(topic.name(), name -> new ArrayList<>())
                        .add(isReported ? answer : answer.setCommittedOffset(position.position()));
            }
        });
        return topics;
    }

    private Map<String, List<OffsetFetchResponsePartitions>> requested(
            Call call,
            ClusterImage image,
            Map<String, List<Integer>> wanted,
            Map<PartitionId, PositionStanding> known,
            boolean isStable) {
        Map<String, List<OffsetFetchResponsePartitions>> topics = new TreeMap<>();
        wanted.forEach((name, numbers) -> {
            if (!call.caller().mayOrReport(Operation.DESCRIBE, Resource.topic(name))) {
                topics.put(
                        name,
                        numbers.stream()
                                .map(number -> partition(number, null, false)
                                        .setErrorCode(KafkaError.TOPIC_AUTHORIZATION_FAILED))
                                .toList());
                return;
            }
            Topic topic = image.topic(call.caller().qualify(name));
            topics.put(
                    name,
                    numbers.stream()
                            .map(number -> partition(
                                    number,
                                    topic == null || number < 0 ? null : known.get(new PartitionId(topic.id(), number)),
                                    isStable))
                            .toList());
        });
        return topics;
    }

    private static OffsetFetchResponsePartitions partition(
            int number, @Nullable PositionStanding position, boolean isStable) {
        OffsetFetchResponsePartitions answer =
                new OffsetFetchResponsePartitions().setPartitionIndex(number).setMetadata("");
        if (isStable && position != null && position.commit().isPending()) {
            return answer.setCommittedOffset(-1).setErrorCode(KafkaError.UNSTABLE_OFFSET_COMMIT);
        }
        return position == null || !position.isChosen()
                ? answer.setCommittedOffset(-1)
                : answer.setCommittedOffset(Offsets.offset(position))
                        .setCommittedLeaderEpoch(Offsets.leaderEpoch(position))
                        .setMetadata(position.commit().metadata());
    }
}
