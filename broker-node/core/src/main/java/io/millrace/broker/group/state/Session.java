package io.millrace.broker.group.state;

import io.millrace.replication.state.PartitionId;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;

/** A member, with an open stream or without one. Owned by {@link GroupState}. */
final class Session {
    /** The value of {@link #stream} while the member is disconnected. */
    static final long AWAY = -1;

    final UUID id;
    final MemberFacts facts;
    long stream;
    long heardAt;
    List<GroupEvent.InProgress> inHand = List.of();

    Session(UUID id, MemberFacts facts, long stream, long heardAt) {
        this.id = id;
        this.facts = facts;
        this.stream = stream;
        this.heardAt = heardAt;
    }

    /**
     * Creates the session of an owner that is known from another coordinator. {@code instance} empty: it has no
     * instance name.
     */
    static Session unseen(UUID id, String instance, long timeoutNanos, long nanos) {
        return new Session(id, new MemberFacts(instance, "", "", "", Set.of(), timeoutNanos, 0, false), AWAY, nanos);
    }

    boolean isAway() {
        return stream == AWAY;
    }

    GroupView.MemberView view(long nanos, int partitions) {
        Map<PartitionId, GroupEvent.InProgress> full = new HashMap<>();
        inHand.stream()
                .filter(one -> one.records() > 0 || one.parkedKeys() > 0)
                .forEach(one -> full.put(one.partition(), one));
        return new GroupView.MemberView(id, facts, !isAway(), nanos - heardAt, partitions, full);
    }
}
