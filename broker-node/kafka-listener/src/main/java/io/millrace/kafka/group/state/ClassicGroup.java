package io.millrace.kafka.group.state;

import static io.millrace.kafka.fault.KafkaError.FENCED_INSTANCE_ID;
import static io.millrace.kafka.fault.KafkaError.GROUP_MAX_SIZE_REACHED;
import static io.millrace.kafka.fault.KafkaError.ILLEGAL_GENERATION;
import static io.millrace.kafka.fault.KafkaError.INCONSISTENT_GROUP_PROTOCOL;
import static io.millrace.kafka.fault.KafkaError.MEMBER_ID_REQUIRED;
import static io.millrace.kafka.fault.KafkaError.NONE;
import static io.millrace.kafka.fault.KafkaError.REBALANCE_IN_PROGRESS;
import static io.millrace.kafka.fault.KafkaError.UNKNOWN_MEMBER_ID;

import com.google.protobuf.ByteString;
import io.millrace.kafka.group.state.Roster.Seat;
import io.millrace.replication.state.PartitionId;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A group of Kafka's classic protocol: its members join, one of them assigns the partitions, and all receive their
 * assignment.
 *
 * <pre>
 *   EMPTY ──join──► PREPARING ──all members joined, or timeout──► COMPLETING ──assignment stored──► STABLE
 *     ▲                 ▲  │ no member left                           │  join, leave, timeout        │
 *     └─────────────────┼──┘                                          ▼                              │
 *                       └────────────────────────────────────────────┴──────────────────────────────┘
 * </pre>
 *
 * <p>Each method is an event and returns what has to be done. Not thread safe.
 */
public final class ClassicGroup implements KafkaGroup {
    /** The heap for the id of a client that has not joined yet. */
    private static final int PROMISE_BYTES = 512;

    private final Limits limits;
    private final Roster members = new Roster();

    /** Ids that were given to clients which have not joined yet, with the time until which they are valid. */
    private final Map<String, Long> promised = new HashMap<>();

    /** Replaced static members whose new id is being stored, by the number of the store. */
    private final Map<Long, Action.Joined> replacing = new HashMap<>();

    private List<Action> actions = new ArrayList<>();
    private State state;
    private int generation;

    /** Generations up to this one were used as owner epochs by others. */
    private int floor;

    private String protocolType;
    private String protocol;
    private String leader;

    /** When a rebalance continues without the members that have not joined, or not synced. */
    private long deadline = Long.MAX_VALUE;

    /** The end of the longest initial delay; 0: the rebalance is not the first one. */
    private long initialEnd;

    private long stores;

    /** The number of the store that contains the assignment; 0: none is in progress. */
    private long assigning;

    /** @param initialDelayNanos how long an empty group waits for more members before its first rebalance */
    public record Limits(int maxMembers, long initialDelayNanos) {}

    /** Resumes from the stored state. Each member has one session timeout to send a heartbeat. */
    public ClassicGroup(Snapshot stored, Limits limits, long now) {
        this.limits = limits;
        this.generation = stored.generation();
        this.protocolType = stored.protocolType();
        this.protocol = stored.protocol();
        this.leader = stored.leader();
        stored.members().forEach(one -> members.add(one, now).hasSynced = true);
        this.state = members.isEmpty() ? State.EMPTY : State.STABLE;
    }

    @Override
    public State state() {
        return state;
    }

    @Override
    public int generation() {
        return generation;
    }

    int floor() {
        return floor;
    }

    @Override
    public Snapshot snapshot() {
        return new Snapshot(generation, protocolType, protocol, leader, members.facts());
    }

    /** Returns the nanoseconds since each member was heard, by its id. A member whose request is open is heard now. */
    @Override
    public Map<String, Long> heard(long now) {
        Map<String, Long> ago = new HashMap<>();
        members.all().forEach(one -> ago.put(one.facts.id(), one.isWaiting() ? 0 : now - one.heardAt()));
        return ago;
    }

    @Override
    public boolean isIdle() {
        return members.isEmpty() && promised.isEmpty() && state == State.EMPTY;
    }

    /** Returns an estimate of the heap that the members occupy, and the ids of those that are expected. */
    @Override
    public long heapBytes() {
        return members.heapBytes() + (long) promised.size() * PROMISE_BYTES + 2L * protocolType.length();
    }

    @Override
    public long growth(Join join) {
        if (joinError(join) != NONE) {
            return 0;
        }
        Seat known = seat(join.member());
        if (known != null) {
            return join.member()
                            .withId(known.facts.id())
                            .withAssignment(known.facts.assignment())
                            .heapBytes()
                    - known.facts.heapBytes();
        }
        return (needsId(join) ? PROMISE_BYTES : join.member().heapBytes())
                + (members.isEmpty() ? 2L * join.protocolType().length() : 0);
    }

    @Override
    public long growth(String id, Map<String, ByteString> assignments) {
        return state == State.COMPLETING && id.equals(leader) ? members.growth(assignments) : 0;
    }

    @Override
    public long wakeAt() {
        long next = deadline;
        for (Seat one : members.all()) {
            next = one.isWaiting() ? next : Math.min(next, one.expiry);
        }
        for (long until : promised.values()) {
            next = Math.min(next, until);
        }
        return next;
    }

    private List<Action> done() {
        List<Action> result = actions;
        actions = new ArrayList<>();
        return result;
    }

    @Override
    public List<Action> join(Join join, long now) {
        Snapshot.Member facts = join.member();
        short error = joinError(join);
        if (error != NONE) {
            actions.add(Action.Joined.failed(join.request(), error, facts.id()));
            return done();
        }
        if (members.isEmpty()) {
            protocolType = join.protocolType();
        }
        Seat known = seat(facts);
        if (needsId(join)) {
            promised.put(join.newId(), now + TimeUnit.MILLISECONDS.toNanos(facts.sessionMillis()));
            actions.add(Action.Joined.failed(join.request(), MEMBER_ID_REQUIRED, join.newId()));
        } else if (known == null) {
            String id = facts.id().isEmpty() ? join.newId() : facts.id();
            promised.remove(id);
            wait(members.add(facts.withId(id), now), join.request());
            rebalance(now);
            extendInitialDelay(now);
        } else if (facts.id().isEmpty()) {
            replace(known, join, now);
        } else {
            rejoin(known, join, now);
        }
        advance(now);
        return done();
    }

    private @Nullable Seat seat(Snapshot.Member facts) {
        return facts.id().isEmpty() ? members.instance(facts.instance()) : members.get(facts.id());
    }

    private static boolean needsId(Join join) {
        return join.member().id().isEmpty() && join.member().instance().isEmpty() && join.mustKnowId();
    }

    /** Returns why a join is refused; 0: it is not. */
    public short joinError(Join join) {
        Snapshot.Member facts = join.member();
        if (!facts.id().isEmpty()
                && !(promised.containsKey(facts.id()) && facts.instance().isEmpty())) {
            short error = memberError(facts.id(), facts.instance());
            if (error != NONE) {
                return error;
            }
        }
        if (join.protocolType().isEmpty() || facts.protocols().isEmpty()) {
            return INCONSISTENT_GROUP_PROTOCOL;
        }
        if (!members.isEmpty() && (!join.protocolType().equals(protocolType) || !members.accepts(facts.protocols()))) {
            return INCONSISTENT_GROUP_PROTOCOL;
        }
        if (facts.heapBytes() > Snapshot.MAX_BYTES) {
            return GROUP_MAX_SIZE_REACHED;
        }
        boolean isNew = members.get(facts.id()) == null && members.instance(facts.instance()) == null;
        return isNew && members.size() + (promised.containsKey(facts.id()) ? 0 : promised.size()) >= limits.maxMembers()
                ? GROUP_MAX_SIZE_REACHED
                : NONE;
    }

    /** Returns why a request of a member is refused; 0: it is not. */
    private short memberError(String id, String instance) {
        if (!instance.isEmpty()) {
            Seat named = members.instance(instance);
            if (named == null) {
                return UNKNOWN_MEMBER_ID;
            }
            if (!named.facts.id().equals(id)) {
                return FENCED_INSTANCE_ID;
            }
        }
        return members.get(id) == null ? UNKNOWN_MEMBER_ID : NONE;
    }

    private void rejoin(Seat known, Join join, long now) {
        boolean isChanged = !known.facts.protocols().equals(join.member().protocols());
        boolean mayStay = state == State.COMPLETING
                || (state == State.STABLE && !known.facts.id().equals(leader));
        members.update(known, join.member().withAssignment(known.facts.assignment()));
        known.heard(now);
        if (mayStay && !isChanged) {
            actions.add(joined(known, join.request())); // the previous response was lost
            return;
        }
        wait(known, join.request());
        rebalance(now);
    }

    /** A new process continues for a static member. */
    private void replace(Seat known, Join join, long now) {
        fence(known);
        String before = known.facts.id();
        boolean isLeader = before.equals(leader);
        members.update(known, join.member().withId(join.newId()).withAssignment(known.facts.assignment()));
        known.heard(now);
        if (isLeader) {
            leader = join.newId();
        }
        if (state != State.STABLE || !members.vote().equals(protocol)) {
            wait(known, join.request());
            rebalance(now);
            return;
        }
        // The id is stored before the response: a coordinator that knew only the old id would stop the new process.
        boolean maySkip = join.maySkipAssignment();
        store(new Action.Joined(
                join.request(),
                NONE,
                generation,
                protocolType,
                protocol,
                isLeader && !maySkip ? before : leader,
                join.newId(),
                isLeader && maySkip ? members.facts() : List.of(),
                isLeader && maySkip));
    }

    private void store(Action.@Nullable Joined after) {
        stores++;
        if (after != null) {
            replacing.put(stores, after);
        }
        actions.add(new Action.Store(stores, snapshot()));
    }

    private void fence(Seat seat) {
        if (seat.join != Roster.NONE) {
            actions.add(Action.Joined.failed(seat.join, FENCED_INSTANCE_ID, seat.facts.id()));
            seat.join = Roster.NONE;
        }
        endSync(seat, FENCED_INSTANCE_ID);
    }

    private void endSync(Seat seat, short error) {
        if (seat.sync != Roster.NONE) {
            actions.add(Action.Synced.failed(seat.sync, error));
            seat.sync = Roster.NONE;
        }
    }

    /** Fails all waiting syncs, and renews the sessions of their members, which could send no heartbeats meanwhile. */
    private void endSyncs(short error, long now) {
        for (Seat one : members.all()) {
            if (one.sync != Roster.NONE) {
                one.heard(now);
                endSync(one, error);
            }
        }
    }

    private void wait(Seat seat, long request) {
        if (seat.join != Roster.NONE) {
            actions.add(Action.Joined.failed(seat.join, REBALANCE_IN_PROGRESS, seat.facts.id()));
        }
        endSync(seat, REBALANCE_IN_PROGRESS);
        seat.join = request;
    }

    /** Starts a rebalance, unless one is waiting for members. */
    private void rebalance(long now) {
        if (state == State.PREPARING) {
            return;
        }
        endSyncs(REBALANCE_IN_PROGRESS, now);
        assigning = 0;
        initialEnd = state == State.EMPTY ? now + members.rebalanceNanos() : 0;
        deadline = now + (state == State.EMPTY ? limits.initialDelayNanos() : members.rebalanceNanos());
        state = State.PREPARING;
    }

    /** The first members of a group usually start together: each of them prolongs the wait for the others. */
    private void extendInitialDelay(long now) {
        if (initialEnd != 0) {
            deadline = Math.min(initialEnd, now + limits.initialDelayNanos());
        }
    }

    /** Ends the wait for members when all have joined, or at the deadline. */
    private void advance(long now) {
        if (state != State.PREPARING) {
            return;
        }
        boolean isOver = now >= deadline;
        boolean isComplete = initialEnd == 0
                && promised.isEmpty()
                && members.all().stream().allMatch(one -> one.join != Roster.NONE);
        if (!isOver && !isComplete && !members.isEmpty()) {
            return;
        }
        for (Seat one : members.all()) {
            if (one.join == Roster.NONE && one.facts.instance().isEmpty()) {
                members.remove(one);
            }
        }
        Seat leading = members.get(leader);
        if (leading == null || leading.join == Roster.NONE) {
            leader = members.all().stream()
                    .filter(one -> one.join != Roster.NONE)
                    .map(one -> one.facts.id())
                    .findFirst()
                    .orElse("");
        }
        if (leader.isEmpty() && !members.isEmpty()) {
            deadline = now + members.rebalanceNanos(); // static members only, none of which is there
            return;
        }
        beginGeneration(now);
    }

    private void beginGeneration(long now) {
        generation = Math.max(generation, floor) + 1;
        initialEnd = 0;
        if (members.isEmpty()) {
            state = State.EMPTY;
            protocol = "";
            deadline = Long.MAX_VALUE;
            store(null);
            return;
        }
        state = State.COMPLETING;
        protocol = members.vote();
        deadline = now + members.rebalanceNanos();
        for (Seat one : members.all()) {
            one.hasSynced = one.join == Roster.NONE; // an absent static member is not waited for
            if (one.join != Roster.NONE) {
                one.heard(now);
                actions.add(joined(one, one.join));
                one.join = Roster.NONE;
            }
        }
    }

    private Action.Joined joined(Seat seat, long request) {
        String id = seat.facts.id();
        return new Action.Joined(
                request,
                NONE,
                generation,
                protocolType,
                protocol,
                leader,
                id,
                id.equals(leader) ? members.facts() : List.of(),
                false);
    }

    @Override
    public List<Action> sync(
            long request,
            String id,
            String instance,
            int ofGeneration,
            String type,
            String name,
            Map<String, ByteString> assignments,
            long now) {
        short error = currentError(id, instance, ofGeneration);
        if (error == NONE
                && ((!type.isEmpty() && !type.equals(protocolType)) || (!name.isEmpty() && !name.equals(protocol)))) {
            error = INCONSISTENT_GROUP_PROTOCOL;
        }
        Seat seat = members.get(id);
        if (error != NONE || seat == null || state == State.PREPARING) {
            actions.add(Action.Synced.failed(request, error == NONE ? REBALANCE_IN_PROGRESS : error));
            return done();
        }
        seat.heard(now);
        seat.hasSynced = true;
        if (state == State.STABLE) {
            actions.add(synced(seat, request));
            return done();
        }
        endSync(seat, REBALANCE_IN_PROGRESS);
        seat.sync = request;
        if (id.equals(leader) && assigning == 0) {
            members.assign(assignments);
            store(null);
            assigning = stores;
        }
        return done();
    }

    private Action.Synced synced(Seat seat, long request) {
        return new Action.Synced(request, NONE, protocolType, protocol, seat.facts.assignment());
    }

    @Override
    public List<Action> stored(long number, short error, long now) {
        Action.Joined replaced = replacing.remove(number);
        if (replaced != null) {
            actions.add(
                    error == NONE ? replaced : Action.Joined.failed(replaced.request(), error, replaced.memberId()));
        }
        if (number != assigning) {
            return done();
        }
        assigning = 0;
        if (error != NONE) {
            endSyncs(error, now);
            rebalance(now);
            return done();
        }
        state = State.STABLE;
        for (Seat one : members.all()) {
            if (one.sync != Roster.NONE) {
                one.heard(now);
                actions.add(synced(one, one.sync));
                one.sync = Roster.NONE;
            }
        }
        return done();
    }

    @Override
    public short heartbeat(String id, String instance, int ofGeneration, long now) {
        short error = currentError(id, instance, ofGeneration);
        Seat seat = members.get(id);
        if (error == NONE && seat != null) {
            seat.heard(now);
        }
        return error != NONE ? error : state == State.PREPARING ? REBALANCE_IN_PROGRESS : NONE;
    }

    private short currentError(String id, String instance, int ofGeneration) {
        short error = memberError(id, instance);
        return error != NONE ? error : ofGeneration != generation ? ILLEGAL_GENERATION : NONE;
    }

    /** While members join, they commit the partitions that they are about to release. */
    @Override
    public short commit(String id, String instance, int ofGeneration, Collection<PartitionId> partitions, long now) {
        if (ofGeneration < 0 && members.isEmpty()) {
            return NONE;
        }
        short error = currentError(id, instance, ofGeneration);
        Seat seat = members.get(id);
        if (error == NONE && seat != null) {
            seat.heard(now);
        }
        return error != NONE ? error : state == State.COMPLETING ? REBALANCE_IN_PROGRESS : NONE;
    }

    @Override
    public short leave(String id, String instance, long now) {
        if (promised.remove(id) != null) {
            return NONE;
        }
        Seat named = members.instance(instance);
        String leaving = id.isEmpty() && named != null ? named.facts.id() : id;
        short error = memberError(leaving, instance);
        Seat seat = members.get(leaving);
        if (error == NONE && seat != null) {
            remove(seat, now);
        }
        return error;
    }

    private void remove(Seat seat, long now) {
        if (seat.join != Roster.NONE) {
            actions.add(Action.Joined.failed(seat.join, UNKNOWN_MEMBER_ID, seat.facts.id()));
        }
        endSync(seat, UNKNOWN_MEMBER_ID);
        members.remove(seat);
        rebalance(now);
    }

    /** Uses only generations above this owner epoch from now on, because a partition was taken under it. */
    @Override
    public void raise(int epoch) {
        floor = Math.max(floor, epoch);
        if (state == State.EMPTY) {
            generation = Math.max(generation, floor);
        }
    }

    /**
     * Ends the generation at once, because an operator has reset positions under an owner epoch. An ordinary rebalance
     * would let the members commit, or keep reading, at their own offsets.
     */
    @Override
    public List<Action> reset(int epoch, long now) {
        raise(epoch);
        if (!members.isEmpty()) {
            generation = Math.max(generation + 1, floor);
            for (Seat one : members.all()) {
                if (one.isWaiting() && !one.facts.assignment().isEmpty()) {
                    remove(one, now); // it would not notice the generation
                }
            }
            rebalance(now);
            advance(now);
        }
        return done();
    }

    /** Removes the members that have been silent for some time, whatever their sessions, and all unused ids. */
    @Override
    public List<Action> removeSilent(long silentNanos, long now) {
        promised.clear();
        for (Seat one : members.all()) {
            if (!one.isWaiting() && now - one.heardAt() >= silentNanos) {
                remove(one, now);
            }
        }
        return tick(now);
    }

    /** Removes members whose sessions have expired, and continues a rebalance whose time is over. */
    @Override
    public List<Action> tick(long now) {
        promised.values().removeIf(until -> until <= now);
        for (Seat one : members.all()) {
            if (!one.isWaiting() && one.expiry <= now) {
                remove(one, now);
            }
        }
        if ((state == State.COMPLETING || state == State.STABLE) && deadline <= now) {
            deadline = Long.MAX_VALUE;
            for (Seat one : members.all()) {
                if (!one.hasSynced) {
                    remove(one, now);
                }
            }
        }
        advance(now);
        return done();
    }
}
