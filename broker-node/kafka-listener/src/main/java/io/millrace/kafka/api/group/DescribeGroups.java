package io.millrace.kafka.api.group;

import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.broker.group.ClassicGroups;
import io.millrace.broker.group.GroupInspector;
import io.millrace.broker.group.GroupSummary;
import io.millrace.broker.group.state.GroupView;
import io.millrace.broker.metadata.routing.Waiting;
import io.millrace.broker.name.GroupName;
import io.millrace.error.ErrorCode;
import io.millrace.error.FaultException;
import io.millrace.kafka.api.Api;
import io.millrace.kafka.api.KafkaCore;
import io.millrace.kafka.api.call.Call;
import io.millrace.kafka.api.message.AuthorizedOperations;
import io.millrace.kafka.fault.KafkaError;
import io.millrace.kafka.group.KafkaGroupCoordinator;
import io.millrace.kafka.group.state.ConsumerProtocol;
import io.millrace.kafka.group.state.KafkaGroup;
import io.millrace.kafka.group.state.Snapshot;
import io.millrace.protocol.Faults;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.message.DescribeGroupsResponseData.DescribedGroup;
import org.apache.kafka.common.message.DescribeGroupsResponseData.DescribedGroupMember;
import org.jspecify.annotations.Nullable;

/** Describes classic and native groups with their members. */
record DescribeGroups(KafkaCore core, KafkaGroupCoordinator groups) implements Api.Handler<DescribeGroupsRequestData> {
    private static final int FIRST_WITH_NOT_FOUND = 6;

    @Override
    public CompletableFuture<DescribeGroupsResponseData> answer(DescribeGroupsRequestData request, Call call) {
        long deadline = core.deadline(0);
        return KafkaCore.run(
                core.calls(),
                () -> new DescribeGroupsResponseData()
                        .setGroups(request.groups().stream()
                                .distinct()
                                .map(name -> describe(call, name, request.includeAuthorizedOperations(), deadline))
                                .toList()));
    }

    private DescribedGroup describe(Call call, String name, boolean withOperations, long deadline) {
        DescribedGroup group;
        try {
            KafkaGroupCoordinator.View view = view(call, name, deadline);
            group = view == null ? nativeGroup(call, name, deadline) : classic(call, name, view);
        } catch (FaultException e) {
            return new DescribedGroup().setGroupId(name).setErrorCode(GroupFaults.code(e));
        }
        return withOperations && group.errorCode() == KafkaError.NONE
                ? group.setAuthorizedOperations(AuthorizedOperations.ofGroup(call.caller(), name))
                : group;
    }

    /** Returns a Kafka group; null: there is none. Names of other groups do not occupy the coordinator's thread. */
    KafkaGroupCoordinator.@Nullable View view(Call call, String name, long deadline) {
        if (deadline - core.nanos().getAsLong() <= 0) {
            throw Faults.failed(ErrorCode.DEADLINE_EXCEEDED, "", "Timed out while describing earlier groups.");
        }
        ClassicGroups classic = core.core().groups().classic();
        classic.check(call.caller(), Operation.DESCRIBE, name);
        return classic.exists(call.caller().qualify(name))
                ? Waiting.await(groups.view(call.caller(), name), GroupName.resource(name), deadline, core.nanos())
                : null;
    }

    /** During a rebalance the protocol, the subscriptions and the assignments are about to change, and are omitted. */
    private static DescribedGroup classic(Call call, String name, KafkaGroupCoordinator.View view) {
        if (!(view.snapshot() instanceof Snapshot snapshot)) {
            return notFound(call, name, view.snapshot().isShare() ? "is a share group" : "uses the consumer protocol");
        }
        boolean isStable = view.state() == KafkaGroup.State.STABLE;
        List<DescribedGroupMember> members = new ArrayList<>();
        for (Snapshot.Member one : snapshot.members()) {
            DescribedGroupMember member = new DescribedGroupMember()
                    .setMemberId(one.id())
                    .setGroupInstanceId(one.instance().isEmpty() ? null : one.instance())
                    .setClientId(one.clientId())
                    .setClientHost(host(call, name, one.host()));
            if (isStable) {
                member.setMemberMetadata(one.metadata(snapshot.protocol()).toByteArray())
                        .setMemberAssignment(one.assignment().toByteArray());
            }
            members.add(member);
        }
        return new DescribedGroup()
                .setGroupId(name)
                .setGroupState(state(view.state()))
                .setProtocolType(snapshot.protocolType())
                .setProtocolData(isStable ? snapshot.protocol() : "")
                .setMembers(members);
    }

    private DescribedGroup nativeGroup(Call call, String name, long deadline) {
        DescribedGroup result = new DescribedGroup().setGroupId(name);
        GroupInspector.Description group;
        try {
            group = core.core().groups().look().members(call.caller(), name, deadline);
        } catch (FaultException e) {
            if (!GroupFaults.isUnknown(e.fault(), name)) {
                throw e;
            }
            return notFound(call, name, "not found");
        }
        return result.setGroupState(state(group.summary().state()))
                .setProtocolType(group.summary().protocolType())
                .setMembers(members(call, name, group.view()));
    }

    private static DescribedGroup notFound(Call call, String name, String reason) {
        DescribedGroup dead = new DescribedGroup().setGroupId(name).setGroupState("Dead");
        return call.version() < FIRST_WITH_NOT_FOUND
                ? dead
                : dead.setErrorCode(KafkaError.GROUP_ID_NOT_FOUND)
                        .setErrorMessage("Group " + GroupFaults.printable(name) + " " + reason + ".");
    }

    private static List<DescribedGroupMember> members(Call call, String group, @Nullable GroupView view) {
        List<DescribedGroupMember> members = new ArrayList<>();
        if (view == null) {
            return members;
        }
        for (GroupView.MemberView one : view.members()) {
            Map<String, List<Integer>> owned = new HashMap<>();
            for (GroupView.SeatView seat : view.partitions()) {
                if (one.id().equals(seat.owner())) {
                    owned.computeIfAbsent(seat.topic(), topic -> new ArrayList<>())
                            .add(seat.partition().number());
                }
            }
            members.add(new DescribedGroupMember()
                    .setMemberId(one.id().toString())
                    .setGroupInstanceId(
                            one.facts().instance().isEmpty()
                                    ? null
                                    : one.facts().instance())
                    .setClientId(one.facts().clientId())
                    .setClientHost(host(call, group, one.facts().host()))
                    .setMemberAssignment(ConsumerProtocol.assignment(owned)));
        }
        return members;
    }

    /** Returns the address of a member, for those who manage the group. */
    static String host(Call call, String group, String host) {
        return call.caller().may(Operation.ALTER, Resource.group(group)) ? "/" + host : "";
    }

    static String state(KafkaGroup.State state) {
        return switch (state) {
            case EMPTY -> "Empty";
            case PREPARING -> "PreparingRebalance";
            case COMPLETING -> "CompletingRebalance";
            case ASSIGNING -> "Assigning";
            case RECONCILING -> "Reconciling";
            case STABLE -> "Stable";
        };
    }

    static String state(GroupSummary.State state) {
        return switch (state) {
            case EMPTY -> "Empty";
            case HANDING_OVER -> "PreparingRebalance";
            case STABLE -> "Stable";
            case DELETING -> "Dead";
        };
    }
}
