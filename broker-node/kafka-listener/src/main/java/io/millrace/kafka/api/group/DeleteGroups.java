package io.millrace.kafka.api.group;

import io.millrace.broker.metadata.routing.RequestWorkers;
import io.millrace.error.FaultException;
import io.millrace.kafka.api.Api;
import io.millrace.kafka.api.KafkaCore;
import io.millrace.kafka.api.call.Call;
import io.millrace.kafka.api.message.ResponseItems;
import io.millrace.kafka.fault.KafkaError;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DeleteGroupsResponseData;

/** Deletes groups without members, with their positions. A name that is repeated has one result. */
record DeleteGroups(KafkaCore core) implements Api.Handler<DeleteGroupsRequestData> {
    @Override
    public CompletableFuture<DeleteGroupsResponseData> answer(DeleteGroupsRequestData request, Call call) {
        long deadline = core.deadline(0);
        return KafkaCore.run(core.calls(), () -> {
            List<String> names = request.groupsNames().stream().distinct().toList();
            DeleteGroupsResponseData response = new DeleteGroupsResponseData();
            RequestWorkers.each(
                            names,
                            name -> ResponseItems.deletedGroup()
                                    .setGroupId(name)
                                    .setErrorCode(delete(call, name, deadline)))
                    .forEach(one -> response.results().add(one.get()));
            return response;
        });
    }

    private short delete(Call call, String name, long deadline) {
        if (deadline - core.nanos().getAsLong() <= 0) {
            return KafkaError.COORDINATOR_NOT_AVAILABLE;
        }
        try {
            core.core().groups().admin().delete(call.caller(), name, false, deadline);
            return KafkaError.NONE;
        } catch (FaultException e) {
            return GroupFaults.isUnknown(e.fault(), name) ? KafkaError.GROUP_ID_NOT_FOUND : GroupFaults.code(e);
        }
    }
}
