package io.millrace.kafka.api;

import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.routing.ItemResult;
import io.millrace.broker.metadata.topic.Topics;
import io.millrace.error.Fault;
import io.millrace.kafka.api.call.Call;
import io.millrace.kafka.api.message.Distinct;
import io.millrace.kafka.api.message.RefusalException;
import io.millrace.kafka.api.message.ResponseItems;
import io.millrace.kafka.api.message.TopicBatch;
import io.millrace.kafka.fault.ErrorTable;
import io.millrace.kafka.fault.KafkaError;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DeleteTopicsRequestData.DeleteTopicState;
import org.apache.kafka.common.message.DeleteTopicsResponseData;
import org.apache.kafka.common.message.DeleteTopicsResponseData.DeletableTopicResult;
import org.jspecify.annotations.Nullable;

/** Deletes topics, by name or by id. */
record DeleteTopics(KafkaCore core) implements Api.Handler<DeleteTopicsRequestData> {
    private static final int FIRST_WITH_MESSAGES = 5;

    @Override
    public CompletableFuture<DeleteTopicsResponseData> answer(DeleteTopicsRequestData request, Call call) {
        return core.call(request.topics().size() + (long) request.topicNames().size(), () -> {
            List<Target> targets = new ArrayList<>();
            // Older versions contain names only.
            request.topicNames().forEach(name -> targets.add(new Target(name, Uuid.ZERO_UUID)));
            request.topics().forEach(topic -> targets.add(target(call, topic)));
            DeleteTopicsResponseData response = new DeleteTopicsResponseData();
            Batch batch = new Batch(core, call, core.deadline(request.timeoutMs()));
            response.responses().addAll(batch.run(new Distinct<>(targets, Target::key)));
            return response;
        });
    }

    /**
     * @param name null: the id is unknown, or the request has neither
     * @param id zero: the request has the name
     */
    private record Target(@Nullable String name, Uuid id) {
        boolean isById() {
            return KafkaCore.id(id) != null;
        }

        String key() {
            return name == null ? "id " + id : "name " + name;
        }
    }

    private Target target(Call call, DeleteTopicState wanted) {
        UUID id = KafkaCore.id(wanted.topicId());
        if (id == null) {
            return new Target(wanted.name(), wanted.topicId());
        }
        Topic found = core.topic(call, id);
        return new Target(
                found != null && call.caller().mayOrReport(Operation.DESCRIBE, Resource.topic(found.name()))
                        ? found.name()
                        : null,
                wanted.topicId());
    }

    private record Batch(KafkaCore core, Call call, long deadline)
            implements TopicBatch<Target, Topics.Deletion, DeletableTopicResult> {
        @Override
        public RefusalException refusal(Target target, Fault fault) {
            return new RefusalException(
                    ErrorTable.code(fault.code(), ErrorTable.Family.ADMIN, target.isById()), fault.message());
        }

        @Override
        public Topics.Deletion check(Target target) throws RefusalException {
            String name = target.name();
            if (name == null) {
                throw target.isById()
                        ? new RefusalException(KafkaError.UNKNOWN_TOPIC_ID, "No topic with this ID exists.")
                        : new RefusalException(
                                KafkaError.INVALID_REQUEST, "The request must specify a topic name or a topic ID.");
            }
            return new Topics.Deletion(name, KafkaCore.id(target.id()));
        }

        @Override
        public List<ItemResult<Topic>> execute(List<Topics.Deletion> deletions) {
            return core.core().topics().deleteAll(call.caller(), deletions, deadline);
        }

        @Override
        public DeletableTopicResult succeeded(Target target, Topic topic) {
            return ResponseItems.deletedTopic().setName(target.name()).setTopicId(target.id());
        }

        @Override
        public DeletableTopicResult failed(Target target, RefusalException refusal) {
            return ResponseItems.deletedTopic()
                    .setName(target.name())
                    .setTopicId(target.id())
                    .setErrorCode(refusal.error())
                    .setErrorMessage(call.version() < FIRST_WITH_MESSAGES ? null : refusal.getMessage());
        }
    }
}
