package io.millrace.broker.group.state;

import io.millrace.replication.state.PartitionId;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;

/** A member that does what {@code GroupService.Join} says it must, and nothing more. */
final class SimulatedMember {
    static final long NO_STREAM = -1;

    /** A partition's shard: the last claim, and by whom. */
    static final class Shard {
        long epoch;
        UUID owner = new UUID(0, 0);
    }

    final UUID id;
    final MemberFacts facts;
    final Map<PartitionId, Long> holds = new HashMap<>();
    final Set<PartitionId> claimed = new HashSet<>();
    private final Set<PartitionId> revoked = new HashSet<>();
    private final Map<PartitionId, Long> seen = new HashMap<>();

    /** What is on its way, each in order. */
    final Deque<GroupEvent> sent = new ArrayDeque<>();

    final Deque<GroupAction> coming = new ArrayDeque<>();
    long stream = NO_STREAM;
    long pingedAt;
    boolean isFrozen;
    boolean isOver;

    SimulatedMember(UUID id, MemberFacts facts) {
        this.id = id;
        this.facts = facts;
    }

    void connect(long next) {
        stream = next;
        sent.clear();
        coming.clear();
        List<Held> owned = new ArrayList<>();
        holds.forEach((partition, epoch) -> owned.add(new Held(partition, epoch)));
        sent.add(new GroupEvent.Joined(next, id, facts, owned));
    }

    /** It has not heard yet what it lost while it was away. */
    boolean isComingBack() {
        return sent.stream().anyMatch(GroupEvent.Joined.class::isInstance)
                || coming.stream().anyMatch(GroupAction.Welcome.class::isInstance);
    }

    void disconnect() {
        stream = NO_STREAM;
        coming.clear();
    }

    void ping(long nanos) {
        if (stream != NO_STREAM && nanos - pingedAt >= 2_000_000_000L) {
            pingedAt = nanos;
            sent.add(new GroupEvent.Pinged(stream, nanos, List.of()));
        }
    }

    void receive(GroupAction message) {
        if (message instanceof GroupAction.Welcome welcome) {
            holds.entrySet().removeIf(one -> !welcome.owned().contains(new Held(one.getKey(), one.getValue())));
            claimed.retainAll(holds.keySet());
            revoked.clear();
        } else if (message instanceof GroupAction.Assign assign) {
            assign.partitions().forEach(this::assigned);
        } else if (message instanceof GroupAction.Revoke revoke) {
            for (Held held : revoke.partitions()) {
                if (Long.valueOf(held.epoch()).equals(holds.get(held.partition()))) {
                    revoked.add(held.partition());
                }
            }
        } else if (message instanceof GroupAction.Fence) {
            holds.clear();
            claimed.clear();
            isOver = true;
        } else if (message instanceof GroupAction.End) {
            disconnect();
        }
    }

    private void assigned(Held held) {
        PartitionId partition = held.partition();
        if (Long.valueOf(held.epoch()).equals(holds.get(partition))) {
            revoked.remove(partition);
        } else if (seen.getOrDefault(partition, 0L) < held.epoch()) {
            seen.put(partition, held.epoch());
            holds.put(partition, held.epoch());
            claimed.remove(partition);
            revoked.remove(partition);
        }
    }

    /** Claims, commits or releases one partition; says whether it had anything to do but commit. */
    boolean work(PartitionId partition, Shard shard) {
        Long epoch = holds.get(partition);
        if (epoch == null) {
            return false;
        }
        if (revoked.contains(partition)) {
            drop(partition);
            sent.add(new GroupEvent.Released(stream, List.of(new Held(partition, epoch)), List.of()));
            return true;
        }
        boolean isNew = claimed.add(partition);
        if (isNew && (epoch > shard.epoch || (epoch == shard.epoch && id.equals(shard.owner)))) {
            shard.epoch = epoch;
            shard.owner = id;
        } else if (epoch != shard.epoch || !id.equals(shard.owner)) {
            drop(partition);
            sent.add(new GroupEvent.Released(stream, List.of(), List.of(new Held(partition, shard.epoch))));
            return true;
        }
        return isNew;
    }

    private void drop(PartitionId partition) {
        holds.remove(partition);
        claimed.remove(partition);
        revoked.remove(partition);
    }
}
