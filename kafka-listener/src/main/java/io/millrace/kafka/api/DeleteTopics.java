package io.millrace.kafka.api;

import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.error.FaultException;
import io.millrace.kafka.api.call.Call;
import io.millrace.kafka.fault.ErrorTable;
import io.millrace.kafka.fault.KafkaError;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DeleteTopicsRequestData.DeleteTopicState;
import org.apache.kafka.common.message.DeleteTopicsResponseData;
import org.apache.kafka.common.message.DeleteTopicsResponseData.DeletableTopicResult;

/** Deletes topics, by name or by id. */
record DeleteTopics(KafkaCore core) implements Api.Handler<DeleteTopicsRequestData> {
    private static final int FIRST_WITH_MESSAGES = 5;

    @Override
    public CompletableFuture<DeleteTopicsResponseData> answer(DeleteTopicsRequestData request, Call call) {
        return KafkaCore.run(core.calls(), () -> {
            DeleteTopicsResponseData response = new DeleteTopicsResponseData();
            long deadline = core.deadline(request.timeoutMs());
            // Older versions contain names only.
            request.topicNames()
                    .forEach(name ->
                            response.responses().add(delete(call, new DeleteTopicState().setName(name), deadline)));
            request.topics().forEach(topic -> response.responses().add(delete(call, topic, deadline)));
            return response;
        });
    }

    private DeletableTopicResult delete(Call call, DeleteTopicState wanted, long deadline) {
        UUID id = KafkaCore.id(wanted.topicId());
        Topic found = id == null ? null : core.topic(call, id);
        boolean isVisible = found != null && call.caller().may(Operation.DESCRIBE, Resource.topic(found.name()));
        Topic byId = isVisible ? found : null;
        DeletableTopicResult result = new DeletableTopicResult()
                .setName(byId == null ? wanted.name() : byId.name())
                .setTopicId(wanted.topicId());
        if (id != null && byId == null) {
            return result.setErrorCode(KafkaError.UNKNOWN_TOPIC_ID);
        }
        try {
            core.core().topics().delete(call.caller(), byId == null ? wanted.name() : byId.name(), deadline);
            return result;
        } catch (FaultException e) {
            result.setErrorCode(ErrorTable.code(e.fault().code(), ErrorTable.Family.ADMIN, id != null));
            return call.version() < FIRST_WITH_MESSAGES
                    ? result
                    : result.setErrorMessage(e.fault().message());
        }
    }
}
