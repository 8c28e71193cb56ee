package io.millrace.kafka.api.group;

import io.millrace.kafka.api.Api;
import io.millrace.kafka.api.call.Call;
import io.millrace.kafka.group.KafkaGroupCoordinator;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.HeartbeatResponseData;

/** Extends the session of a member, and notifies it of a rebalance. */
record Heartbeat(KafkaGroupCoordinator groups) implements Api.Handler<HeartbeatRequestData> {
    @Override
    public CompletableFuture<HeartbeatResponseData> answer(HeartbeatRequestData request, Call call) {
        return groups.heartbeat(
                        call.login(),
                        request.groupId(),
                        request.memberId(),
                        GroupFaults.orEmpty(request.groupInstanceId()),
                        request.generationId())
                .exceptionally(GroupFaults::code)
                .thenApply(error -> new HeartbeatResponseData().setErrorCode(error));
    }
}
