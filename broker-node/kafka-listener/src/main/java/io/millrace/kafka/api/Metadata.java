package io.millrace.kafka.api;

import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.broker.cluster.LeaderTable.Leader;
import io.millrace.broker.login.UnreadyClients;
import io.millrace.broker.metadata.image.BrokerEntry;
import io.millrace.broker.metadata.image.Placement;
import io.millrace.broker.metadata.image.SchemasTopic;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.routing.ItemResult;
import io.millrace.broker.metadata.topic.Topics;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.internal.v1.LinkQuery;
import io.millrace.kafka.api.call.Call;
import io.millrace.kafka.api.message.AuthorizedOperations;
import io.millrace.kafka.api.message.Distinct;
import io.millrace.kafka.api.message.LinkFields;
import io.millrace.kafka.api.message.ResponseItems;
import io.millrace.kafka.fault.ErrorTable;
import io.millrace.kafka.fault.KafkaError;
import io.millrace.kafka.link.ExpectedTopics;
import io.millrace.kafka.link.LinkDetails;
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

    /** An error costs as much time as the description of this number of partitions. */
    private static final int ERROR_COST = 20;

    @Override
    public CompletableFuture<MetadataResponseData> answer(MetadataRequestData request, Call call) {
        if (call.caller().user().isEmpty()) {
            core.core().unready().add(call.caller(), call.clientId(), UnreadyClients.Reason.NO_LOGIN);
        }
        boolean isAll = request.topics() == null
                || (call.version() == 0 && request.topics().isEmpty());
        List<MetadataRequestTopic> wanted = isAll ? null : new Distinct<>(request.topics(), Metadata::key).items();
        if (wanted != null
                && core.config().kafka().createsTopics()
                && (call.version() < FIRST_WITH_PERMISSION || request.allowAutoTopicCreation())
                && wanted.stream().anyMatch(topic -> isMissing(call, topic))) {
            return core.call(wanted.size(), () -> answer(request, call, wanted, createMissing(call, wanted)));
        }
        LinkQuery link = LinkFields.query(request);
        if (link != null) {
            return KafkaCore.run(core.bulkCalls(), () -> answerLink(request, call, wanted, link));
        }
        long size = size(call, wanted);
        // A large response is likely to name every shard, and finding out would take long.
        CompletableFuture<Void> elected = core.elections()
                .ended(size > KafkaCore.MAX_INLINE_ITEMS ? core.image().servingShards() : shards(call, wanted));
        return elected.isDone()
                ? core.build(size, () -> answer(request, call, wanted, Map.of()))
                : elected.thenApplyAsync(
                        now -> answer(request, call, wanted, Map.of()),
                        size > KafkaCore.MAX_INLINE_ITEMS ? core.workers() : core.calls());
    }

    private MetadataResponseData answerLink(
            MetadataRequestData request, Call call, @Nullable List<MetadataRequestTopic> wanted, LinkQuery link) {
        MetadataResponseData response = answer(request, call, wanted, Map.of());
        LinkDetails details = new LinkDetails(core.core().partitions(), call.caller(), link.getWithPartitions());
        for (var topics = response.topics().iterator(); topics.hasNext(); ) {
            MetadataResponseTopic described = topics.next();
            UUID id = described.errorCode() == KafkaError.NONE ? KafkaCore.id(described.topicId()) : null;
            Topic topic = id == null ? null : core.topic(call, id);
            if (topic != null && LinkDetails.isHidden(topic)) {
                topics.remove();
            } else if (topic != null) {
                LinkFields.add(described, details.of(topic));
            }
        }
        return response;
    }

    private static String key(MetadataRequestTopic wanted) {
        return isById(wanted) ? "id " + wanted.topicId() : "name " + wanted.name();
    }

    /** Returns the cost of the response, in partitions. */
    private long size(Call call, @Nullable List<MetadataRequestTopic> wanted) {
        return wanted == null
                ? core.image().topics().partitions()
                : wanted.stream()
                        .map(one -> topic(call, one))
                        .mapToLong(topic ->
                                topic == null ? ERROR_COST : topic.partitions().size())
                        .sum();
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

    /**
     * @param wanted null: all topics
     * @param notCreated the faults of topics that could not be created, by name
     */
    private MetadataResponseData answer(
            MetadataRequestData request,
            Call call,
            @Nullable List<MetadataRequestTopic> wanted,
            Map<String, Fault> notCreated) {
        MetadataResponseData response =
                new MetadataResponseData().setClusterId(core.clusterId()).setControllerId(core.controller());
        Map<Integer, Seats> seats = new HashMap<>();
        if (wanted == null) {
            core.topics(call).stream()
                    .filter(topic -> isVisible(call, topic))
                    .forEach(topic -> response.topics().add(described(topic, seats)));
        } else {
            wanted.forEach(topic -> response.topics().add(find(call, topic, notCreated, seats)));
        }
        addBrokers(response, seats.values());
        if (request.includeTopicAuthorizedOperations()) {
            response.topics().stream()
                    .filter(topic -> topic.errorCode() == KafkaError.NONE)
                    .forEach(topic -> topic.setTopicAuthorizedOperations(
                            AuthorizedOperations.ofTopic(call.caller(), topic.name())));
        }
        if (request.includeClusterAuthorizedOperations()) {
            response.setClusterAuthorizedOperations(AuthorizedOperations.ofCluster(call.caller()));
        }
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
            Call call, MetadataRequestTopic wanted, Map<String, Fault> notCreated, Map<Integer, Seats> seats) {
        if (isById(wanted)) {
            Topic topic = topic(call, wanted);
            return topic == null
                            || !call.caller().mayOrReport(Operation.DESCRIBE, Resource.topic(topic.name()))
                            || topic.state() != Topic.State.LIVE
                    ? ResponseItems.metadata().setTopicId(wanted.topicId()).setErrorCode(KafkaError.UNKNOWN_TOPIC_ID)
                    : described(topic, seats);
        }
        Fault refused = notCreated.get(wanted.name());
        ItemResult<Topic> found = refused == null
                ? ItemResult.attempt(() -> core.liveTopic(call, wanted.name()))
                : ItemResult.failed(refused);
        Fault fault = found.fault();
        return fault == null
                ? described(found.get(), seats)
                : ResponseItems.metadata().setName(wanted.name()).setErrorCode(code(fault.code()));
    }

    private static short code(ErrorCode error) {
        return switch (error) {
            // Clients ask again after this error, also if the creation has timed out.
            case TOPIC_NOT_READY, SHARD_UNAVAILABLE, DEADLINE_EXCEEDED, UNKNOWN_OUTCOME ->
                KafkaError.LEADER_NOT_AVAILABLE;
            case QUOTA_EXCEEDED -> KafkaError.POLICY_VIOLATION;
            default -> ErrorTable.code(error, ErrorTable.Family.READ, false);
        };
    }

    /**
     * Creates topics with placement MODULO, so that Java's Kafka producers and Millrace's assign a key to the same
     * partition. Returns the faults of those that do not exist afterwards, by name.
     */
    private Map<String, Fault> createMissing(Call call, List<MetadataRequestTopic> wanted) {
        int partitions = core.config().defaults().kafkaPartitions();
        List<String> names = wanted.stream()
                .filter(topic -> isMissing(call, topic))
                .map(MetadataRequestTopic::name)
                .toList();
        Map<String, Fault> faults = new HashMap<>(ExpectedTopics.faults(core.core(), call.caller(), names));
        List<Topics.Request> missing = names.stream()
                .filter(name -> !faults.containsKey(name))
                .map(name -> new Topics.Request(
                        name, name.equals(SchemasTopic.NAME) ? 1 : partitions, 0, Placement.MODULO, Map.of(), ""))
                .toList();
        List<ItemResult<Topic>> results =
                core.core().topics().createAll(call.caller(), missing, false, core.deadline(0));
        for (int i = 0; i < missing.size(); i++) {
            Fault fault = results.get(i).fault();
            if (fault != null && fault.code() != ErrorCode.TOPIC_ALREADY_EXISTS) {
                faults.put(missing.get(i).name(), fault);
            }
        }
        return faults;
    }

    /** The replicas of a shard, which all its partitions have in common. */
    private record Seats(
            @Nullable Leader leader, List<Integer> replicas, List<Integer> inSync, List<Integer> offline) {}

    private Seats seats(int shard) {
        Leader leader = core.reachableLeader(shard);
        int broker = leader == null ? KafkaCore.NONE : leader.broker();
        List<Integer> offline = core.offline(shard, broker);
        return new Seats(leader, core.replicas(shard), core.inSync(shard, broker, offline), offline);
    }

    /** @param seats of the shards that the response names already */
    private MetadataResponseTopic described(Topic topic, Map<Integer, Seats> seats) {
        MetadataResponseTopic described =
                ResponseItems.metadata().setName(topic.name()).setTopicId(KafkaCore.id(topic));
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
