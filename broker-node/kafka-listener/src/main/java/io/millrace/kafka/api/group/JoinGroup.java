package io.millrace.kafka.api.group;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.millrace.error.ErrorCode;
import io.millrace.kafka.api.Api;
import io.millrace.kafka.api.KafkaCore;
import io.millrace.kafka.api.call.Call;
import io.millrace.kafka.fault.KafkaError;
import io.millrace.kafka.group.KafkaGroupCoordinator;
import io.millrace.kafka.group.state.Action;
import io.millrace.kafka.group.state.Join;
import io.millrace.kafka.group.state.Snapshot;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.JoinGroupResponseData.JoinGroupResponseMember;

/** Adds a member to a group. The response waits until the group's rebalance begins its next phase. */
record JoinGroup(KafkaCore core, KafkaGroupCoordinator groups) implements Api.Handler<JoinGroupRequestData> {
    private static final int FIRST_WITH_REBALANCE_TIMEOUT = 1;
    private static final int FIRST_WITH_REQUIRED_ID = 4;
    private static final int FIRST_WITH_PROTOCOL_TYPE = 7;
    private static final int FIRST_WITH_SKIPPED_ASSIGNMENT = 9;
    private static final int SHORTEST_SESSION_MILLIS = 1_000;
    private static final int LONGEST_SESSION_MILLIS = 1_800_000;

    @Override
    public CompletableFuture<JoinGroupResponseData> answer(JoinGroupRequestData request, Call call) {
        String instance = GroupFaults.orEmpty(request.groupInstanceId());
        short version = call.version();
        String memberId = request.memberId();
        if (request.groupId().isEmpty()) {
            return CompletableFuture.completedFuture(failed(KafkaError.INVALID_GROUP_ID, memberId, version));
        }
        if (request.sessionTimeoutMs() < SHORTEST_SESSION_MILLIS
                || request.sessionTimeoutMs() > LONGEST_SESSION_MILLIS) {
            return CompletableFuture.completedFuture(failed(KafkaError.INVALID_SESSION_TIMEOUT, memberId, version));
        }
        String client = GroupFaults.printable(call.clientId());
        Snapshot.Member member = new Snapshot.Member(
                request.memberId(),
                instance,
                client,
                call.address(),
                request.sessionTimeoutMs(),
                call.version() < FIRST_WITH_REBALANCE_TIMEOUT
                        ? request.sessionTimeoutMs()
                        : Math.max(0, request.rebalanceTimeoutMs()),
                protocols(request),
                ByteString.EMPTY);
        String newId = (instance.isEmpty() ? client : GroupFaults.printable(instance)) + "-" + UUID.randomUUID();
        return groups.join(
                        call.login(),
                        request.groupId(),
                        number -> new Join(
                                number,
                                request.protocolType(),
                                member,
                                newId,
                                call.version() >= FIRST_WITH_REQUIRED_ID,
                                call.version() >= FIRST_WITH_SKIPPED_ASSIGNMENT))
                .thenCompose(joined -> LargeResponses.build(core, call, bytes(joined), () -> response(joined, call)))
                .exceptionally(failure -> failed(
                        GroupFaults.code(failure, "") == ErrorCode.GROUP_HAS_MEMBERS
                                ? KafkaError.INCONSISTENT_GROUP_PROTOCOL
                                : GroupFaults.code(failure),
                        memberId,
                        version));
    }

    private static long bytes(Action.Joined joined) {
        return joined.members().stream()
                .mapToLong(one -> (long) one.id().length()
                        + one.instance().length()
                        + one.metadata(joined.protocol()).size())
                .sum();
    }

    private static List<Snapshot.Protocol> protocols(JoinGroupRequestData request) {
        List<Snapshot.Protocol> protocols = new ArrayList<>();
        request.protocols()
                .forEach(one -> protocols.add(
                        new Snapshot.Protocol(one.name(), UnsafeByteOperations.unsafeWrap(one.metadata()))));
        return protocols;
    }

    private static JoinGroupResponseData failed(short error, String memberId, short version) {
        JoinGroupResponseData response =
                new JoinGroupResponseData().setErrorCode(error).setMemberId(memberId);
        return response.setProtocolName(version < FIRST_WITH_PROTOCOL_TYPE ? "" : null);
    }

    private static JoinGroupResponseData response(Action.Joined joined, Call call) {
        boolean isNamed = joined.error() == KafkaError.NONE || call.version() < FIRST_WITH_PROTOCOL_TYPE;
        return new JoinGroupResponseData()
                .setErrorCode(joined.error())
                .setGenerationId(joined.generation())
                .setProtocolType(isNamed ? joined.protocolType() : null)
                .setProtocolName(isNamed ? joined.protocol() : null)
                .setLeader(joined.leader())
                .setMemberId(joined.memberId())
                .setSkipAssignment(joined.skipAssignment())
                .setMembers(joined.members().stream()
                        .map(one -> new JoinGroupResponseMember()
                                .setMemberId(one.id())
                                .setGroupInstanceId(one.instance().isEmpty() ? null : one.instance())
                                .setMetadata(one.metadata(joined.protocol()).toByteArray()))
                        .toList());
    }
}
