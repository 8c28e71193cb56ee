package io.millrace.kafka.api;

import com.google.common.collect.Sets;
import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.layout.Reassignment;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.placement.Move;
import io.millrace.kafka.api.call.Call;
import io.millrace.replication.state.PartitionId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.apache.kafka.common.message.ListPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.ListPartitionReassignmentsResponseData;
import org.apache.kafka.common.message.ListPartitionReassignmentsResponseData.OngoingPartitionReassignment;
import org.apache.kafka.common.message.ListPartitionReassignmentsResponseData.OngoingTopicReassignment;

/** Lists the partitions that are moving to another shard, or whose shard is changing its replicas. */
record ListPartitionReassignments(KafkaCore core) implements Api.Handler<ListPartitionReassignmentsRequestData> {
    private static final short CLUSTER_AUTHORIZATION_FAILED = 31;

    /** The brokers of a partition before and after a change. */
    private record Brokers(Set<Integer> before, Set<Integer> after) {
        OngoingPartitionReassignment of(int partition) {
            return new OngoingPartitionReassignment()
                    .setPartitionIndex(partition)
                    .setReplicas(List.copyOf(Sets.union(after, before)))
                    .setAddingReplicas(List.copyOf(Sets.difference(after, before)))
                    .setRemovingReplicas(List.copyOf(Sets.difference(before, after)));
        }
    }

    @Override
    public CompletableFuture<ListPartitionReassignmentsResponseData> answer(
            ListPartitionReassignmentsRequestData request, Call call) {
        ListPartitionReassignmentsResponseData response =
                new ListPartitionReassignmentsResponseData().setErrorMessage(null);
        if (!call.caller().may(Operation.DESCRIBE, Resource.CLUSTER)) {
            return CompletableFuture.completedFuture(response.setErrorCode(CLUSTER_AUTHORIZATION_FAILED));
        }
        return KafkaCore.run(core.bulkCalls(), () -> response.setTopics(topics(request, call)));
    }

    private List<OngoingTopicReassignment> topics(ListPartitionReassignmentsRequestData request, Call call) {
        Map<String, Set<Integer>> requested = new HashMap<>();
        if (request.topics() != null) {
            request.topics()
                    .forEach(topic -> requested
                            .computeIfAbsent(topic.name(), name -> new HashSet<>())
                            .addAll(topic.partitionIndexes()));
        }
        Map<Integer, Brokers> ofShards = changingShards();
        Map<PartitionId, Brokers> ofPartitions = movingPartitions();
        List<OngoingTopicReassignment> topics = new ArrayList<>();
        for (Topic topic : core.topics(call)) {
            Set<Integer> wanted = requested.getOrDefault(topic.name(), Set.of());
            List<OngoingPartitionReassignment> partitions = new ArrayList<>();
            for (int number = 0; number < topic.partitions().size(); number++) {
                Brokers brokers = ofPartitions.getOrDefault(
                        new PartitionId(topic.id(), number), ofShards.get(Partitions.shardOf(topic, number)));
                if (brokers != null && (request.topics() == null || wanted.contains(number))) {
                    partitions.add(brokers.of(number));
                }
            }
            if (!partitions.isEmpty() && call.caller().may(Operation.DESCRIBE, Resource.topic(topic.name()))) {
                topics.add(new OngoingTopicReassignment().setName(topic.name()).setPartitions(partitions));
            }
        }
        return topics;
    }

    /** Returns which partitions a response would list now. */
    Predicate<PartitionId> moving() {
        Set<Integer> shards = changingShards().keySet();
        Set<PartitionId> partitions = movingPartitions().keySet();
        return id -> partitions.contains(id) || shards.contains(Partitions.shardOf(core.image(), id));
    }

    private Map<Integer, Brokers> changingShards() {
        Map<Integer, Brokers> changing = new HashMap<>();
        for (Move move : core.health().look().moves()) {
            Set<Integer> after = replicas(move.shard());
            if (!move.to().isEmpty() || !move.from().isEmpty()) {
                changing.put(
                        move.shard(), new Brokers(Sets.union(Sets.difference(after, move.to()), move.from()), after));
            }
        }
        return changing;
    }

    private Map<PartitionId, Brokers> movingPartitions() {
        Map<PartitionId, Brokers> moving = new HashMap<>();
        for (Reassignment one : core.image().layout().reassignments().values()) {
            if (one.isOpen()) {
                Brokers brokers = new Brokers(replicas(one.source()), replicas(one.target()));
                one.partitions().forEach(partition -> moving.put(partition, brokers));
            }
        }
        return moving;
    }

    private Set<Integer> replicas(int shard) {
        return new LinkedHashSet<>(core.replicas(shard));
    }
}
