package io.millrace.kafka.api;

import io.millrace.broker.metadata.image.Placement;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.image.TopicChanges;
import io.millrace.broker.metadata.routing.ItemResult;
import io.millrace.broker.metadata.topic.Topics;
import io.millrace.error.Fault;
import io.millrace.kafka.api.call.Call;
import io.millrace.kafka.api.message.Assignments;
import io.millrace.kafka.api.message.Distinct;
import io.millrace.kafka.api.message.RefusalException;
import io.millrace.kafka.api.message.ResponseItems;
import io.millrace.kafka.api.message.TopicBatch;
import io.millrace.kafka.fault.KafkaError;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableReplicaAssignment;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.CreateTopicsResponseData.CreatableTopicConfigs;
import org.apache.kafka.common.message.CreateTopicsResponseData.CreatableTopicResult;
import org.jspecify.annotations.Nullable;

/**
 * Creates topics. Their placement is MODULO, so that Java's Kafka producers and Millrace's assign a key to the same
 * partition.
 */
record CreateTopics(KafkaCore core) implements Api.Handler<CreateTopicsRequestData> {
    private static final int FIRST_WITH_DETAILS = 5;

    @Override
    public CompletableFuture<CreateTopicsResponseData> answer(CreateTopicsRequestData request, Call call) {
        return core.call(request.topics().size(), () -> {
            CreateTopicsResponseData response = new CreateTopicsResponseData();
            response.topics()
                    .addAll(new Batch(core, request, call, new HashMap<>())
                            .run(new Distinct<>(request.topics(), CreatableTopic::name)));
            return response;
        });
    }

    /** @param configs the settings in the response, by those that were set: most topics share them */
    private record Batch(
            KafkaCore core,
            CreateTopicsRequestData request,
            Call call,
            Map<List<Map<String, String>>, List<CreatableTopicConfigs>> configs)
            implements TopicBatch<CreatableTopic, Topics.Request, CreatableTopicResult> {
        @Override
        public RefusalException refusal(CreatableTopic wanted, Fault fault) {
            return RefusalException.of(wanted.name(), fault);
        }

        @Override
        public Topics.Request check(CreatableTopic wanted) throws RefusalException {
            int partitions = wanted.numPartitions();
            int replication = wanted.replicationFactor();
            if (!wanted.assignments().isEmpty()) {
                replication = assignedReplication(wanted);
                partitions = wanted.assignments().size();
            }
            if (partitions == 0 || partitions < KafkaCore.NONE) {
                throw new RefusalException(
                        KafkaError.INVALID_PARTITIONS, "The number of partitions must be at least 1.");
            }
            if (replication == 0 || replication < KafkaCore.NONE) {
                throw new RefusalException(
                        KafkaError.INVALID_REPLICATION_FACTOR, "The replication factor must be at least 1.");
            }
            Map<String, @Nullable String> values = new HashMap<>();
            wanted.configs().forEach(config -> values.put(config.name(), config.value()));
            TopicChanges.Settings settings = SettingChanges.translate(core, values);
            return new Topics.Request(
                    wanted.name(),
                    partitions == KafkaCore.NONE ? core.config().defaults().kafkaPartitions() : partitions,
                    Math.max(0, replication),
                    Placement.MODULO,
                    settings.set(),
                    "",
                    settings.foreign());
        }

        /** Checks the assignment of a topic, and returns the number of replicas of each partition. */
        private int assignedReplication(CreatableTopic wanted) throws RefusalException {
            if (wanted.numPartitions() != KafkaCore.NONE || wanted.replicationFactor() != KafkaCore.NONE) {
                throw new RefusalException(
                        KafkaError.INVALID_REQUEST,
                        "With an assignment, the number of partitions and the replication factor must be -1.");
            }
            int[] numbers = wanted.assignments().stream()
                    .mapToInt(CreatableReplicaAssignment::partitionIndex)
                    .sorted()
                    .toArray();
            if (IntStream.range(0, numbers.length).anyMatch(i -> numbers[i] != i)) {
                throw Assignments.invalid(
                        "The assignment must list each partition exactly once, numbered consecutively from 0.");
            }
            List<List<Integer>> brokers = wanted.assignments().stream()
                    .map(CreatableReplicaAssignment::brokerIds)
                    .toList();
            Assignments.check(brokers, brokers.get(0).size(), core.image());
            return brokers.get(0).size();
        }

        @Override
        public List<ItemResult<Topic>> execute(List<Topics.Request> requests) {
            return core.core()
                    .topics()
                    .createAll(call.caller(), requests, request.validateOnly(), core.deadline(request.timeoutMs()));
        }

        @Override
        public CreatableTopicResult succeeded(CreatableTopic wanted, Topic topic) {
            CreatableTopicResult result = ResponseItems.createdTopic()
                    .setName(topic.name())
                    .setTopicId(KafkaCore.id(topic))
                    .setErrorMessage(null);
            if (call.version() < FIRST_WITH_DETAILS) {
                return result;
            }
            return result.setNumPartitions(topic.partitions().size())
                    .setReplicationFactor((short) topic.replication())
                    .setConfigs(configs.computeIfAbsent(
                            List.of(topic.config(), topic.foreignConfig()), set -> shown(topic)));
        }

        private List<CreatableTopicConfigs> shown(Topic topic) {
            return core.settings().shown(topic).values().stream()
                    .map(setting -> new CreatableTopicConfigs()
                            .setName(setting.name())
                            .setValue(setting.value())
                            .setConfigSource(setting.source().code()))
                    .toList();
        }

        @Override
        public CreatableTopicResult failed(CreatableTopic wanted, RefusalException refusal) {
            return ResponseItems.createdTopic()
                    .setName(wanted.name())
                    .setErrorCode(refusal.error())
                    .setErrorMessage(refusal.getMessage());
        }
    }
}
