package io.millrace.broker.rpc.group;

import io.millrace.broker.group.GroupInspector;
import io.millrace.broker.group.GroupPartition;
import io.millrace.broker.metadata.routing.ItemResult;
import io.millrace.broker.metadata.routing.PositionStanding;
import io.millrace.broker.rpc.call.Callers;
import io.millrace.broker.rpc.call.Deadlines;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.v1.GroupLag;
import io.millrace.v1.ListGroupsResponse;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;

/** Adds the lag to a list of groups that this broker coordinates, as far as the time allows. Thread safe; blocks. */
record GroupLags(GroupInspector inspector, Deadlines deadlines) {
    private static final Duration WORK = Duration.ofSeconds(3);

    void addTo(ListGroupsResponse.Builder response) {
        long endNanos = deadlines.ofPartialResultAtMost(WORK);
        for (int i = 0; i < response.getGroupsCount() && deadlines.nanos().getAsLong() - endNanos < 0; i++) {
            String name = response.getGroups(i).getName();
            ItemResult<GroupLag> lag = ItemResult.attempt(() -> lag(name, endNanos));
            if (lag.fault() == null) {
                response.getGroupsBuilder(i).setLag(lag.get());
            }
        }
    }

    private GroupLag lag(String group, long deadlineNanos) {
        Map<String, PositionStanding.Lag> byTopic = new TreeMap<>();
        for (GroupPartition one :
                inspector.describe(Callers.current(), group, deadlineNanos).partitions()) {
            Fault fault = one.standing().fault();
            if (fault != null && fault.code() != ErrorCode.POSITION_NOT_READY) {
                throw fault.asException(); // a partial sum would look like less lag
            }
            byTopic.merge(one.topic(), one.standing().lag(), PositionStanding.Lag::and);
        }
        GroupLag.Builder wire = GroupLag.newBuilder();
        byTopic.forEach((topic, lag) -> wire.addTopicsBuilder()
                .setTopic(topic)
                .setRecords(lag.records())
                .setMillis(lag.millis()));
        return wire.build();
    }
}
