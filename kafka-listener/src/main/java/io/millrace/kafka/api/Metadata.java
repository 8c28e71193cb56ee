package io.millrace.kafka.api;

import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.broker.cluster.LeaderTable.Leader;
import io.millrace.broker.login.UnreadyClients;
import io.millrace.broker.metadata.image.BrokerEntry;
import io.millrace.broker.metadata.image.Placement;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.topic.Topics;
import io.millrace.error.ErrorCode;
import io.millrace.error.FaultException;
import io.millrace.kafka.api.call.Call;
import io.millrace.kafka.fault.ErrorTable;
import io.millrace.kafka.fault.KafkaError;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseBroker;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponsePartition;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;
import org.jspecify.annotations.Nullable;

/**
 * Returns the live brokers, and the topics with the leaders of their partitions. Creates a missing topic if the request
 * allows it. Waits a moment for leaders that are being elected.
 */
record Metadata(KafkaCore core) implements Api.Handler<MetadataRequestData> {
    /** In earlier versions, every metadata request for a topic creates the topic. */
    private static final int FIRST_WITH_PERMISSION = 4;

    @Override
    public CompletableFuture<MetadataResponseData> answer(MetadataRequestData request, Call call) {
        if (call.caller().user().isEmpty()) {
            core.core().unready().add(call.caller(), call.clientId(), UnreadyClients.Reason.NO_LOGIN);
        }
        List<MetadataRequestTopic> wanted = request.topics();
        boolean isAll = wanted == null || (call.version() == 0 && wanted.isEmpty());
        boolean creates = core.createsTopics()
                && !isAll
                && (call.version() < FIRST_WITH_PERMISSION || request.allowAutoTopicCreation())
                && wanted.stream().anyMatch(topic -> isMissing(call, topic));
        if (creates) {
            return KafkaCore.run(core.calls(), () -> answer(call, wanted, true));
        }
        List<MetadataRequestTopic> named = isAll ? null : wanted;
        CompletableFuture<Void> elected = core.elections().ended(shards(call, named));
        return elected.isDone()
                ? CompletableFuture.completedFuture(answer(call, named, false))
                : elected.thenApplyAsync(now -> answer(call, named, false), core.calls());
    }

    /** Returns the shards that store the topics. */
    private Set<Integer> shards(Call call, @Nullable List<MetadataRequestTopic> wanted) {
        Stream<Topic> topics = wanted == null
                ? core.topics(call).stream()
                : wanted.stream().map(topic -> topic(call, topic)).filter(Objects::nonNull);
        return topics.flatMap(topic -> topic.partitions().stream())
                .map(Topic.Partition::shard)
                .collect(Collectors.toSet());
    }

    /** Kafka's Java client sends an empty name beside the id, other clients send none. */
    private static boolean isById(MetadataRequestTopic wanted) {
        return wanted.name() == null || KafkaCore.id(wanted.topicId()) != null;
    }

    private @Nullable Topic topic(Call call, MetadataRequestTopic wanted) {
        return isById(wanted)
                ? core.topic(
                        call,
                        new UUID(
                                wanted.topicId().getMostSignificantBits(),
                                wanted.topicId().getLeastSignificantBits()))
                : core.topic(call, wanted.name());
    }

    private boolean isMissing(Call call, MetadataRequestTopic topic) {
        return !isById(topic) && core.topic(call, topic.name()) == null;
    }

    /** @param wanted null: all topics */
    private MetadataResponseData answer(Call call, @Nullable List<MetadataRequestTopic> wanted, boolean creates) {
        MetadataResponseData response =
                new MetadataResponseData().setClusterId(core.clusterId()).setControllerId(core.controller());
        Map<Integer, Seats> seats = new HashMap<>();
        if (wanted == null) {
            core.topics(call).stream()
                    .filter(topic -> isVisible(call, topic))
                    .forEach(topic -> response.topics().add(described(topic, seats)));
        } else {
            wanted.forEach(topic -> response.topics().add(find(call, topic, creates, seats)));
        }
        addBrokers(response, seats.values());
        return response;
    }

    private void addBrokers(MetadataResponseData response, Collection<Seats> seats) {
        Set<Integer> leaders = new HashSet<>();
        leaders.add(response.controllerId());
        seats.stream().map(Seats::leader).filter(Objects::nonNull).forEach(leader -> leaders.add(leader.broker()));
        for (BrokerEntry broker : core.liveBrokers(leaders)) {
            BrokerEntry.Listener address = core.address(broker.id());
            if (address != null) {
                response.brokers()
                        .add(new MetadataResponseBroker()
                                .setNodeId(broker.id())
                                .setHost(address.host())
                                .setPort(address.port())
                                .setRack(broker.rack().isEmpty() ? null : broker.rack()));
            }
        }
    }

    private static boolean isVisible(Call call, Topic topic) {
        return topic.state() == Topic.State.LIVE && call.caller().may(Operation.DESCRIBE, Resource.topic(topic.name()));
    }

    private MetadataResponseTopic find(
            Call call, MetadataRequestTopic wanted, boolean creates, Map<Integer, Seats> seats) {
        String name = wanted.name();
        Topic topic;
        if (isById(wanted)) {
            topic = topic(call, wanted);
            return topic == null || !isVisible(call, topic)
                    ? new MetadataResponseTopic().setTopicId(wanted.topicId()).setErrorCode(KafkaError.UNKNOWN_TOPIC_ID)
                    : described(topic, seats);
        }
        try {
            topic = creates && core.topic(call, name) == null
                    ? create(call, name)
                    : core.core().partitions().topic(call.caller(), name);
            return described(topic, seats);
        } catch (FaultException e) {
            return new MetadataResponseTopic()
                    .setName(name)
                    .setErrorCode(code(e.fault().code()));
        }
    }

    private static short code(ErrorCode error) {
        return error == ErrorCode.TOPIC_NOT_READY || error == ErrorCode.SHARD_UNAVAILABLE
                ? KafkaError.LEADER_NOT_AVAILABLE
                : ErrorTable.code(error, ErrorTable.Family.READ, false);
    }

    /**
     * Creates a topic with placement MODULO, so that Java's Kafka producers and Millrace's assign a key to the same
     * partition.
     */
    private Topic create(Call call, String name) {
        try {
            return core.core()
                    .topics()
                    .create(
                            call.caller(),
                            new Topics.Request(name, 0, 0, Placement.MODULO, Map.of(), ""),
                            false,
                            core.deadline(0));
        } catch (FaultException e) {
            if (e.fault().code() == ErrorCode.TOPIC_ALREADY_EXISTS) {
                return core.core().partitions().topic(call.caller(), name);
            }
            throw e;
        }
    }

    /** The replicas of a shard, which all its partitions have in common. */
    private record Seats(
            @Nullable Leader leader, List<Integer> replicas, List<Integer> inSync, List<Integer> offline) {}

    private Seats seats(int shard) {
        Leader leader = core.reachableLeader(shard);
        List<Integer> replicas = core.replicas(shard);
        List<Integer> inSync = core.inSync(replicas, leader == null ? KafkaCore.NONE : leader.broker());
        return new Seats(
                leader,
                replicas,
                inSync,
                replicas.stream().filter(broker -> !inSync.contains(broker)).toList());
    }

    /** @param seats of the shards that the response names already */
    private MetadataResponseTopic described(Topic topic, Map<Integer, Seats> seats) {
        MetadataResponseTopic described =
                new MetadataResponseTopic().setName(topic.name()).setTopicId(KafkaCore.id(topic));
        for (int number = 0; number < topic.partitions().size(); number++) {
            Topic.Partition partition = topic.partitions().get(number);
            Seats seat = seats.computeIfAbsent(partition.shard(), this::seats);
            KafkaCore.Led led = KafkaCore.led(partition, seat.leader());
            described
                    .partitions()
                    .add(new MetadataResponsePartition()
                            .setErrorCode(
                                    led.broker() == KafkaCore.NONE ? KafkaError.LEADER_NOT_AVAILABLE : KafkaError.NONE)
                            .setPartitionIndex(number)
                            .setLeaderId(led.broker())
                            .setLeaderEpoch(led.epoch())
                            .setReplicaNodes(seat.replicas())
                            .setIsrNodes(seat.inSync())
                            .setOfflineReplicas(seat.offline()));
        }
        return described;
    }
}
