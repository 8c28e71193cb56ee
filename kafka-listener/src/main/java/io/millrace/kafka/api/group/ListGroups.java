package io.millrace.kafka.api.group;

import io.millrace.broker.group.GroupSummary;
import io.millrace.kafka.api.Api;
import io.millrace.kafka.api.KafkaCore;
import io.millrace.kafka.api.call.Call;
import io.millrace.kafka.group.Coordinator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.message.ListGroupsResponseData.ListedGroup;

/** Lists the groups that this broker coordinates, those of the native protocol too. */
record ListGroups(KafkaCore core, Coordinator groups) implements Api.Handler<ListGroupsRequestData> {
    private static final String CLASSIC = "Classic";

    @Override
    public CompletableFuture<ListGroupsResponseData> answer(ListGroupsRequestData request, Call call) {
        return groups.views(call.caller())
                .thenCompose(views -> KafkaCore.run(
                        core.calls(),
                        () -> new ListGroupsResponseData()
                                .setGroups(core.core().groups().look().ledHere(call.caller(), core.deadline(0)).stream()
                                        .map(group -> listed(group, views))
                                        .filter(group -> matches(request.statesFilter(), group.groupState())
                                                && matches(request.typesFilter(), group.groupType()))
                                        .toList())))
                .exceptionally(failure -> new ListGroupsResponseData().setErrorCode(GroupFaults.code(failure)));
    }

    private static ListedGroup listed(GroupSummary group, Map<String, Coordinator.View> views) {
        Coordinator.View view = views.get(group.name());
        return new ListedGroup()
                .setGroupId(group.name())
                .setProtocolType(view == null ? "consumer" : view.snapshot().protocolType())
                .setGroupState(view == null ? DescribeGroups.state(group.state()) : DescribeGroups.state(view.state()))
                .setGroupType(CLASSIC);
    }

    private static boolean matches(List<String> filter, String value) {
        return filter.isEmpty()
                || filter.stream().anyMatch(one -> one.toLowerCase(Locale.ROOT).equals(value.toLowerCase(Locale.ROOT)));
    }
}
