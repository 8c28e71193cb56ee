package io.millrace.kafka.api.group;

import io.millrace.broker.group.GroupSummary;
import io.millrace.kafka.api.Api;
import io.millrace.kafka.api.KafkaCore;
import io.millrace.kafka.api.call.Call;
import io.millrace.kafka.group.KafkaGroupCoordinator;
import io.millrace.kafka.group.state.KafkaGroup;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.message.ListGroupsResponseData.ListedGroup;

/** Lists the groups that this broker coordinates, those of the native protocol too. */
record ListGroups(KafkaCore core, KafkaGroupCoordinator groups) implements Api.Handler<ListGroupsRequestData> {
    private static final String CLASSIC = "classic";

    @Override
    public CompletableFuture<ListGroupsResponseData> answer(ListGroupsRequestData request, Call call) {
        return groups.states(call.caller())
                .thenCompose(states -> KafkaCore.run(core.calls(), () -> list(request, call, states)))
                .exceptionally(failure -> new ListGroupsResponseData().setErrorCode(GroupFaults.code(failure)));
    }

    private ListGroupsResponseData list(
            ListGroupsRequestData request, Call call, Map<String, KafkaGroup.State> states) {
        Predicate<String> hasType = filter(request.typesFilter());
        Predicate<String> isWanted = filter(request.statesFilter());
        return new ListGroupsResponseData()
                .setGroups(core.core().groups().look().ledHere(call.caller(), core.deadline(0)).stream()
                        .map(group -> listed(group, states))
                        .filter(group -> hasType.test(group.groupType()) && isWanted.test(group.groupState()))
                        .toList());
    }

    private static ListedGroup listed(GroupSummary group, Map<String, KafkaGroup.State> states) {
        KafkaGroup.State state = group.isClassic() && !group.isShare() ? states.get(group.name()) : null;
        return new ListedGroup()
                .setGroupId(group.name())
                .setProtocolType(group.protocolType())
                .setGroupState(state == null ? state(group) : DescribeGroups.state(state))
                .setGroupType(group.usesConsumerProtocol() ? group.protocol() : CLASSIC);
    }

    private static String state(GroupSummary group) {
        return group.isShare() && group.members() > 0 ? "Stable" : DescribeGroups.state(group.state());
    }

    private static Predicate<String> filter(List<String> values) {
        Set<String> wanted = values.stream().map(ListGroups::normalized).collect(Collectors.toSet());
        return value -> wanted.isEmpty() || wanted.contains(normalized(value));
    }

    private static String normalized(String value) {
        return value.trim().toLowerCase(Locale.ROOT);
    }
}
