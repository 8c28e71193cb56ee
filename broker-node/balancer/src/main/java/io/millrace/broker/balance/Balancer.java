package io.millrace.broker.balance;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import io.millrace.broker.metadata.image.BrokerEntry;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.ShardEntry;
import io.millrace.broker.metadata.layout.Balance;
import io.millrace.broker.metadata.scale.ShardChanges;
import io.millrace.broker.placement.Capacity;
import io.millrace.broker.placement.Racks;
import io.millrace.broker.placement.Spread;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Spreads the load of a cluster over its brokers. In this order, it adjusts the number of shards, separates racks, empties retiring
 * shards, evens out partitions and slots, and evens out replicas. So each step sees the final result of the earlier
 * ones, and little is copied twice.
 *
 * <p>A state machine without clocks, threads or I/O; not thread safe. Its state consists of timers only, so a new
 * leader of the metadata can start with a new instance.
 */
public final class Balancer {
    private static final int MAX_WAITS = 20;

    private final ShardCount count;
    private final Timing timing;
    private final RecentReassignments recent;
    private final Imbalances imbalances;
    private Map<Integer, String> racksOfMembers = Map.of();
    private long membersSinceMillis;

    /**
     * @param waits why something that is needed does not happen yet, a sentence each
     * @param isWorking more actions are expected soon
     */
    public record Decision(List<Action> actions, List<String> waits, boolean isWorking) {
        public static final Decision NONE = new Decision(List.of(), List.of(), false);

        public Decision {
            actions = List.copyOf(actions);
            waits = waits.stream().limit(MAX_WAITS).toList();
        }

        private static Decision of(List<Action> actions) {
            return new Decision(actions, List.of(), !actions.isEmpty());
        }

        private static Decision waiting(String why, boolean isWorking) {
            return new Decision(List.of(), List.of(why), isWorking);
        }

        private Decision and(Decision other) {
            return new Decision(
                    Stream.concat(actions.stream(), other.actions.stream()).toList(),
                    Stream.concat(waits.stream(), other.waits.stream()).toList(),
                    isWorking || other.isWorking);
        }
    }

    public Balancer(ShardCount count, Timing timing) {
        this.count = count;
        this.timing = timing;
        this.recent = new RecentReassignments(timing);
        this.imbalances = new Imbalances(timing);
    }

    /** @param nowMillis of a monotonic clock */
    public Decision pass(ClusterImage image, Observation seen, Candidate.Source candidates, long nowMillis) {
        Map<Integer, String> members =
                ShardCount.members(image).stream().collect(Collectors.toMap(BrokerEntry::id, BrokerEntry::rack));
        if (!members.equals(racksOfMembers)) {
            racksOfMembers = members;
            membersSinceMillis = nowMillis;
        }
        recent.update(image, nowMillis);
        imbalances.update(ShardCount.inState(image, ShardEntry.State.ACTIVE), nowMillis);
        Decision running = new Decision(
                recent.stalled(image, seen, nowMillis),
                List.of(),
                !image.layout().reassignments().isEmpty());
        if (!image.layout().isBalancing() || members.size() < 2) {
            return running.and(exposure(image, "the balancer is off"));
        }
        boolean isStable = nowMillis - membersSinceMillis >= timing.membership();
        Optional<String> obstacle = ShardCount.obstacle(image, seen.roomBytes().keySet());
        Decision shards = changeShards(image, seen, obstacle, isStable);
        if (shards.isWorking()) {
            return running.and(shards);
        }
        Decision racks = separateRacks(image, seen, isStable);
        if (!racks.actions().isEmpty()) {
            return running.and(shards).and(racks);
        }
        Decision all =
                running.and(shards).and(racks).and(new Pairing(image, seen, candidates, recent, imbalances).plan());
        if (all.isWorking()
                || !isStable
                || obstacle.isPresent()
                || !seen.obstacles().isEmpty()) {
            return all;
        }
        return all.and(evenReplicas(image, seen));
    }

    /** Unlike other replica moves, these do not wait for a broker that is down or draining, unless it has the shard. */
    private static Decision separateRacks(ClusterImage image, Observation seen, boolean isStable) {
        SortedMap<Integer, List<Integer>> placement = Spread.acrossRacks(
                image, seen.capacity(), shard -> !seen.obstacles().containsKey(shard) && canMove(image, seen, shard));
        if (placement.isEmpty()) {
            return exposure(image, "a replica is offline or moving, or no broker in another rack runs and has room");
        }
        return isStable
                ? Decision.of(List.of(new Action.Place(placement)))
                : Decision.waiting("Replicas will move to other racks when the brokers have stopped changing.", true);
    }

    private static boolean canMove(ClusterImage image, Observation seen, int shard) {
        return seen.roomBytes()
                .keySet()
                .containsAll(Objects.requireNonNull(image.shards().get(shard)).replicas());
    }

    /** Reports the shards that would survive the loss of a broker, but not of a rack, unless there is only one rack. */
    private static Decision exposure(ClusterImage image, String why) {
        List<Integer> exposed = image.shards().values().stream()
                .filter(shard -> shard.replicas().size() > 2
                        && Racks.of(image, shard.replicas())
                                        .expendable((shard.replicas().size() - 1) / 2)
                                == 0)
                .map(ShardEntry::id)
                .toList();
        int racks = Racks.of(
                        image,
                        ShardCount.members(image).stream().map(BrokerEntry::id).toList())
                .count();
        return exposed.isEmpty() || racks < 2
                ? Decision.NONE
                : Decision.waiting(
                        "The loss of one rack would stop " + shards(exposed.size()) + ". No replicas move, because "
                                + (racks < 3 ? "the brokers are in only two racks" : why) + ".",
                        false);
    }

    private static Decision evenReplicas(ClusterImage image, Observation seen) {
        Map<Integer, Long> room = new HashMap<>(seen.roomBytes());
        SortedMap<Integer, List<Integer>> placement = Spread.even(image, Capacity.unlimited(room.keySet()));
        for (Map.Entry<Integer, List<Integer>> one : placement.entrySet()) {
            ShardEntry shard = Objects.requireNonNull(image.shards().get(one.getKey()));
            for (int broker : one.getValue()) {
                if (!shard.replicas().contains(broker)
                        && room.merge(broker, -seen.load(shard.id()).bytes(), Long::sum) < 0) {
                    return Decision.waiting(
                            "No replicas move, because the disk of broker " + broker
                                    + " would exceed cluster.balance-disk-percent with its share of them.",
                            false);
                }
            }
        }
        return placement.isEmpty() ? Decision.NONE : Decision.of(List.of(new Action.Place(placement)));
    }

    private Decision changeShards(ClusterImage image, Observation seen, Optional<String> obstacle, boolean isStable) {
        List<Action> ended = endRetirements(image);
        if (!ended.isEmpty()) {
            return Decision.of(ended);
        }
        List<Integer> creating = ShardCount.inState(image, ShardEntry.State.CREATING);
        if (!creating.isEmpty()) {
            return Decision.waiting("The cluster is creating " + shards(creating.size()) + ".", true);
        }
        int missing = count.missing(image);
        if (missing == 0) {
            return Decision.NONE;
        }
        String change = shards(Math.abs(missing)) + " will be " + (missing > 0 ? "added" : "removed");
        if (obstacle.isPresent()) {
            return Decision.waiting(change + ", but not while " + obstacle.get() + ".", false);
        }
        if (!isStable) {
            return Decision.waiting(
                    change + " when no broker has joined or left for " + timing.membership() / 1_000 + " seconds.",
                    true);
        }
        return missing > 0
                ? Decision.of(count.additions(image, seen.roomBytes().keySet()))
                : retire(image, seen, -missing);
    }

    private static String shards(int count) {
        return count + (count == 1 ? " shard" : " shards");
    }

    private static List<Action> endRetirements(ClusterImage image) {
        List<Integer> retiring = ShardCount.inState(image, ShardEntry.State.RETIRING);
        Set<Integer> pinned = retiring.isEmpty() ? Set.of() : pinned(image);
        List<Action> actions = new ArrayList<>();
        for (int shard : retiring) {
            if (ShardChanges.isEmpty(image, shard)) {
                actions.add(new Action.RemoveShard(shard));
            } else if (pinned.contains(shard)) {
                actions.add(new Action.KeepShard(shard));
            }
        }
        return actions;
    }

    /** Retires the lightest shards that can be emptied, of the brokers that lead the most. So each keeps its share. */
    private Decision retire(ClusterImage image, Observation seen, int surplus) {
        Set<Integer> pinned = pinned(image);
        Load total = seen.total();
        List<Integer> active = ShardCount.inState(image, ShardEntry.State.ACTIVE);
        UnaryOperator<Integer> leader = shard ->
                Objects.requireNonNull(image.shards().get(shard)).replicas().get(0);
        Multiset<Integer> leads =
                HashMultiset.create(active.stream().map(leader).toList());
        List<Integer> removable = active.stream()
                .filter(shard -> !pinned.contains(shard)
                        && !imbalances.isStuck(shard)
                        && seen.loads().containsKey(shard))
                .collect(Collectors.toCollection(ArrayList::new));
        List<Action> actions = new ArrayList<>();
        while (actions.size() < surplus && !removable.isEmpty()) {
            Integer next = Collections.min(
                    removable,
                    Comparator.<Integer>comparingInt(shard -> -leads.count(leader.apply(shard)))
                            .thenComparingDouble(shard -> seen.load(shard).shareOf(total)));
            removable.remove(/* element */ next);
            leads.remove(leader.apply(next));
            actions.add(new Action.RetireShard(next));
        }
        return actions.isEmpty()
                ? Decision.waiting(
                        shards(surplus)
                                + " cannot be removed, because every shard has partitions that the balancer cannot move.",
                        false)
                : Decision.of(actions);
    }

    /** Returns the shards with a topic that is excluded from balancing. */
    private static Set<Integer> pinned(ClusterImage image) {
        return image.topics().all().stream()
                .filter(topic -> topic.balance() != Balance.ON)
                .flatMap(topic -> topic.shards().stream())
                .collect(Collectors.toSet());
    }
}
