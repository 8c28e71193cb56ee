package io.millrace.kafka.group.state;

import com.google.protobuf.ByteString;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** The members of a group, in the order in which they joined. Owned by {@link ClassicGroup}. */
final class Roster {
    /** No request waits. */
    static final long NONE = -1;

    private final Map<String, Seat> seats = new LinkedHashMap<>();
    private final Map<String, Seat> instances = new HashMap<>();

    /** The number of members that support each protocol. */
    private final Map<String, Integer> supporters = new HashMap<>();

    private long heapBytes;

    /** A member with the state that only its coordinator knows. */
    static final class Seat {
        /** Changed only by {@link Roster}. */
        Snapshot.Member facts;

        /** When the session expires, unless the member is heard before. */
        long expiry;

        /** The join that waits for the others. */
        long join = NONE;

        /** The sync that waits for the assignment. */
        long sync = NONE;

        /** Whether the member has asked for its assignment in this generation. */
        boolean hasSynced;

        Seat(Snapshot.Member facts) {
            this.facts = facts;
        }

        void heard(long now) {
            expiry = now + TimeUnit.MILLISECONDS.toNanos(facts.sessionMillis());
        }

        long heardAt() {
            return expiry - TimeUnit.MILLISECONDS.toNanos(facts.sessionMillis());
        }

        /** Whether a request of the member is open, so that it cannot send heartbeats. */
        boolean isWaiting() {
            return join != NONE || sync != NONE;
        }
    }

    Collection<Seat> all() {
        return List.copyOf(seats.values());
    }

    int size() {
        return seats.size();
    }

    boolean isEmpty() {
        return seats.isEmpty();
    }

    @Nullable
    Seat get(String id) {
        return seats.get(id);
    }

    /** Returns a static member; null: the name is free. */
    @Nullable
    Seat instance(String instance) {
        return instances.get(instance);
    }

    long heapBytes() {
        return heapBytes;
    }

    Seat add(Snapshot.Member facts, long now) {
        Seat seat = new Seat(facts);
        seat.heard(now);
        seats.put(facts.id(), seat);
        index(seat);
        return seat;
    }

    void remove(Seat seat) {
        seats.remove(seat.facts.id());
        unindex(seat);
    }

    /** Replaces the properties of a member. With a new id it becomes the last member. */
    void update(Seat seat, Snapshot.Member facts) {
        if (!facts.id().equals(seat.facts.id())) {
            seats.remove(seat.facts.id());
            seats.put(facts.id(), seat);
        }
        unindex(seat);
        seat.facts = facts;
        index(seat);
    }

    private void index(Seat seat) {
        if (!seat.facts.instance().isEmpty()) {
            instances.put(seat.facts.instance(), seat);
        }
        seat.facts.protocolNames().forEach(name -> supporters.merge(name, 1, Integer::sum));
        heapBytes += seat.facts.heapBytes();
    }

    private void unindex(Seat seat) {
        instances.remove(seat.facts.instance(), seat);
        seat.facts
                .protocolNames()
                .forEach(name -> supporters.computeIfPresent(name, (key, count) -> count == 1 ? null : count - 1));
        heapBytes -= seat.facts.heapBytes();
    }

    /** Returns the longest rebalance timeout of the members. */
    long rebalanceNanos() {
        return TimeUnit.MILLISECONDS.toNanos(seats.values().stream()
                .mapToInt(one -> one.facts.rebalanceMillis())
                .max()
                .orElse(0));
    }

    /** Whether a member with these protocols has one in common with all members. */
    boolean accepts(List<Snapshot.Protocol> protocols) {
        return protocols.stream().anyMatch(one -> isCommon(one.name()));
    }

    private boolean isCommon(String protocol) {
        return supporters.getOrDefault(protocol, 0) == seats.size();
    }

    /** Returns the common protocol with the most votes. Each member votes for the first one that it prefers. */
    String vote() {
        Map<String, Integer> votes = new LinkedHashMap<>();
        for (Seat one : seats.values()) {
            one.facts.protocols().stream()
                    .map(Snapshot.Protocol::name)
                    .filter(this::isCommon)
                    .findFirst()
                    .ifPresent(name -> votes.merge(name, 1, Integer::sum));
        }
        String best = "";
        for (Map.Entry<String, Integer> one : votes.entrySet()) {
            if (best.isEmpty() || one.getValue() > votes.getOrDefault(best, 0)) {
                best = one.getKey();
            }
        }
        return best;
    }

    List<Snapshot.Member> facts() {
        return seats.values().stream().map(one -> one.facts).toList();
    }

    void assign(Map<String, ByteString> assignments) {
        for (Seat one : seats.values()) {
            update(one, one.facts.withAssignment(assignments.getOrDefault(one.facts.id(), ByteString.EMPTY)));
        }
    }

    /** Returns by how many bytes {@link #assign} would increase {@link #heapBytes}. */
    long growth(Map<String, ByteString> assignments) {
        return seats.values().stream()
                .mapToLong(one -> assignments
                                .getOrDefault(one.facts.id(), ByteString.EMPTY)
                                .size()
                        - one.facts.assignment().size())
                .sum();
    }
}
