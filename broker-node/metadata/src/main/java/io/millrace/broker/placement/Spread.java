package io.millrace.broker.placement;

import io.millrace.broker.metadata.image.BrokerEntry;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.ShardEntry;
import io.millrace.broker.metadata.scale.ShardChanges;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Distributes replicas over the brokers. First of all, the replicas of a shard are divided among the racks as evenly as
 * possible. Within that rule, replicas and preferred leaders are distributed evenly, and as few replicas as possible are
 * moved. Only an active broker that responds and has the disk space receives a replica.
 *
 * <p>The methods return the shards whose placement differs from the metadata, with their brokers, the preferred leader
 * first. Pure.
 */
public final class Spread {
    private final ClusterImage image;
    private final SortedMap<Integer, List<Integer>> placed = new TreeMap<>();
    private final Set<Integer> active = new TreeSet<>();
    private Capacity capacity;

    private Spread(ClusterImage image, Capacity capacity) {
        this.image = image;
        this.capacity = capacity;
        image.shards().values().forEach(shard -> placed.put(shard.id(), new ArrayList<>(shard.replicas())));
        image.brokers().values().stream()
                .filter(broker -> broker.state() == BrokerEntry.State.ACTIVE)
                .forEach(broker -> active.add(broker.id()));
    }

    private Spread(ClusterImage image) {
        this(image, Capacity.unlimited(image.brokers().keySet()));
    }

    /** Separates racks, and distributes replicas evenly over all active brokers. */
    public static SortedMap<Integer, List<Integer>> even(ClusterImage image, Capacity capacity) {
        Spread spread = new Spread(image, capacity);
        spread.leaveDraining();
        spread.placed.forEach(spread::separateRacks);
        spread.evenReplicas();
        spread.evenLeaders();
        return spread.changed();
    }

    /** Moves only those replicas of these shards that divide a shard more evenly among the racks. */
    public static SortedMap<Integer, List<Integer>> acrossRacks(
            ClusterImage image, Capacity capacity, IntPredicate mayMove) {
        Spread spread = new Spread(image, capacity);
        spread.placed.forEach((shard, replicas) -> {
            if (mayMove.test(shard)) {
                spread.separateRacks(shard, replicas);
            }
        });
        return spread.changed();
    }

    /**
     * Moves replicas off brokers that are being drained, wherever another broker can take them. Other replicas stay.
     */
    public static SortedMap<Integer, List<Integer>> awayFromDraining(ClusterImage image, Capacity capacity) {
        Spread spread = new Spread(image, capacity);
        if (spread.leaveDraining()) {
            spread.evenLeaders();
        }
        return spread.changed();
    }

    /**
     * Moves the replicas of {@code from} to {@code to}, with the same order of preference. A shard that has a replica
     * on both stays: {@link #awayFromDraining} finds a third broker.
     */
    public static SortedMap<Integer, List<Integer>> replace(ClusterImage image, int from, int to) {
        Spread spread = new Spread(image);
        spread.placed.values().forEach(replicas -> {
            if (!replicas.contains(to)) {
                replicas.replaceAll(broker -> broker == from ? to : broker);
            }
        });
        return spread.changed();
    }

    /**
     * Returns the brokers for a new shard. The first is to lead it: the one that leads the fewest data shards. The list is
     * shorter than those of the other shards if too few brokers are active.
     */
    public static List<Integer> forNewShard(ClusterImage image) {
        Spread spread = new Spread(image);
        Map<Integer, Integer> leads = leads(spread.dataShards());
        Map<Integer, Integer> load = spread.load();
        List<Integer> replicas = new ArrayList<>();
        spread.active.stream()
                .min(Comparator.<Integer>comparingInt(one -> leads.getOrDefault(one, 0))
                        .thenComparing(one -> load.getOrDefault(one, 0)))
                .ifPresent(replicas::add);
        spread.lengthen(ShardChanges.nextId(image), replicas, image.replication());
        return List.copyOf(replicas);
    }

    /**
     * Gives each shard this number of replicas. Brokers that do not respond get no further replica, and lose theirs
     * first. Nothing changes while fewer brokers than that are active and respond, or while their disks are too small.
     */
    public static SortedMap<Integer, List<Integer>> resized(ClusterImage image, int replication, Capacity capacity) {
        Spread spread = new Spread(image, capacity);
        spread.active.retainAll(capacity.disks().keySet());
        if (spread.active.size() < replication || spread.haveSize(replication)) {
            return Collections.emptySortedMap();
        }
        spread.placed.forEach((shard, replicas) -> {
            spread.lengthen(shard, replicas, replication);
            spread.shorten(replicas, replication);
        });
        spread.evenLeaders();
        return spread.haveSize(replication) ? spread.changed() : Collections.emptySortedMap();
    }

    private boolean haveSize(int replication) {
        return placed.values().stream().allMatch(replicas -> replicas.size() == replication);
    }

    private void lengthen(int shard, List<Integer> replicas, int size) {
        while (replicas.size() < size) {
            Integer best = bestFor(shard, replicas);
            if (best == null) {
                return;
            }
            replicas.add(best);
            capacity = capacity.after(shard, best);
        }
    }

    /** Drops the replicas of inactive brokers first, then those that share a rack, then followers on loaded brokers. */
    private void shorten(List<Integer> replicas, int size) {
        while (replicas.size() > size) {
            Map<Integer, Integer> load = load();
            Integer worst = Collections.min(
                    replicas,
                    Comparator.<Integer, Boolean>comparing(active::contains)
                            .thenComparingInt(one -> crowding(without(replicas, one)))
                            .thenComparing(one -> one.equals(replicas.get(0)))
                            .thenComparingInt(one -> -load.getOrDefault(one, 0)));
            replicas.remove(/* element */ worst);
        }
    }

    private SortedMap<Integer, List<Integer>> changed() {
        SortedMap<Integer, List<Integer>> changed = new TreeMap<>();
        for (ShardEntry shard : image.shards().values()) {
            List<Integer> replicas = placed.getOrDefault(shard.id(), List.of());
            if (!replicas.equals(shard.replicas())) {
                changed.put(shard.id(), List.copyOf(replicas));
            }
        }
        return changed;
    }

    private boolean leaveDraining() {
        boolean hasMoved = false;
        for (Map.Entry<Integer, List<Integer>> one : placed.entrySet()) {
            for (int broker : List.copyOf(one.getValue())) {
                Integer instead =
                        active.contains(broker) ? null : bestFor(one.getKey(), without(one.getValue(), broker));
                if (instead != null) {
                    assign(one.getKey(), one.getValue(), broker, instead);
                    hasMoved = true;
                }
            }
        }
        return hasMoved;
    }

    /** Moves followers out of the shard's fullest racks, from loaded brokers first, for as long as that helps. */
    private void separateRacks(int shard, List<Integer> replicas) {
        while (crowding(replicas) > 0) {
            Map<Integer, Integer> load = load();
            int from = Collections.min(
                    replicas,
                    Comparator.<Integer>comparingInt(one -> crowding(without(replicas, one)))
                            .thenComparing(one -> one.equals(replicas.get(0)))
                            .thenComparingInt(one -> -load.getOrDefault(one, 0)));
            List<Integer> staying = without(replicas, from);
            Integer to = bestFor(shard, staying);
            if (to == null || crowding(with(staying, to)) >= crowding(replicas)) {
                return;
            }
            assign(shard, replicas, from, to);
        }
    }

    private void assign(int shard, List<Integer> replicas, int from, int to) {
        replicas.set(replicas.indexOf(from), to);
        capacity = capacity.after(shard, to);
    }

    /**
     * Returns the best broker for another replica, or null if none can take it. Racks decide first, then whether the
     * disk stays below the balancer's limit, then the load.
     */
    private @Nullable Integer bestFor(int shard, List<Integer> staying) {
        Map<Integer, Integer> load = load();
        return active.stream()
                .filter(one -> !staying.contains(one) && capacity.fits(shard, one))
                .min(Comparator.<Integer>comparingInt(one -> crowding(with(staying, one)))
                        .thenComparing(one -> !capacity.hasRoom(shard, one))
                        .thenComparing(one -> load.getOrDefault(one, 0))
                        .thenComparing(Comparator.naturalOrder()))
                .orElse(null);
    }

    private Map<Integer, Integer> load() {
        Map<Integer, Integer> load = new TreeMap<>();
        active.forEach(broker -> load.put(broker, 0));
        placed.values().forEach(replicas -> replicas.forEach(broker -> load.merge(broker, 1, Integer::sum)));
        return load;
    }

    private static List<Integer> without(List<Integer> brokers, int leaving) {
        return brokers.stream().filter(one -> one != leaving).toList();
    }

    private static List<Integer> with(List<Integer> brokers, int more) {
        List<Integer> all = new ArrayList<>(brokers);
        all.add(more);
        return all;
    }

    private int crowding(List<Integer> replicas) {
        return Racks.of(image, replicas).crowding();
    }

    /**
     * Moves one replica after another from the most loaded broker to the least loaded. It ends when the loads differ by
     * one at most, or when racks or disks prevent a move.
     */
    private void evenReplicas() {
        while (moveOne()) {
            // Each move decreases the sum of squares of the loads, so the loop ends.
        }
    }

    private boolean moveOne() {
        Map<Integer, Integer> load = load();
        List<Integer> fullestFirst = active.stream()
                .sorted(Comparator.<Integer>comparingInt(one -> -load.getOrDefault(one, 0))
                        .thenComparing(Comparator.naturalOrder()))
                .toList();
        for (int from : fullestFirst) {
            for (int i = fullestFirst.size() - 1; i >= 0; i--) {
                int to = fullestFirst.get(i);
                if (load.getOrDefault(from, 0) - load.getOrDefault(to, 0) < 2) {
                    break;
                }
                if (move(from, to)) {
                    return true;
                }
            }
        }
        return false;
    }

    /**
     * Moves one replica. It prefers data shards to the metadata, and shards that {@code from} is not the preferred
     * leader of.
     */
    private boolean move(int from, int to) {
        Map.Entry<Integer, List<Integer>> best = null;
        int bestRank = Integer.MAX_VALUE;
        for (Map.Entry<Integer, List<Integer>> one : placed.entrySet()) {
            List<Integer> replicas = one.getValue();
            int at = replicas.indexOf(from);
            if (at < 0 || replicas.contains(to) || !capacity.fits(one.getKey(), to)) {
                continue;
            }
            List<Integer> next = new ArrayList<>(replicas);
            next.set(at, to);
            int rank = (one.getKey() == ShardEntry.METADATA_SHARD ? 2 : 0) + (at == 0 ? 1 : 0);
            if (rank < bestRank && crowding(next) <= crowding(replicas)) {
                best = one;
                bestRank = rank;
            }
        }
        if (best != null) {
            assign(best.getKey(), best.getValue(), from, to);
        }
        return best != null;
    }

    /** Data shards come first, because only their leaders serve clients. */
    private void evenLeaders() {
        while (leadOne(dataShards()) || leadOne(placed.values())) {
            // Each change decreases one of two sums of squares and does not increase the other, so the loop ends.
        }
    }

    private Collection<List<Integer>> dataShards() {
        return placed.tailMap(ShardEntry.METADATA_SHARD + 1).values();
    }

    private static Map<Integer, Integer> leads(Collection<List<Integer>> shards) {
        Map<Integer, Integer> leads = new TreeMap<>();
        shards.forEach(replicas -> leads.merge(replicas.get(0), 1, Integer::sum));
        return leads;
    }

    private boolean leadOne(Collection<List<Integer>> shards) {
        Map<Integer, Integer> leads = leads(shards);
        for (List<Integer> replicas : shards) {
            int leader = replicas.get(0);
            for (int i = 1; i < replicas.size(); i++) {
                int other = replicas.get(i);
                if (active.contains(other) && leads.getOrDefault(leader, 0) - leads.getOrDefault(other, 0) >= 2) {
                    replicas.set(0, other);
                    replicas.set(i, leader);
                    return true;
                }
            }
        }
        return false;
    }
}
