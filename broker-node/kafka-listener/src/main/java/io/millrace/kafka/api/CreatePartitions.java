package io.millrace.kafka.api;

import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.routing.ItemResult;
import io.millrace.broker.metadata.topic.GrowthRules;
import io.millrace.broker.metadata.topic.Topics;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.kafka.api.call.Call;
import io.millrace.kafka.api.message.Assignments;
import io.millrace.kafka.api.message.Distinct;
import io.millrace.kafka.api.message.RefusalException;
import io.millrace.kafka.api.message.TopicBatch;
import io.millrace.kafka.fault.KafkaError;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.CreatePartitionsRequestData;
import org.apache.kafka.common.message.CreatePartitionsRequestData.CreatePartitionsAssignment;
import org.apache.kafka.common.message.CreatePartitionsRequestData.CreatePartitionsTopic;
import org.apache.kafka.common.message.CreatePartitionsResponseData;
import org.apache.kafka.common.message.CreatePartitionsResponseData.CreatePartitionsTopicResult;

/** Adds partitions to topics. */
record CreatePartitions(KafkaCore core) implements Api.Handler<CreatePartitionsRequestData> {
    @Override
    public CompletableFuture<CreatePartitionsResponseData> answer(CreatePartitionsRequestData request, Call call) {
        return core.call(
                request.topics().size(),
                () -> new CreatePartitionsResponseData()
                        .setResults(new Batch(core, request, call)
                                .run(new Distinct<>(request.topics(), CreatePartitionsTopic::name))));
    }

    private record Batch(KafkaCore core, CreatePartitionsRequestData request, Call call)
            implements TopicBatch<CreatePartitionsTopic, Topics.Increase, CreatePartitionsTopicResult> {
        @Override
        public Topics.Increase check(CreatePartitionsTopic wanted) throws RefusalException {
            Topic topic = core.core().partitions().topic(call.caller(), wanted.name());
            int now = topic.partitions().size();
            if (wanted.count() <= now) {
                throw new RefusalException(
                        KafkaError.INVALID_PARTITIONS,
                        wanted.count() == now
                                ? "Topic already has " + now + " partition(s)."
                                : "The topic " + wanted.name() + " currently has " + now + " partition(s); "
                                        + wanted.count() + " would not be an increase.");
            }
            List<CreatePartitionsAssignment> assigned = wanted.assignments();
            if (assigned != null && !assigned.isEmpty()) {
                if (assigned.size() != wanted.count() - now) {
                    throw Assignments.invalid("The request adds " + (wanted.count() - now)
                            + " partition(s), but contains " + assigned.size() + " assignment(s).");
                }
                List<List<Integer>> brokers = assigned.stream()
                        .map(CreatePartitionsAssignment::brokerIds)
                        .toList();
                // Clients see the replicas of the shards, which may be more than the topic was created with.
                int replication = brokers.get(0).size() == topic.replication()
                        ? topic.replication()
                        : core.image().replication();
                Assignments.check(brokers, replication, core.image());
            }
            return new Topics.Increase(wanted.name(), wanted.count(), GrowthRules.Consent.KAFKA);
        }

        @Override
        public List<ItemResult<Topic>> execute(List<Topics.Increase> increases) {
            return core.core()
                    .topics()
                    .addAllPartitions(
                            call.caller(), increases, request.validateOnly(), core.deadline(request.timeoutMs()));
        }

        /** Each INVALID_REQUEST of the core says why the topic cannot have this number of partitions. */
        @Override
        public RefusalException refusal(CreatePartitionsTopic wanted, Fault fault) {
            return fault.code() == ErrorCode.INVALID_REQUEST
                    ? new RefusalException(KafkaError.INVALID_PARTITIONS, fault.message())
                    : RefusalException.of(wanted.name(), fault);
        }

        @Override
        public CreatePartitionsTopicResult succeeded(CreatePartitionsTopic wanted, Topic topic) {
            return new CreatePartitionsTopicResult().setName(wanted.name());
        }

        @Override
        public CreatePartitionsTopicResult failed(CreatePartitionsTopic wanted, RefusalException refusal) {
            return new CreatePartitionsTopicResult()
                    .setName(wanted.name())
                    .setErrorCode(refusal.error())
                    .setErrorMessage(refusal.getMessage());
        }
    }
}
