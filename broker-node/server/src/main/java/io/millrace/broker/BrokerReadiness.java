package io.millrace.broker;

import io.millrace.broker.member.ActiveMember;
import io.millrace.broker.member.OwnReplicas;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.ops.Readiness;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Whether a started broker takes requests, and if not, why. Thread safe.
 *
 * @param member null: the broker is standalone
 */
record BrokerReadiness(
        int self,
        OwnReplicas own,
        Partitions partitions,
        @Nullable ActiveMember member) {
    Readiness.State look() {
        List<String> reasons = new ArrayList<>();
        int ready = 0;
        Map<Integer, String> quarantined = own.shards().quarantined();
        for (int shard : own.shards().ids()) {
            if (member == null ? own.leads(shard) : member.isReady(shard)) {
                ready++;
            } else if (member == null && !quarantined.containsKey(shard)) {
                reasons.add("shard/" + shard + (shard == 0 ? " (metadata)" : "") + " has no ready leader here");
            }
        }
        quarantined.forEach((id, why) -> reasons.add("shard/" + id + " is quarantined: " + why));
        if (member != null) {
            reasons.addAll(member.reasons());
        } else if (!partitions.image().brokers().containsKey(self)) {
            reasons.add("the broker is not registered yet");
        }
        return new Readiness.State(ready, own.shards().ids().size(), 0, reasons);
    }
}
