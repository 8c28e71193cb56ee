package io.millrace.broker.placement;

import io.millrace.broker.cluster.Peer;
import io.millrace.broker.metadata.image.BrokerEntry;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.ShardEntry;
import io.millrace.broker.metadata.scale.ShardChanges;
import io.millrace.broker.placement.MoveVerification.Obstacle;
import io.millrace.text.Addresses;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Compares the present replicas with the placement in the metadata, and plans the next steps. It has no memory: the
 * caller queries the brokers, runs the steps and asks for a new plan. It repeats this until no move is left, or only
 * moves that must wait.
 *
 * <p>The members of a shard change one at a time. If one member replaces another, the new replica is prepared first. A
 * dead member is removed before the new one is added, a live one afterwards. A change is made only if a majority of the
 * members is alive and has caught up, both before and after it.
 *
 * <p>A planned change also waits for every member that stays. Ratis refuses a candidate that the voter's own configuration
 * lacks, so a member that has missed a change could not form a majority with the new one. Repairs do not wait: neither
 * removing a member that is out of use nor adding one to an even number of members raises the number of votes needed.
 *
 * <p>No replica is deleted before those that stay have been verified, see {@link MoveVerification}.
 *
 * <p>A damaged replica is treated like a lost one. First it is removed from the members, because the entries and votes
 * that it lost must not count. Then its files are deleted, and it is added again as a new member. Pure.
 */
public final class Reconciler {
    /**
     * Maximum number of entries that a member may be behind and still count as caught up: it gets them within a moment.
     */
    static final long CLOSE_ENTRIES = 200;

    /** How far the time of a new shard may be ahead of that of the others. */
    private static final long MAX_AHEAD_MILLIS = 5_000;

    private static final String NO_SUCCESSOR =
            "waiting for another active broker that responds and has disk space for the replica";

    private final ClusterImage image;
    private final Seen seen;
    private final Set<Integer> busy;
    private final int maxMoves;
    private final List<Step> steps = new ArrayList<>();
    private final Map<Integer, Move> moves = new TreeMap<>();
    /** Number of moves in progress that each broker sends or receives. */
    private final Map<Integer, Integer> moving = new HashMap<>();

    private Reconciler(ClusterImage image, Seen seen, Set<Integer> busy, int maxMoves) {
        this.image = image;
        this.seen = seen;
        this.busy = busy;
        this.maxMoves = maxMoves;
    }

    /**
     * @param busy shards with a step in progress
     * @param maxMoves maximum number of shards that one broker sends or receives at the same time
     */
    public static Plan plan(ClusterImage image, Seen seen, Set<Integer> busy, int maxMoves) {
        Reconciler reconciler = new Reconciler(image, seen, busy, maxMoves);
        // Moves that have begun continue before another one begins.
        Comparator<ShardEntry> begunFirst = Comparator.comparing(entry -> !reconciler.hasBegun(entry));
        image.shards().values().stream()
                .sorted(begunFirst.thenComparingInt(ShardEntry::id))
                .forEach(reconciler::plan);
        reconciler.closeRemovedShards();
        return new Plan(reconciler.steps, List.copyOf(reconciler.moves.values()));
    }

    private boolean hasBegun(ShardEntry entry) {
        Seen.Shard shard = seen.shard(entry.id());
        return busy.contains(entry.id())
                || (shard != null
                        && wanted(entry, shard).stream()
                                .anyMatch(seat -> !shard.voters().contains(seat)
                                        && (seen.isOpen(seat, entry.id()) || seen.damage(seat, entry.id()) != 0)));
    }

    /** Returns the intended replicas in the order of preference. */
    private Set<Seat> wanted(ShardEntry entry, Seen.Shard shard) {
        Set<Seat> seats = new LinkedHashSet<>();
        entry.replicas().forEach(broker -> seats.add(seat(broker, entry.id(), shard)));
        return seats;
    }

    /**
     * Returns the replica of a broker, as the broker reports it. A broker that does not answer keeps its member, unless
     * its data directory was replaced.
     */
    private Seat seat(int id, int shard, Seen.Shard known) {
        BrokerEntry broker = image.brokers().get(id);
        // A broker that has not registered yet has no incarnation: 0 is the incarnation of no replica.
        int directory = broker == null ? 0 : broker.incarnation();
        Seen.Broker answer = seen.brokers().get(id);
        if (answer != null && answer.incarnation() == directory) {
            return new Seat(id, answer.incarnation(shard));
        }
        return known.voters().stream()
                .filter(seat -> seat.broker() == id
                        && (broker == null || !broker.former().contains(seat.incarnation())))
                .findFirst()
                .orElse(new Seat(id, directory));
    }

    private void plan(ShardEntry entry) {
        int id = entry.id();
        Seen.Shard shard = seen.shard(id);
        boolean isNew = entry.state() == ShardEntry.State.CREATING;
        if (shard == null) {
            if (isNew) {
                create(entry, bootstrap(entry));
            }
            return; // without an answer of its leader the shard's members are unknown, and no step is possible
        }
        Set<Seat> wanted = wanted(entry, shard);
        Set<Seat> missing = new LinkedHashSet<>(wanted);
        missing.removeIf(seat -> shard.voters().contains(seat) && seen.damage(seat, id) == 0);
        Set<Seat> surplus = new LinkedHashSet<>(shard.voters());
        surplus.removeAll(wanted);
        MoveVerification verification = verification(id, shard);
        Set<Seat> leftOvers = leftOvers(id, shard, wanted);
        if (!shard.isChanging() && !busy.contains(id)) {
            leftOvers.stream()
                    .filter(seat -> isEmpty(seat, id) || verification.beforeDeletion() == null)
                    .forEach(seat -> steps.add(new Step.Close(id, seat)));
        }
        if (missing.isEmpty() && surplus.isEmpty()) {
            if (isNew) {
                create(entry, activate(id, shard));
            } else {
                reportDraining(entry);
                finishVerification(id, verification, leftOvers);
            }
            return;
        }
        Set<Integer> involved = brokers(missing);
        involved.add(shard.leader().broker());
        // A new shard has nothing to copy.
        boolean isFull = !isNew && involved.stream().anyMatch(broker -> moving.getOrDefault(broker, 0) >= maxMoves);
        if (!isFull || missing.isEmpty() || hasBegun(entry)) {
            steps.addAll(verification.requests());
        }
        String copying = copying(id, missing);
        boolean isBusy = busy.contains(id) || shard.isChanging();
        if (isBusy || copying != null) {
            count(involved);
            Step parallel = !isBusy && needsPair(shard, missing)
                    ? addPair(id, shard, missing).step()
                    : null;
            if (parallel != null) {
                steps.add(parallel);
            }
            add(id, missing, surplus, copying == null ? catchingUp(id, shard, missing) : copying, false);
        } else {
            Next next = isFull
                    ? new Next(null, "waiting for other shards to be moved")
                    : next(id, shard, wanted, missing, surplus);
            if (next.step() != null) {
                count(involved);
                steps.add(next.step());
            }
            add(id, missing, surplus, next.state(), next.waits());
        }
    }

    private MoveVerification verification(int id, Seen.Shard shard) {
        ShardEntry entry = Objects.requireNonNull(image.shards().get(id));
        return new MoveVerification(seen, id, shard, wanted(entry, shard), entry.state() == ShardEntry.State.CREATING);
    }

    /** A move whose members are in place lasts until its verification has ended, and no former member waits for it. */
    private void finishVerification(int id, MoveVerification verification, Set<Seat> leftOvers) {
        boolean isDeleting = leftOvers.stream().anyMatch(seat -> !isEmpty(seat, id));
        List<Seat> unfinished = verification.unfinished();
        steps.addAll(isDeleting ? verification.requests() : verification.requests(unfinished));
        Obstacle obstacle = isDeleting ? verification.beforeDeletion() : verification.obstacle(unfinished);
        if (obstacle != null && !moves.containsKey(id)) {
            add(id, Set.copyOf(unfinished), leftOvers, obstacle.state(), !obstacle.isTemporary());
        }
    }

    private boolean isEmpty(Seat seat, int id) {
        return seen.isOpen(seat, id) && seen.applied(seat, id) < 0;
    }

    /** A drain is not complete while a shard is still assigned to the broker, although no step is possible. */
    private void reportDraining(ShardEntry entry) {
        Set<Integer> draining = entry.replicas().stream()
                .flatMap(broker -> Stream.ofNullable(image.brokers().get(broker)))
                .filter(broker -> broker.state() == BrokerEntry.State.DRAINING)
                .map(BrokerEntry::id)
                .collect(Collectors.toSet());
        if (!draining.isEmpty()) {
            moves.put(entry.id(), new Move(entry.id(), Set.of(), draining, NO_SUCCESSOR, true));
        }
    }

    private void create(ShardEntry entry, Next next) {
        if (next.step() != null && !busy.contains(entry.id())) {
            steps.add(next.step());
        }
        moves.put(
                entry.id(),
                new Move(entry.id(), Set.copyOf(entry.replicas()), Set.of(), next.state(), next.step() == null));
    }

    private Next bootstrap(ShardEntry entry) {
        ShardEntry.Founder founder = Objects.requireNonNull(entry.founder());
        Seat seat = new Seat(founder.broker(), founder.incarnation());
        String obstacle = obstacle(entry.id(), seat);
        if (obstacle != null || seen.isOpen(seat, entry.id())) {
            return new Next(null, obstacle == null ? "the new shard is electing its leader" : obstacle);
        }
        return new Next(new Step.Bootstrap(entry.id(), seat), "broker " + seat.broker() + " is creating the shard");
    }

    /** Partitions move only between shards with about the same time, and the time of a shard never falls. */
    private Next activate(int id, Seen.Shard shard) {
        List<Long> times = image.servingShards().stream()
                .flatMap(other -> Stream.ofNullable(seen.shard(other)))
                .map(Seen.Shard::timeMillis)
                .sorted()
                .toList();
        if (times.isEmpty()) {
            return new Next(null, "no other shard has a leader that reports its time");
        }
        long median = times.get(times.size() / 2);
        return shard.timeMillis() - median <= MAX_AHEAD_MILLIS
                ? new Next(new Step.Activate(id, shard.leader().broker(), median), "the new shard is being activated")
                : new Next(null, "the new shard's clock is ahead of the other shards; check the brokers' clocks");
    }

    private void count(Set<Integer> involved) {
        involved.forEach(broker -> moving.merge(broker, 1, Integer::sum));
    }

    private void add(int shard, Set<Seat> missing, Set<Seat> surplus, String state, boolean waits) {
        moves.put(shard, new Move(shard, brokers(missing), brokers(surplus), state, waits));
    }

    private static Set<Integer> brokers(Set<Seat> seats) {
        return seats.stream().map(Seat::broker).collect(Collectors.toCollection(TreeSet::new));
    }

    private @Nullable String copying(int id, Set<Seat> missing) {
        return missing.stream()
                .filter(seat -> seen.copying(seat, id) != null)
                .map(seat -> "the replica on broker " + seat.broker() + " " + seen.copying(seat, id))
                .findFirst()
                .orElse(null);
    }

    private String catchingUp(int id, Seen.Shard shard, Set<Seat> missing) {
        return missing.stream()
                .filter(seat -> seen.isOpen(seat, id))
                .map(seat -> "broker " + seat.broker() + " is catching up, at entry "
                        + Math.max(0, seen.applied(seat, id)) + " of " + shard.index())
                .findFirst()
                .orElse("the shard's replica set is being changed");
    }

    /** @param step null: no step is possible */
    private record Next(@Nullable Step step, String state, boolean waits) {
        Next(@Nullable Step step, String state) {
            this(step, state, step == null);
        }

        /** Returns this step if there is no obstacle, or else the reason to wait. */
        Next unless(@Nullable Obstacle obstacle) {
            return obstacle == null || step == null ? this : new Next(null, obstacle.state(), !obstacle.isTemporary());
        }
    }

    private static final Next NO_MAJORITY =
            new Next(null, "a majority of the shard's replicas is unavailable or lagging");

    private Next next(int id, Seen.Shard shard, Set<Seat> wanted, Set<Seat> missing, Set<Seat> surplus) {
        if (wasStandalone(shard)) {
            return new Next(new Step.UpdateAddress(id, shard.leader()), "the shard is being prepared for replication");
        }
        if (needsPair(shard, missing)) {
            return addPair(id, shard, missing);
        }
        if (surplus.contains(shard.leader())) {
            Seat heir = wanted.stream()
                    .filter(seat -> shard.voters().contains(seat) && isWell(seat, id, shard))
                    .min(Comparator.comparing(seat -> seen.declinesLeadership(seat, id)))
                    .orElse(null);
            if (heir != null) {
                return new Next(
                        new Step.HandOver(id, shard.leader().broker(), heir),
                        "transferring leadership to broker " + heir.broker());
            }
        }
        Seat leaving = leaving(id, shard, surplus);
        Seat lost = leaving == null || isWell(leaving, id, shard) ? null : leaving;
        // An even number of members has a vacancy. Filling it leaves every former majority able to elect a leader.
        boolean isRepair = lost != null || shard.voters().size() % 2 == 0;
        Next blocked = null;
        for (Seat seat : missing) {
            Next next = prepare(id, shard, seat);
            if (next == null) {
                next = lost == null ? add(id, shard, seat) : remove(id, shard, lost);
            }
            // A copy waits too, because it would be outdated and repeated until the member is added.
            if (!isRepair && (next.step() instanceof Step.Add || next.step() instanceof Step.Copy)) {
                next = planned(id, shard, wanted, next);
            }
            if (next.step() != null) {
                return next;
            }
            blocked = next; // a later seat may be the damaged member for which this one waits
        }
        if (blocked != null) {
            return blocked;
        }
        if (leaving == null) {
            return new Next(
                    null,
                    "broker " + shard.leader().broker()
                            + " is leaving the shard, but no other replica can become the leader");
        }
        Next removal = remove(id, shard, leaving);
        return lost == null
                ? planned(id, shard, wanted, removal)
                        .unless(verification(id, shard).beforeDeletion())
                : removal;
    }

    /** Returns the change if every member that stays would learn of it, or else the reason to wait. */
    private Next planned(int id, Seen.Shard shard, Set<Seat> wanted, Next change) {
        return wanted.stream()
                .filter(seat -> change.step() != null && shard.voters().contains(seat) && !isWell(seat, id, shard))
                .map(seat -> new Next(
                        null,
                        "waiting until the replica on broker " + seat.broker()
                                + " is online and has caught up; if that broker is lost, replace it too"))
                .findFirst()
                .orElse(change);
    }

    /** Returns what a replica needs before it can become a member; null: nothing. */
    private @Nullable Next prepare(int id, Seen.Shard shard, Seat seat) {
        if (shard.voters().contains(seat)) {
            return leaveDamaged(id, shard, seat);
        }
        if (seen.damage(seat, id) != 0) {
            return new Next(
                            new Step.Refill(
                                    id,
                                    seat,
                                    seen.damage(seat, id),
                                    shard.leader().broker(),
                                    shard.voters()),
                            "the damaged replica on broker " + seat.broker() + " is being rebuilt")
                    .unless(verification(id, shard).beforeRefill());
        }
        String copying = copying(id, Set.of(seat));
        String obstacle = copying == null ? obstacle(id, seat) : copying;
        if (obstacle != null) {
            return new Next(null, obstacle);
        }
        if (!seen.isOpen(seat, id)) {
            return new Next(new Step.Open(id, seat), "broker " + seat.broker() + " is creating a replica");
        }
        if (isEmpty(seat, id) && shard.log().continues(-1)) {
            MoveVerification verification = verification(id, shard);
            Obstacle unread = verification.beforeCatchUp();
            if (unread != null) {
                return new Next(null, unread.state(), false);
            }
            if (verification.mayLogBeDamaged()) {
                return new Next(
                        new Step.Copy(id, seat, shard.leader().broker()),
                        "broker " + seat.broker() + " is copying the shard, because the leader's log may be damaged");
            }
        }
        return shard.log().continues(seen.applied(seat, id))
                ? null
                : new Next(
                        new Step.Copy(id, seat, shard.leader().broker()),
                        "broker " + seat.broker() + " is copying the shard, because the leader's log starts at entry "
                                + shard.firstIndex());
    }

    private boolean wasStandalone(Seen.Shard shard) {
        BrokerEntry broker = image.brokers().get(shard.leader().broker());
        Peer peer = broker == null ? null : broker.peer();
        return shard.voters().size() == 1
                && peer != null
                && !shard.leaderAddress().equals(Addresses.format(peer.host(), peer.raftPort()));
    }

    private static boolean needsPair(Seen.Shard shard, Set<Seat> missing) {
        return shard.voters().size() == 1 && missing.size() > 1;
    }

    /**
     * A shard with two members needs both, so its second member waits until the third is ready too. It stops waiting
     * for a slower copy before its own is outdated: the two would otherwise take turns for ever.
     */
    private Next addPair(int id, Seen.Shard shard, Set<Seat> missing) {
        List<Seat> ready = new ArrayList<>();
        Next blocked = NO_MAJORITY;
        Next preparing = null;
        for (Seat seat : missing) {
            Next preparation = prepare(id, shard, seat);
            if (preparation == null) {
                ready.add(seat);
            } else if (preparation.step() == null) {
                blocked = preparation;
            } else if (preparing == null) {
                preparing = preparation;
            }
            if (ready.size() == 2) {
                return add(id, shard, ready.get(0));
            }
        }
        // A third copy cannot begin while two others hold the leader's checkpoints, so a ready pair comes first.
        if (preparing != null) {
            return preparing;
        }
        boolean isUrgent = !ready.isEmpty()
                && copying(id, missing) != null
                && !shard.log().isRecent(seen.applied(ready.get(0), id));
        return isUrgent ? add(id, shard, ready.get(0)) : blocked;
    }

    private @Nullable String obstacle(int id, Seat seat) {
        if (!seen.isAlive(seat, id)) {
            return "broker " + seat.broker() + " is not responding";
        }
        return seen.isDamaged(seat, id) ? "the replica on broker " + seat.broker() + " is offline" : null;
    }

    private Next leaveDamaged(int id, Seen.Shard shard, Seat damaged) {
        Next next = remove(id, shard, damaged);
        return next.step() == null
                ? new Next(null, "the replica on broker " + damaged.broker() + " is damaged, and " + next.state())
                : new Next(
                        next.step(),
                        "the damaged replica on broker " + damaged.broker()
                                + " is being removed from the replica set, and will be rebuilt");
    }

    /** Returns the member to remove first: a dead one before others, the leader never. */
    private @Nullable Seat leaving(int id, Seen.Shard shard, Set<Seat> surplus) {
        return surplus.stream()
                .filter(seat -> !seat.equals(shard.leader()))
                .min(Comparator.<Seat, Boolean>comparing(seat -> isWell(seat, id, shard))
                        .thenComparingInt(Seat::broker)
                        .thenComparingInt(Seat::incarnation))
                .orElse(null);
    }

    private Next add(int id, Seen.Shard shard, Seat seat) {
        Set<Seat> to = new LinkedHashSet<>(shard.voters());
        to.add(seat);
        return hasMajority(shard.voters(), null, id, shard) && hasMajority(to, seat, id, shard)
                ? new Next(
                        new Step.Add(id, shard.leader().broker(), shard.voters(), seat),
                        catchingUp(id, shard, Set.of(seat)))
                : NO_MAJORITY;
    }

    private Next remove(int id, Seen.Shard shard, Seat seat) {
        Set<Seat> to = new LinkedHashSet<>(shard.voters());
        to.remove(seat);
        return hasMajority(shard.voters(), null, id, shard) && hasMajority(to, null, id, shard)
                ? new Next(
                        new Step.Remove(id, shard.leader().broker(), shard.voters(), seat),
                        "broker " + seat.broker() + " is being removed from the replica set")
                : NO_MAJORITY;
    }

    /** @param newcomer counts as caught up, since it is when the change is made */
    private boolean hasMajority(Set<Seat> members, @Nullable Seat newcomer, int id, Seen.Shard shard) {
        long well = members.stream()
                .filter(seat -> seat.equals(newcomer) || isWell(seat, id, shard))
                .count();
        return well > members.size() / 2;
    }

    private boolean isWell(Seat seat, int id, Seen.Shard shard) {
        return seat.equals(shard.leader())
                || (seen.isOpen(seat, id)
                        && shard.index() - shard.indexes().getOrDefault(seat, Long.MIN_VALUE / 2) <= CLOSE_ENTRIES);
    }

    /** Closes the replicas of removed shards, also on a broker that was down at the time. */
    private void closeRemovedShards() {
        seen.brokers()
                .forEach((broker, state) -> state.replicas().forEach((id, incarnation) -> {
                    if (ShardChanges.wasRemoved(image, id)) {
                        steps.add(new Step.Close(id, new Seat(broker, incarnation)));
                    }
                }));
    }

    /** Returns the replicas that are no members and are not to become members. */
    private Set<Seat> leftOvers(int id, Seen.Shard shard, Set<Seat> wanted) {
        Set<Seat> leftOvers = new LinkedHashSet<>();
        seen.brokers().forEach((broker, state) -> {
            Seat seat = new Seat(broker, state.incarnation(id));
            boolean isThere = state.open().containsKey(id) || state.damaged().containsKey(id);
            if (isThere && !wanted.contains(seat) && !shard.voters().contains(seat)) {
                leftOvers.add(seat);
            }
        });
        return leftOvers;
    }
}
