package io.millrace.broker.balance;

import static io.millrace.broker.metadata.image.ClusterImageTest.changed;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Maps;
import io.millrace.broker.metadata.image.BrokerEntry;
import io.millrace.broker.metadata.image.BrokerTransitions;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.ClusterImage.Outcome;
import io.millrace.broker.metadata.image.ClusterImageTest;
import io.millrace.broker.metadata.image.Formats;
import io.millrace.broker.metadata.image.ShardEntry;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.image.TopicChanges;
import io.millrace.broker.metadata.layout.Balance;
import io.millrace.broker.metadata.layout.Reassignment;
import io.millrace.broker.metadata.replica.PlacementUpdate;
import io.millrace.broker.metadata.scale.BalanceChanges;
import io.millrace.broker.metadata.scale.ReassignmentChanges;
import io.millrace.broker.metadata.scale.ShardChanges;
import io.millrace.broker.placement.Capacity;
import io.millrace.broker.placement.Move;
import io.millrace.broker.placement.Spread;
import io.millrace.replication.state.PartitionId;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;

/**
 * A simulated cluster with the real balancer and metadata. Measured traffic has 20 % of noise, for each shard and each
 * group. A reassignment takes as long as its bytes need at the default copy rate. Replicas move at once.
 */
final class BalancedCluster {
    static final Timing TIMING = new Timing(300_000);

    private static final long BYTES_PER_MILLI = (64 << 20) / 1_000;

    final Map<Integer, String> obstacles = new HashMap<>();
    final Map<Integer, Long> room = new HashMap<>();
    final List<Action> actions = new ArrayList<>();

    /** CPU time of the passes that had actions, without the time that leaders take to list their groups. */
    final List<Long> passNanos = new ArrayList<>();

    ClusterImage image;
    Balancer.Decision last = Balancer.Decision.NONE;
    long nowMillis;

    /** By reassignments and by the balancer's replica moves, summed over all replicas. */
    long copiedBytes;

    boolean isCopying = true;

    private final RandomGenerator random;
    private final ShardCount count;
    private final Map<Integer, Map<PartitionId, Candidate>> groups = new HashMap<>();
    private final Map<Integer, Load> loads = new HashMap<>();
    private final Map<Long, Long> endsAt = new HashMap<>();
    private final Set<UUID> excluded = new HashSet<>();
    private Balancer balancer;
    private long listNanos;

    /** Forms a cluster of three brokers. */
    BalancedCluster(int shardsPerBroker, RandomGenerator random) {
        this.random = random;
        count = new ShardCount(3 * shardsPerBroker, 3);
        balancer = new Balancer(count, TIMING);
        List<ShardEntry> shards = IntStream.rangeClosed(0, count.initialShards())
                .mapToObj(id -> new ShardEntry(
                        id,
                        id == 0 ? ShardEntry.Kind.METADATA : ShardEntry.Kind.DATA,
                        List.of(id % 3 + 1, (id + 1) % 3 + 1, (id + 2) % 3 + 1)))
                .toList();
        image = changed(BrokerTransitions.form(ClusterImage.EMPTY, new UUID(1, 1), shards));
        apply(image.raiseFormats(Formats.OLDEST));
        growTo(3);
    }

    /** The balancer must never request what the metadata refuses. */
    void apply(Outcome outcome) {
        image = changed(outcome);
    }

    void growTo(int brokers) {
        for (int id = image.brokers().size() + 1; id <= brokers; id++) {
            apply(BrokerTransitions.register(image, BrokerEntry.of(id, id, "", "broker-" + id, 1, null)));
            room.put(id, Long.MAX_VALUE);
        }
    }

    /** Puts the brokers into the racks that these letters name. */
    void setRacks(String racks) {
        growTo(racks.length());
        for (int id = 1; id <= racks.length(); id++) {
            apply(BrokerTransitions.register(
                    image, BrokerEntry.of(id, id, racks.substring(id - 1, id), "broker-" + id, 1, null)));
        }
    }

    void shrinkTo(int brokers) {
        List<Integer> leaving = List.copyOf(image.brokers().tailMap(brokers + 1).keySet());
        leaving.forEach(id -> apply(BrokerTransitions.setState(image, id, BrokerEntry.State.DRAINING)));
        Spread.awayFromDraining(image, Capacity.unlimited(room.keySet()))
                .forEach((shard, replicas) -> apply(BrokerTransitions.place(image, shard, replicas)));
        leaving.forEach(id -> apply(BrokerTransitions.setState(image, id, BrokerEntry.State.REMOVED)));
    }

    void changeLeader() {
        balancer = new Balancer(count, TIMING);
    }

    UUID createTopic(int partitions, IntFunction<Load> load) {
        int number = image.topics().size();
        ClusterImage.NewTopic topic = ClusterImageTest.topic(number, "topic-" + number, partitions);
        apply(TopicChanges.create(image, topic));
        apply(TopicChanges.ready(image, topic.id()));
        setLoad(topic.id(), load, 10);
        return topic.id();
    }

    void setLoad(UUID topic, IntFunction<Load> load, long rows) {
        List<Integer> shards = shardsOf(topic);
        for (int number = 0; number < shards.size(); number++) {
            PartitionId id = new PartitionId(topic, number);
            groups(shards.get(number)).put(id, new Candidate(List.of(id), load.apply(number), rows));
        }
        loads.clear();
    }

    List<Integer> shardsOf(UUID topic) {
        return Objects.requireNonNull(image.topic(topic)).partitions().stream()
                .map(Topic.Partition::shard)
                .toList();
    }

    void exclude(UUID topic) {
        excluded.add(topic);
        apply(BalanceChanges.setBalance(image, List.of(topic), Balance.OFF));
    }

    private Map<PartitionId, Candidate> groups(int shard) {
        return groups.computeIfAbsent(shard, id -> new LinkedHashMap<>());
    }

    Load load(int shard) {
        return loads.computeIfAbsent(
                shard, id -> groups(id).values().stream().map(Candidate::load).reduce(Load.NONE, Load::plus));
    }

    Load total() {
        return image.servingShards().stream().map(this::load).reduce(Load.NONE, Load::plus);
    }

    /** Returns the true loads, divided by their mean. */
    List<Double> relativeLoads() {
        Load total = total();
        return image.servingShards().stream()
                .map(shard -> load(shard).shareOf(total) * image.dataShards() / total.shareOf(total))
                .toList();
    }

    void runMinutes(int minutes) {
        long end = nowMillis + minutes * 60_000L;
        while (nowMillis < end) {
            step();
        }
    }

    /** Runs until nothing has happened for twice the longest cooldown. Returns the time until the last action. */
    Duration runToRest() {
        long start = nowMillis;
        long lastAction = start;
        while (nowMillis - lastAction < 2 * TIMING.cooldown(true)) {
            step();
            if (!last.actions().isEmpty()) {
                lastAction = nowMillis;
            }
            assertThat(nowMillis - start)
                    .as("comes to rest")
                    .isLessThan(Duration.ofDays(3).toMillis());
        }
        assertThat(image.layout().reassignments()).isEmpty();
        return Duration.ofMillis(lastAction - start);
    }

    private void step() {
        nowMillis += TIMING.interval() * (last.isWorking() ? 1 : 3);
        ShardCount.inState(image, ShardEntry.State.CREATING)
                .forEach(shard -> apply(ShardChanges.activate(image, shard)));
        image.layout().reassignments().values().forEach(this::advance);
        Observation seen = new Observation(
                Maps.toMap(image.servingShards(), shard -> measured(load(shard))),
                obstacles,
                room,
                Maps.toMap(image.layout().reassignments().keySet(), id -> isCopying ? nowMillis : 0));
        listNanos = 0;
        long start = cpuNanos();
        last = balancer.pass(image, seen, this::candidates, nowMillis);
        if (!last.actions().isEmpty()) {
            passNanos.add(cpuNanos() - start - listNanos);
        }
        last.actions().forEach(action -> apply(outcome(action)));
        actions.addAll(last.actions());
    }

    List<Candidate> candidates(int shard, Load total, double maxShare) {
        long start = cpuNanos();
        List<Candidate> best = Candidate.best(
                groups(shard).values().stream()
                        .filter(group -> excluded.isEmpty()
                                || !excluded.contains(group.partitions().get(0).topic()))
                        .map(group -> new Candidate(group.partitions(), measured(group.load()), group.rows())),
                total,
                maxShare);
        listNanos += cpuNanos() - start;
        return best;
    }

    private Load measured(Load load) {
        return new Load(load.bytesPerSecond() * random.nextDouble(0.8, 1.2), load.bytes(), load.partitions());
    }

    private void advance(Reassignment one) {
        if (one.isOpen()) {
            Map<PartitionId, Candidate> source = groups(one.source());
            Supplier<Load> sum = () -> one.partitions().stream()
                    .map(id -> Objects.requireNonNull(source.get(id)).load())
                    .reduce(Load.NONE, Load::plus);
            if (!isCopying
                    || nowMillis
                            < endsAt.computeIfAbsent(
                                    one.id(), id -> nowMillis + sum.get().bytes() / BYTES_PER_MILLI)) {
                return;
            }
            apply(ReassignmentChanges.commit(image, one.id(), 1));
            Load moved = sum.get();
            loads.put(one.target(), load(one.target()).plus(moved));
            loads.put(
                    one.source(),
                    load(one.source()).plus(new Load(-moved.bytesPerSecond(), -moved.bytes(), -moved.partitions())));
            one.partitions().forEach(id -> groups(one.target()).put(id, source.remove(id)));
            copiedBytes += 3 * moved.bytes();
        }
        apply(ReassignmentChanges.confirm(image, one.id(), one.source()));
        apply(ReassignmentChanges.confirm(image, one.id(), one.target()));
    }

    private Outcome outcome(Action action) {
        return switch (action) {
            case Action.AddShard add -> ShardChanges.add(image, add.shard(), add.replicas());
            case Action.RetireShard retire -> ShardChanges.retire(image, retire.shard());
            case Action.KeepShard keep -> ShardChanges.activate(image, keep.shard());
            case Action.RemoveShard remove -> ShardChanges.remove(image, remove.shard());
            case Action.Place place -> {
                ClusterImage after =
                        PlacementUpdate.of(image).withReplicas(place.replicas()).result();
                Move.between(image, after)
                        .forEach(move -> copiedBytes +=
                                load(move.shard()).bytes() * move.to().size());
                yield Outcome.changed(after);
            }
            case Action.Cancel cancel -> ReassignmentChanges.cancel(image, cancel.reassignment(), cancel.cause());
            case Action.Begin begin -> ReassignmentChanges.begin(image, begin.request());
        };
    }

    static long cpuNanos() {
        return ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
    }
}
