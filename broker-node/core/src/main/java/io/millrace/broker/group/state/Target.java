package io.millrace.broker.group.state;

import io.millrace.replication.state.PartitionId;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;

/** Computes which member is to own which partition, from the current state of a group. */
final class Target {
    private Target() {}

    /**
     * Returns the target owners. Disconnected owners keep their partitions, since they cannot be asked to release them;
     * they are assigned no others. The owner of a partition whose topic has no name yet keeps it too, since the readers
     * of that topic are not known. The other members share the rest.
     */
    static Map<PartitionId, UUID> of(Collection<Seat> seats, Sessions sessions) {
        Map<PartitionId, UUID> target = new HashMap<>();
        Map<PartitionId, UUID> before = new HashMap<>();
        List<Seat> shared = new ArrayList<>();
        Map<String, Set<UUID>> topics = new HashMap<>();
        for (Seat seat : seats) {
            topics.computeIfAbsent(seat.topic, name -> new HashSet<>()).add(seat.id.topic());
            boolean isFree = seat.isFree();
            UUID owner = isFree ? seat.heir : seat.owner;
            if (!isFree && owner != null && (sessions.connected(owner) == null || !seat.isNamed())) {
                target.put(seat.id, owner);
            } else if (seat.isOpen && !seat.isPaused) {
                shared.add(seat);
                if (owner != null) {
                    before.put(seat.id, owner);
                }
            }
        }
        List<Assignment.Member> members = sessions.connected().stream()
                .map(session -> new Assignment.Member(session.id, topicsOf(session, topics), session.facts.rack()))
                .toList();
        target.putAll(
                sessions.isByLag()
                        ? LagAssignment.target(members, of(shared, seat -> seat.lag), before)
                        : Assignment.target(members, of(shared, seat -> seat.rack), before));
        return target;
    }

    private static <T> Map<PartitionId, T> of(List<Seat> seats, Function<Seat, T> what) {
        Map<PartitionId, T> all = new HashMap<>();
        seats.forEach(seat -> all.put(seat.id, what.apply(seat)));
        return all;
    }

    private static Set<UUID> topicsOf(Session session, Map<String, Set<UUID>> topics) {
        Set<UUID> ids = new HashSet<>();
        session.facts.topics().forEach(name -> ids.addAll(topics.getOrDefault(name, Set.of())));
        return ids;
    }
}
