package io.millrace.kafka.api.group;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.millrace.kafka.api.Api;
import io.millrace.kafka.api.KafkaCore;
import io.millrace.kafka.api.call.Call;
import io.millrace.kafka.fault.KafkaError;
import io.millrace.kafka.group.KafkaGroupCoordinator;
import io.millrace.kafka.group.state.Action;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.message.SyncGroupResponseData;

/** Returns the assignment of a member, once the leader's assignment is stored. */
record SyncGroup(KafkaCore core, KafkaGroupCoordinator groups) implements Api.Handler<SyncGroupRequestData> {
    @Override
    public CompletableFuture<SyncGroupResponseData> answer(SyncGroupRequestData request, Call call) {
        Map<String, ByteString> assignments = new HashMap<>();
        request.assignments()
                .forEach(one -> assignments.put(one.memberId(), UnsafeByteOperations.unsafeWrap(one.assignment())));
        return groups.sync(
                        call.login(),
                        request.groupId(),
                        request.memberId(),
                        GroupFaults.orEmpty(request.groupInstanceId()),
                        request.generationId(),
                        GroupFaults.orEmpty(request.protocolType()),
                        GroupFaults.orEmpty(request.protocolName()),
                        assignments)
                .thenCompose(synced ->
                        LargeResponses.build(core, call, synced.assignment().size(), () -> response(synced)))
                .exceptionally(failure -> new SyncGroupResponseData().setErrorCode(GroupFaults.code(failure)));
    }

    private static SyncGroupResponseData response(Action.Synced synced) {
        boolean isNamed = synced.error() == KafkaError.NONE;
        return new SyncGroupResponseData()
                .setErrorCode(synced.error())
                .setProtocolType(isNamed ? synced.protocolType() : null)
                .setProtocolName(isNamed ? synced.protocol() : null)
                .setAssignment(synced.assignment().toByteArray());
    }
}
