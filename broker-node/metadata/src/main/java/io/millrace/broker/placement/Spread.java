package io.millrace.broker.placement;

import io.millrace.broker.metadata.image.BrokerEntry;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.ShardEntry;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Distributes replicas evenly over the brokers. The replicas of a shard are in as many racks as possible, and preferred
 * leaders are distributed evenly. As few replicas as possible are moved. The methods return the shards whose placement
 * differs from the metadata, with their brokers, the preferred leader first. Pure.
 */
public final class Spread {
    private static final int NO_BROKER = -1;

    private final ClusterImage image;
    private final SortedMap<Integer, List<Integer>> placed = new TreeMap<>();
    private final Set<Integer> active = new TreeSet<>();

    private Spread(ClusterImage image) {
        this.image = image;
        image.shards().values().forEach(shard -> placed.put(shard.id(), new ArrayList<>(shard.replicas())));
        image.brokers().values().stream()
                .filter(broker -> broker.state() == BrokerEntry.State.ACTIVE)
                .forEach(broker -> active.add(broker.id()));
    }

    /** Distributes replicas evenly over all active brokers. */
    public static SortedMap<Integer, List<Integer>> even(ClusterImage image) {
        Spread spread = new Spread(image);
        spread.leaveDraining();
        spread.evenReplicas();
        spread.evenLeaders();
        return spread.changed();
    }

    /**
     * Moves replicas off brokers that are being drained, wherever another broker can take them. Other replicas stay.
     */
    public static SortedMap<Integer, List<Integer>> awayFromDraining(ClusterImage image) {
        Spread spread = new Spread(image);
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
        spread.lengthen(replicas, image.replication());
        return List.copyOf(replicas);
    }

    /**
     * Gives each shard this number of replicas. Brokers that do not respond get no further replica, and lose theirs
     * first. Nothing changes while fewer brokers than that are active and respond.
     */
    public static SortedMap<Integer, List<Integer>> resized(
            ClusterImage image, int replication, Set<Integer> responding) {
        Spread spread = new Spread(image);
        spread.active.retainAll(responding);
        if (spread.active.size() >= replication
                && spread.placed.values().stream().anyMatch(replicas -> replicas.size() != replication)) {
            for (List<Integer> replicas : spread.placed.values()) {
                spread.lengthen(replicas, replication);
                spread.shorten(replicas, replication);
            }
            spread.evenLeaders();
        }
        return spread.changed();
    }

    private void lengthen(List<Integer> replicas, int size) {
        while (replicas.size() < size) {
            Integer best = bestFor(replicas, NO_BROKER);
            if (best == null) {
                return;
            }
            replicas.add(best);
        }
    }

    /** Drops the replicas of inactive brokers first, then those that share a rack, then followers on loaded brokers. */
    private void shorten(List<Integer> replicas, int size) {
        while (replicas.size() > size) {
            Map<Integer, Integer> load = load();
            Integer worst = Collections.min(
                    replicas,
                    Comparator.<Integer, Boolean>comparing(active::contains)
                            .thenComparing(one -> crowding(without(replicas, one)))
                            .thenComparing(one -> one.equals(replicas.get(0)))
                            .thenComparing(one -> -load.getOrDefault(one, 0)));
            replicas.remove(worst);
        }
    }

    /** Returns the shards whose replicas no other broker could take if a broker were drained. */
    public static SortedSet<Integer> homeless(ClusterImage image, int drained) {
        Spread spread = new Spread(image);
        spread.active.remove(drained);
        SortedSet<Integer> homeless = new TreeSet<>();
        spread.placed.forEach((shard, replicas) -> {
            if (replicas.contains(drained) && spread.bestFor(replicas, drained) == null) {
                homeless.add(shard);
            }
        });
        return homeless;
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
        for (List<Integer> replicas : placed.values()) {
            for (int i = 0; i < replicas.size(); i++) {
                int broker = replicas.get(i);
                Integer instead = active.contains(broker) ? null : bestFor(replicas, broker);
                if (instead != null) {
                    replicas.set(i, instead);
                    hasMoved = true;
                }
            }
        }
        return hasMoved;
    }

    /** Returns the best broker to replace {@code leaving}: by racks first, then by load. */
    private @Nullable Integer bestFor(List<Integer> replicas, int leaving) {
        List<Integer> staying = without(replicas, leaving);
        Map<Integer, Integer> load = load();
        return active.stream()
                .filter(one -> !replicas.contains(one))
                .min(Comparator.<Integer>comparingInt(one -> crowding(with(staying, one)))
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

    /** Returns how many replicas share a rack with another one. A broker without a rack counts as a rack of its own. */
    private int crowding(List<Integer> replicas) {
        Set<String> racks = new HashSet<>();
        int crowded = 0;
        for (int id : replicas) {
            BrokerEntry broker = image.brokers().get(id);
            String rack = broker == null ? "" : broker.rack();
            if (!rack.isEmpty() && !racks.add(rack)) {
                crowded++;
            }
        }
        return crowded;
    }

    /**
     * Moves one replica after another from the most loaded broker to the least loaded. It ends when the loads differ by
     * one at most, or when racks prevent a move.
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
        List<Integer> best = null;
        int bestRank = Integer.MAX_VALUE;
        for (Map.Entry<Integer, List<Integer>> one : placed.entrySet()) {
            List<Integer> replicas = one.getValue();
            int at = replicas.indexOf(from);
            if (at < 0 || replicas.contains(to)) {
                continue;
            }
            List<Integer> next = new ArrayList<>(replicas);
            next.set(at, to);
            int rank = (one.getKey() == ShardEntry.METADATA_SHARD ? 2 : 0) + (at == 0 ? 1 : 0);
            if (crowding(next) <= crowding(replicas) && rank < bestRank) {
                best = replicas;
                bestRank = rank;
            }
        }
        if (best != null) {
            best.set(best.indexOf(from), to);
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
