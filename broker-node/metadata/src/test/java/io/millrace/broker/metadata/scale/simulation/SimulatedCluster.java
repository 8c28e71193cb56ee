package io.millrace.broker.metadata.scale.simulation;

import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.ClusterImageTest;
import io.millrace.broker.metadata.image.Formats;
import io.millrace.broker.metadata.image.Placement;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.image.TopicChanges;
import io.millrace.broker.metadata.layout.Reassignment;
import io.millrace.broker.metadata.scale.Colocation;
import io.millrace.broker.metadata.scale.ReassignmentChanges;
import io.millrace.broker.name.Namespace;
import io.millrace.replication.Isolation;
import io.millrace.replication.shard.Shard;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.ShardCommand.CreatePartitions;
import io.millrace.replication.state.ShardCommand.NewPartition;
import io.millrace.replication.state.row.Slots;
import io.millrace.replication.write.SteppedShard;
import io.millrace.testing.ManualTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Three real shards and the real metadata. Elections, clocks, old metadata and the choice of what moves are random. */
final class SimulatedCluster {
    static final List<Integer> SHARDS = List.of(1, 2, 3);
    static final Duration TICK = Duration.ofMillis(10);

    static final UUID MAIN = new UUID(2, 1);
    /** Is colocated with the main topic, and grows. */
    static final UUID BESIDE = new UUID(2, 2);
    /** Is trimmed, compacted, erased and deleted. */
    static final UUID SCRATCH = new UUID(2, 3);

    static final List<PartitionId> PARTITIONS = List.of(
            new PartitionId(MAIN, 0),
            new PartitionId(MAIN, 1),
            new PartitionId(BESIDE, 0),
            new PartitionId(SCRATCH, 0));

    /** Of groups and transactional IDs. The first two share a slot. */
    static final List<String> NAMES = List.of("Aa", "BB", "c");

    private static final int FAULTY_TICKS = 250;
    private static final int MAX_TICKS = 3_000;

    final Network network;
    final Invariants invariants = new Invariants(this);
    private final List<ClusterImage> images = new ArrayList<>();
    private final List<SteppedShard> shards = new ArrayList<>();
    private final List<ManualTime> clocks = new ArrayList<>();
    private final List<SimulatedLeader> leaders = new ArrayList<>();
    private int lostTermFiles;

    SimulatedCluster(long seed) {
        network = new Network(seed, FAULTY_TICKS);
        images.add(ClusterImageTest.formed(SHARDS.size()));
        change(image().raiseFormats(Formats.THIRD));
        for (int id : SHARDS) {
            clocks.add(new ManualTime());
            clock(id).advance(Duration.ofMillis(network.random.nextInt(3_000)));
            shards.add(new SteppedShard(id, clock(id), result -> {}));
            stepped(id).lead(0);
            leaders.add(new SimulatedLeader(this, id));
        }
        create(MAIN, 2, null);
        create(BESIDE, 1, MAIN);
        create(SCRATCH, 1, null);
        images.subList(0, images.size() - 1).clear();
        NAMES.stream().map(Slots::of).distinct().forEach(slot -> invariants.created(slot, owner(image(), slot)));
        SHARDS.forEach(id -> stepped(id).afterEntry(() -> invariants.afterEntry(id)));
    }

    private void create(UUID id, int partitions, @Nullable UUID beside) {
        change(TopicChanges.create(
                image(),
                new ClusterImage.NewTopic(
                        id,
                        Namespace.DEFAULT,
                        "t" + id,
                        partitions,
                        1,
                        Placement.RANGES,
                        Map.of(),
                        Map.of(),
                        List.of(),
                        beside)));
        createPartitions(id, 0, partitions);
    }

    private void createPartitions(UUID topic, int from, int to) {
        for (int number = from; number < to; number++) {
            PartitionId id = new PartitionId(topic, number);
            Topic.Link link = link(image(), id);
            stepped(link.shard()).execute(new CreatePartitions(List.of(new NewPartition(id, link.epochBase(), 0))));
            invariants.created(id, link.shard());
        }
        change(TopicChanges.ready(image(), topic));
    }

    /** Runs a seed, and returns its failure, or an empty string. */
    static String failure(long seed) {
        try {
            new SimulatedCluster(seed).run();
            return "";
        } catch (AssertionError | RuntimeException e) {
            return e.toString();
        }
    }

    /** Runs until everything has ended. Throws if an invariant is violated. */
    void run() {
        Clients clients = new Clients(this);
        RandomRequests requests = new RandomRequests(this, clients);
        Copier copier = new Copier(this, clients);
        while (!network.isCalm()
                || !network.isIdle()
                || !image().layout().reassignments().isEmpty()) {
            Invariants.require(network.tick() < MAX_TICKS, "a reassignment or request never ends");
            clocks.forEach(clock -> clock.advance(TICK));
            network.advance();
            if (!network.isCalm()) {
                disturb();
                requests.send();
            }
            for (int id : SHARDS) {
                leaders.get(id - 1).poll();
                if (network.chance(90)) {
                    stepped(id).propose();
                }
                if (network.chance(70)) {
                    stepped(id).apply();
                }
            }
        }
        shards.forEach(SteppedShard::drain);
        invariants.checkAtRest();
        clients.checkAtRest();
        requests.checkAtRest();
        copier.checkAtRest();
    }

    private void disturb() {
        int action = network.random.nextInt(1_000);
        int id = network.any(SHARDS);
        if (action < 300) {
            begin(id);
        } else if (action < 340) {
            stepped(id).elect(network.random.nextInt(3));
            stepped(id).lead(network.chance(20) && lostTermFiles++ < 3 ? 10_000 : 0);
            leaders.set(id - 1, new SimulatedLeader(this, id));
        } else if (action < 346) {
            image().layout()
                    .reassignments()
                    .keySet()
                    .forEach(open -> change(ReassignmentChanges.cancel(image(), open, "by the operator")));
        } else if (action < 348) {
            int count =
                    Objects.requireNonNull(image().topic(BESIDE)).partitions().size();
            if (change(TopicChanges.addPartitions(image(), BESIDE, count + 1, Map.of()))) {
                createPartitions(BESIDE, count, count + 1);
            }
        } else if (action < 350) {
            clock(id).advance(Duration.ofSeconds(9));
            network.after(
                    20,
                    () -> SHARDS.forEach(other ->
                            shard(other).time().reached(shard(id).time().nowMillis())));
        }
    }

    /** Also asks for what the metadata must refuse: busy shards, parts of colocation groups, and former owners. */
    private void begin(int source) {
        ClusterImage known = staleImage();
        List<PartitionId> some = PARTITIONS.stream()
                .filter(id -> known.topic(id.topic()) != null && owner(known, id) == source && network.chance(70))
                .toList();
        List<Integer> slots = NAMES.stream()
                .map(Slots::of)
                .distinct()
                .filter(slot -> owner(known, slot) == source && network.chance(70))
                .toList();
        change(ReassignmentChanges.begin(
                image(),
                new Reassignment.Request(
                        source,
                        network.any(SHARDS),
                        network.chance(90) ? Colocation.wholeGroups(known, some) : some,
                        slots,
                        Reassignment.Reason.MANUAL)));
    }

    /** Returns whether the metadata has changed. */
    boolean change(ClusterImage.Outcome outcome) {
        if (outcome instanceof ClusterImage.Outcome.Changed changed) {
            invariants.checkMetadata(image(), changed.image());
            images.add(changed.image());
            return true;
        }
        return false;
    }

    ClusterImage image() {
        return images.get(images.size() - 1);
    }

    ClusterImage staleImage() {
        return network.isCalm() || network.chance(70)
                ? image()
                : images.get(Math.max(0, images.size() - 1 - network.random.nextInt(8)));
    }

    /** @param unit a {@link PartitionId}, or the number of a slot */
    static int owner(ClusterImage image, Object unit) {
        return unit instanceof PartitionId id
                ? link(image, id).shard()
                : image.slots().get((Integer) unit);
    }

    static Topic.Link link(ClusterImage image, PartitionId id) {
        return Objects.requireNonNull(image.topic(id.topic()))
                .partitions()
                .get(id.number())
                .chain()
                .get(0);
    }

    /** Whether the unit is a partition whose deletion has begun. */
    boolean isDeleted(Object unit) {
        if (unit instanceof PartitionId id) {
            Topic topic = image().topic(id.topic());
            return topic == null || topic.state() == Topic.State.DELETING;
        }
        return false;
    }

    List<String> values(PartitionId id) {
        return stepped(owner(image(), id)).values(id, Isolation.COMMITTED, 1 << 12);
    }

    SteppedShard stepped(int id) {
        return shards.get(id - 1);
    }

    Shard shard(int id) {
        return stepped(id).shard;
    }

    ManualTime clock(int id) {
        return clocks.get(id - 1);
    }
}
