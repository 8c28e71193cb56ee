package io.millrace.broker.balance;

import com.google.common.base.Joiner;
import com.google.common.primitives.Ints;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.ShardEntry;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.layout.Reassignment;
import io.millrace.replication.state.PartitionId;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One pass of the balancer over the shards: pairs sources with targets, and chooses what moves between them. Neither
 * shard of a pair passes the mean by more than one group, so that no partition has to move twice. Not thread safe.
 */
final class Pairing {
    // Distances from the mean, as parts of it.
    private static final double FAR = 0.25;
    private static final double CLOSE = 0.1;

    /** In a cluster whose shares add up to less, {@link #FAR} refers to this sum. */
    private static final double MIN_SUM = 0.5;

    /** The part of the difference between two shards that one group may have. With all of it, they would only swap. */
    private static final double MAX_STEP = 2.0 / 3;

    /** Of one reassignment. A single group may be larger. */
    private static final long MAX_BYTES = 8L << 30;

    private final ClusterImage image;
    private final Observation seen;
    private final Candidate.Source candidates;
    private final RecentReassignments recent;
    private final Imbalances imbalances;
    private final Load total;
    private final List<Integer> active;
    private final List<Integer> retiring;
    private final Map<Integer, List<Integer>> slots;
    private final double mean;
    private final double meanSlots;
    private final Set<Integer> busy;
    private final List<Action> actions = new ArrayList<>();
    private final List<String> waits = new ArrayList<>();

    Pairing(
            ClusterImage image,
            Observation seen,
            Candidate.Source candidates,
            RecentReassignments recent,
            Imbalances imbalances) {
        this.image = image;
        this.seen = seen;
        this.candidates = candidates;
        this.recent = recent;
        this.imbalances = imbalances;
        total = seen.total();
        active = ShardCount.inState(image, ShardEntry.State.ACTIVE);
        retiring = ShardCount.inState(image, ShardEntry.State.RETIRING);
        slots = IntStream.range(0, image.slots().size()).boxed().collect(Collectors.groupingBy(image.slots()::get));
        List<Integer> counted = active.stream()
                .filter(shard -> !imbalances.isStuck(shard) && seen.loads().containsKey(shard))
                .toList();
        mean = Stream.concat(counted.stream(), retiring.stream())
                        .mapToDouble(this::share)
                        .sum()
                / Math.max(1, counted.size());
        meanSlots = (double) image.slots().size() / active.size();
        busy = recent.busyShards();
        busy.addAll(seen.obstacles().keySet());
    }

    /** Returns the reassignments to begin. Retiring shards are emptied before anything else moves. */
    Balancer.Decision plan() {
        if (retiring.isEmpty()) {
            free(active).forEach(this::observe);
            evenLoad();
            evenSlots();
        } else {
            free(retiring).toList().forEach(this::empty);
        }
        explain();
        if (busy.isEmpty()) {
            imbalances.postpone();
        }
        return new Balancer.Decision(actions, waits, !retiring.isEmpty() || imbalances.isAnyDue());
    }

    private void observe(int shard) {
        double distance = imbalances.isStuck(shard) ? 0 : Math.abs(share(shard) - mean);
        double slotDistance = Math.abs(slots(shard).size() - meanSlots);
        if (slotDistance > Math.max(1, FAR * meanSlots)) {
            // This is no noise: an earlier leader of the metadata has not finished filling a new shard.
            imbalances.markDue(shard);
        } else {
            imbalances.observe(
                    shard,
                    distance > FAR * Math.max(mean, MIN_SUM / active.size()),
                    distance <= CLOSE * mean && slotDistance < 1);
        }
    }

    private void evenLoad() {
        List<Integer> sources = free(active)
                .filter(shard -> share(shard) > mean && !imbalances.isStuck(shard))
                .sorted(Comparator.comparingDouble(this::share).reversed())
                .toList();
        for (int source : sources) {
            targets()
                    .filter(target -> share(target) < mean && (needsBalancing(source) || needsBalancing(target)))
                    .min(Comparator.comparingDouble(this::share))
                    .ifPresent(target -> relieve(source, target));
        }
    }

    private boolean needsBalancing(int shard) {
        return imbalances.isDue(shard) && Math.abs(share(shard) - mean) > CLOSE * mean;
    }

    private void relieve(int source, int target) {
        double maxShare = MAX_STEP * (share(source) - share(target));
        List<Candidate> groups = query(source, maxShare);
        if (groups == null) {
            return;
        }
        List<PartitionId> chosen =
                choose(groups, source, target, Math.min(share(source) - mean, mean - share(target)), maxShare);
        if (!chosen.isEmpty()) {
            begin(source, target, chosen, surplusSlots(source, target), Reassignment.Reason.LOAD);
        } else if (busy.stream().noneMatch(other -> share(other) < share(target))) {
            imbalances.markStuck(
                    source,
                    "Shard " + source + " has more than the average load, but no partition is moved: "
                            + whyNone(groups, target) + ".",
                    false);
            busy.add(source); // the next pass has another mean
        }
    }

    private void evenSlots() {
        Comparator<Integer> bySlots =
                Comparator.comparingInt(shard -> slots(shard).size());
        for (int source : free(active).sorted(bySlots.reversed()).toList()) {
            targets()
                    .filter(target -> !busy.contains(source) && (imbalances.isDue(source) || imbalances.isDue(target)))
                    .min(bySlots)
                    .ifPresent(target ->
                            begin(source, target, List.of(), surplusSlots(source, target), Reassignment.Reason.SLOTS));
        }
    }

    private int surplusSlots(int source, int target) {
        int from = slots(source).size();
        int to = slots(target).size();
        return Ints.min((from - to) / 2, from - (int) meanSlots, missingSlots(target));
    }

    private int missingSlots(int shard) {
        return (int) Math.ceil(meanSlots) - slots(shard).size();
    }

    /** Waits for a target that needs what the source has, unless none of those has room. */
    private void empty(int source) {
        boolean hasPartitions = image.topics().partitionsOfShards().containsKey(source);
        ToDoubleFunction<Integer> excess =
                shard -> hasPartitions ? share(shard) - mean : slots(shard).size() - meanSlots;
        Integer target = targets().min(Comparator.comparingDouble(excess)).orElse(null);
        if (target == null
                || (excess.applyAsDouble(target) >= 0
                        && active.stream().anyMatch(other -> excess.applyAsDouble(other) < 0 && room(other) > 0))) {
            return;
        }
        int slotCount = missingSlots(target);
        if (!hasPartitions) {
            begin(
                    source,
                    target,
                    List.of(),
                    slotCount > 0 ? slotCount : Reassignment.MAX_SLOTS,
                    Reassignment.Reason.RETIREMENT);
            return;
        }
        List<Candidate> groups = query(source, Double.MAX_VALUE);
        if (groups == null) {
            return;
        }
        if (groups.stream().anyMatch(Candidate::isTooLarge)) {
            imbalances.markStuck(
                    source, "Shard " + source + " cannot be removed: " + whyNone(groups, target) + ".", true);
            actions.add(new Action.KeepShard(source));
            return;
        }
        List<PartitionId> chosen =
                choose(groups, source, target, Math.max(mean - share(target), CLOSE * mean), Double.MAX_VALUE);
        if (chosen.isEmpty()) {
            waits.add("Shard " + source + " cannot be emptied yet: " + whyNone(groups, target) + ".");
        }
        begin(source, target, chosen, slotCount, Reassignment.Reason.RETIREMENT);
    }

    private @Nullable List<Candidate> query(int source, double maxShare) {
        List<Candidate> groups = candidates.of(source, total, maxShare);
        if (groups == null) {
            busy.add(source);
            waits.add("The leader of shard " + source + " has not reported the load of its partitions.");
        }
        return groups;
    }

    /** Returns groups whose shares add up to about the wanted one, or else the lightest group. */
    private List<PartitionId> choose(List<Candidate> groups, int source, int target, double wanted, double maxShare) {
        Set<PartitionId> staying = recent.staying(source, retiring.contains(source));
        long room = room(target);
        List<Candidate> movable = groups.stream()
                .filter(group -> !group.isTooLarge()
                        && group.load().bytes() <= room
                        && group.partitions().stream().noneMatch(staying::contains))
                .toList();
        List<PartitionId> chosen = new ArrayList<>();
        Load sum = Load.NONE;
        long rows = 0;
        for (Candidate group : movable) {
            Load next = sum.plus(group.load());
            boolean isCloser = next.shareOf(total)
                    <= Math.min(maxShare, wanted + group.load().shareOf(total) / 2);
            boolean fits = next.bytes() <= Math.min(room, MAX_BYTES)
                    && next.partitions() <= Reassignment.MAX_PARTITIONS
                    && rows + group.rows() <= Candidate.MAX_ROWS;
            if (isCloser && (fits || chosen.isEmpty())) {
                chosen.addAll(group.partitions());
                sum = next;
                rows += group.rows();
            }
        }
        if (chosen.isEmpty()) {
            movable.stream()
                    .min(Comparator.comparingDouble(group -> group.load().shareOf(total)))
                    .ifPresent(group -> chosen.addAll(group.partitions()));
        }
        return chosen;
    }

    private String whyNone(List<Candidate> groups, int target) {
        for (Candidate group : groups) {
            PartitionId first = group.partitions().get(0);
            Topic topic = image.topic(first.topic());
            if (group.isTooLarge() && topic != null) {
                return "partition " + first.number() + " of topic " + topic.name() + " has more than "
                        + Candidate.MAX_ROWS + " state rows, so only 'millrace topic move' moves it";
            }
        }
        if (groups.isEmpty()) {
            return "its partitions are excluded from balancing, or moving one would not make the load more even";
        }
        return groups.get(0).load().bytes() > room(target)
                ? "its partitions do not fit on the disks of shard " + target
                : "its partitions were part of a recent reassignment";
    }

    private void begin(
            int source, int target, List<PartitionId> partitions, int slotCount, Reassignment.Reason reason) {
        List<Integer> moved = slots(source).stream()
                .limit(Ints.constrainToRange(slotCount, 0, Reassignment.MAX_SLOTS))
                .toList();
        if (!partitions.isEmpty() || !moved.isEmpty()) {
            Reassignment.Request request = new Reassignment.Request(source, target, partitions, moved, reason);
            actions.add(new Action.Begin(request));
            recent.began(request);
            busy.addAll(List.of(source, target));
        }
    }

    private void explain() {
        waits.addAll(imbalances.whyStuck());
        if (retiring.isEmpty() && imbalances.uneven().isEmpty()) {
            return;
        }
        waits.addAll(new TreeMap<>(seen.obstacles()).values());
        new TreeMap<>(seen.roomBytes()).forEach((broker, room) -> {
            if (room <= 0) {
                waits.add("The disk of broker " + broker
                        + " is fuller than cluster.balance-disk-percent, so its shards receive no partitions.");
            }
        });
        if (retiring.isEmpty() && !imbalances.isAnyDue()) {
            waits.add("The load is uneven in " + (imbalances.uneven().size() == 1 ? "shard " : "shards ")
                    + Joiner.on(", ").join(imbalances.uneven())
                    + ". Partitions move if this lasts for cluster.balance-delay.");
        }
    }

    private Stream<Integer> free(List<Integer> shards) {
        return shards.stream().filter(shard -> !busy.contains(shard));
    }

    private Stream<Integer> targets() {
        return free(active).filter(shard -> room(shard) > 0);
    }

    private long room(int shard) {
        long room = Long.MAX_VALUE;
        for (int broker : Objects.requireNonNull(image.shards().get(shard)).replicas()) {
            room = Math.min(room, seen.roomBytes().getOrDefault(broker, 0L));
        }
        return room;
    }

    private double share(int shard) {
        return seen.load(shard).shareOf(total);
    }

    private List<Integer> slots(int shard) {
        return slots.getOrDefault(shard, List.of());
    }
}
