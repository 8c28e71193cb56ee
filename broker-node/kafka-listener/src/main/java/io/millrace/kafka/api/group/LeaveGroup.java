package io.millrace.kafka.api.group;

import io.millrace.kafka.api.Api;
import io.millrace.kafka.api.call.Call;
import io.millrace.kafka.group.KafkaGroupCoordinator;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.message.LeaveGroupRequestData.MemberIdentity;
import org.apache.kafka.common.message.LeaveGroupResponseData;
import org.apache.kafka.common.message.LeaveGroupResponseData.MemberResponse;

/** Removes members from a group. */
record LeaveGroup(KafkaGroupCoordinator groups) implements Api.Handler<LeaveGroupRequestData> {
    private static final int FIRST_WITH_MANY_MEMBERS = 3;

    @Override
    public CompletableFuture<LeaveGroupResponseData> answer(LeaveGroupRequestData request, Call call) {
        boolean isOne = call.version() < FIRST_WITH_MANY_MEMBERS;
        List<MemberIdentity> leaving =
                isOne ? List.of(new MemberIdentity().setMemberId(request.memberId())) : request.members();
        return groups.leave(
                        call.caller(),
                        request.groupId(),
                        leaving.stream()
                                .map(one -> new KafkaGroupCoordinator.Leaving(
                                        one.memberId(), GroupFaults.orEmpty(one.groupInstanceId())))
                                .toList())
                .handle((errors, failure) -> {
                    if (failure != null) {
                        return new LeaveGroupResponseData().setErrorCode(GroupFaults.code(failure));
                    }
                    if (isOne) {
                        return new LeaveGroupResponseData().setErrorCode(errors.get(0));
                    }
                    List<MemberResponse> members = new ArrayList<>();
                    for (int i = 0; i < leaving.size(); i++) {
                        members.add(new MemberResponse()
                                .setMemberId(leaving.get(i).memberId())
                                .setGroupInstanceId(leaving.get(i).groupInstanceId())
                                .setErrorCode(errors.get(i)));
                    }
                    return new LeaveGroupResponseData().setMembers(members);
                });
    }
}
