package io.millrace.kafka.group.state;

import static io.millrace.kafka.fault.KafkaError.COORDINATOR_LOAD_IN_PROGRESS;
import static io.millrace.kafka.fault.KafkaError.GROUP_MAX_SIZE_REACHED;
import static io.millrace.kafka.fault.KafkaError.ILLEGAL_GENERATION;
import static io.millrace.kafka.fault.KafkaError.INCONSISTENT_GROUP_PROTOCOL;
import static io.millrace.kafka.fault.KafkaError.NONE;
import static io.millrace.kafka.fault.KafkaError.REBALANCE_IN_PROGRESS;
import static io.millrace.kafka.fault.KafkaError.UNKNOWN_MEMBER_ID;

import com.google.protobuf.ByteString;
import io.millrace.kafka.group.state.ConsumerMember.Subscription;
import io.millrace.kafka.group.state.ConsumerRoster.Entry;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Serves the classic members of a {@link ConsumerGroup}. A join is a step towards the member's target, a sync returns
 * its result, and a heartbeat requests a join when another step is possible. The member's epoch is its generation. No
 * member is the leader, so none runs its assignor.
 */
record ClassicMemberAdapter(ConsumerGroup group, ConsumerRoster members) {
    long growth(Join join) {
        ConsumerProtocol.Subscribed subscribed = subscribed(join);
        Entry known = members.find(join.member().id(), join.member().instance());
        return subscribed == null
                ? 0
                : ConsumerGroup.growth(known, updated(known, join, subscribed), ConsumerMember::heapBytes);
    }

    /** A new member receives its id with its generation, since the response does not wait for other members. */
    Action.Joined join(Join join, long now) {
        String id = join.member().id();
        short error = id.isEmpty() ? NONE : memberError(id, join.member().instance());
        if (error == NONE && members.size() == 0) {
            error = COORDINATOR_LOAD_IN_PROGRESS; // the group becomes classic once it is stored as empty
        }
        ConsumerProtocol.Subscribed subscribed = subscribed(join);
        if (error != NONE || subscribed == null) {
            return Action.Joined.failed(join.request(), error != NONE ? error : INCONSISTENT_GROUP_PROTOCOL, id);
        }
        Entry known = members.find(id, join.member().instance());
        ConsumerMember member = updated(known, join, subscribed);
        if (!group.fits(known, member)) {
            return Action.Joined.failed(join.request(), GROUP_MAX_SIZE_REACHED, id);
        }
        Entry entry = group.put(known, member, now);
        int epoch = group.reconcile(entry, member.holding().epoch(), subscribed::owns, now)
                .epoch();
        entry.startDeadline(now);
        return new Action.Joined(
                join.request(),
                NONE,
                epoch,
                ConsumerProtocol.TYPE,
                protocol(member.client()),
                "",
                member.id(),
                List.of(),
                false);
    }

    private static ConsumerProtocol.@Nullable Subscribed subscribed(Join join) {
        return join.protocolType().equals(ConsumerProtocol.TYPE)
                        && !join.member().protocols().isEmpty()
                ? ConsumerProtocol.readSubscription(
                        join.member().protocols().get(0).metadata())
                : null;
    }

    private ConsumerMember updated(@Nullable Entry known, Join join, ConsumerProtocol.Subscribed subscribed) {
        Snapshot.Member client = join.member().withOnly(protocol(join.member()));
        return group.updated(
                known,
                client.id().isEmpty() ? client.withId(join.newId()) : client,
                Subscription.of(subscribed.topics()));
    }

    private static String protocol(Snapshot.Member client) {
        return client.protocols().get(0).name();
    }

    Action.Synced sync(long request, String id, String instance, int generation, String type, String name, long now) {
        short error = currentError(id, instance, generation);
        Entry entry = members.find(id, instance);
        if (error != NONE || entry == null) {
            return Action.Synced.failed(request, error);
        }
        String protocol = protocol(entry.member().client());
        if ((!type.isEmpty() && !type.equals(ConsumerProtocol.TYPE)) || (!name.isEmpty() && !name.equals(protocol))) {
            return Action.Synced.failed(request, INCONSISTENT_GROUP_PROTOCOL);
        }
        OwnedPartitions holding = entry.member().holding();
        entry.lastRequest = now;
        entry.deadline = ConsumerRoster.NEVER;
        if (!holding.revoking().isEmpty()) {
            entry.startDeadline(now);
        }
        Map<String, List<Integer>> assigned = new HashMap<>();
        NamedPartition.byTopic(holding.assigned().keySet()).forEach(one -> assigned.put(one.name(), one.numbers()));
        return new Action.Synced(
                request,
                NONE,
                ConsumerProtocol.TYPE,
                protocol,
                ByteString.copyFrom(ConsumerProtocol.assignment(assigned)));
    }

    short heartbeat(String id, String instance, int generation, long now) {
        short error = currentError(id, instance, generation);
        Entry entry = members.find(id, instance);
        if (error != NONE || entry == null) {
            return error;
        }
        entry.lastRequest = now;
        OwnedPartitions holding = entry.member().holding();
        if (holding.revoking().isEmpty() && group.step(entry, partition -> true).equals(holding)) {
            return NONE;
        }
        entry.startDeadline(now);
        return REBALANCE_IN_PROGRESS;
    }

    private short memberError(String id, String instance) {
        return group.member(id) != null ? UNKNOWN_MEMBER_ID : members.error(id, instance);
    }

    private short currentError(String id, String instance, int generation) {
        short error = memberError(id, instance);
        Entry entry = members.find(id, instance);
        return error != NONE || entry == null || entry.member().holding().epoch() == generation
                ? error
                : ILLEGAL_GENERATION;
    }
}
