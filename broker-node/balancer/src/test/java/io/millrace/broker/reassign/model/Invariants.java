package io.millrace.broker.reassign.model;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.layout.Reassignment;
import io.millrace.broker.name.Namespace;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.replication.TopicStatus;
import io.millrace.replication.shard.Shard;
import io.millrace.replication.shard.ShardReassignments;
import io.millrace.replication.state.Group;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.ShardCommand.ExpireProducers;
import io.millrace.replication.state.expiry.ProducerExpiry;
import io.millrace.replication.state.queue.FirstLeases;
import io.millrace.replication.state.reassignment.ReassignmentCommand;
import io.millrace.replication.state.row.OpenRows;
import io.millrace.replication.state.row.PartitionRow;
import io.millrace.replication.state.row.ReassignmentRow;
import io.millrace.replication.state.row.Slots;
import io.millrace.replication.state.row.TransactionRows;
import io.millrace.replication.state.transaction.Transaction;
import io.millrace.replication.write.SteppedShard;
import io.millrace.storage.PartitionIndex;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;

/**
 * Checks that the shards together behave as one. A unit, which is a partition or a slot, has at most one holder. Only
 * the holder answers for it, and each holder begins with exactly the rows with which the previous one stopped.
 */
final class Invariants {
    private final SimulatedCluster cluster;
    private final Map<Object, Integer> holders = new HashMap<>();
    private final Map<Long, Fenced> inTransit = new HashMap<>();
    private final Map<Long, Long> fenceTerms = new HashMap<>();
    private final Map<PartitionId, AtomicBoolean> woken = new HashMap<>();
    private final Set<List<Object>> tenures = new HashSet<>();
    private final Map<PartitionId, FirstLeases> leasesAtFence = new HashMap<>();
    private final Set<Long> damaged = new HashSet<>();
    private final Map<Long, Reassignment> begun = new HashMap<>();
    private int commits;
    private int cancellations;

    private record Fenced(
            Map<Object, Set<List<Object>>> contents, long timeMicros, ClusterImage image, List<Shard> replicas) {}

    Invariants(SimulatedCluster cluster) {
        this.cluster = cluster;
    }

    static void require(boolean condition, String violation) {
        if (!condition) {
            throw new AssertionError(violation);
        }
    }

    int commits() {
        return commits;
    }

    int cancellations() {
        return cancellations;
    }

    boolean holds(int shard, Object unit) {
        return holders.getOrDefault(unit, -1) == shard;
    }

    /** Records that a shard serves a unit from now on. */
    void created(Object unit, int shard) {
        holders.put(unit, shard);
        require(tenure(shard, unit) != ShardReassignments.NOT_SERVED, "the owner does not serve");
        require(tenures.add(List.of(unit, shard, tenure(shard, unit))), "state in memory survives a fence");
        watch(unit, shard);
    }

    /** Repeats the waiting fetches at another replica. */
    void reopened(int shard) {
        holders.keySet().stream()
                .filter(unit -> holds(shard, unit) && !cluster.isDeleted(unit))
                .forEach(unit -> watch(unit, shard));
    }

    private void watch(Object unit, int shard) {
        if (unit instanceof PartitionId id) {
            AtomicBoolean isWoken = new AtomicBoolean();
            woken.put(id, isWoken);
            var _ = cluster.shard(shard)
                    .watch(id, () -> isWoken.set(cluster.shard(shard).table().get(id) == null));
        }
    }

    void damaged(long id) {
        damaged.add(id);
    }

    /** A copy must add up, unless a cancellation has lifted the fence under the last pass. */
    void checkRefusal(long id, Fault fault) {
        Reassignment open = Objects.requireNonNull(begun.get(id));
        boolean isLifted =
                fenceTerms.containsKey(open.id()) && row(open.source()).hasEnded(open.id());
        require(
                fault.code() != ErrorCode.INVALID_REQUEST
                        || isLifted
                        || damaged.contains(open.id())
                        || open.partitions().stream().anyMatch(cluster::isDeleted),
                fault.message());
    }

    private void checkFenceTerm(Reassignment open, ClusterImage before, ClusterImage after) {
        long term = fenceTerms.getOrDefault(open.id(), -1L);
        require(term >= 0, "the commit precedes the fence");
        for (PartitionId id : open.partitions()) {
            require(
                    cluster.isDeleted(id)
                            || SimulatedCluster.link(after, id).epochBase()
                                    == SimulatedCluster.link(before, id).epochBase()
                                            + term
                                            + ReassignmentCommand.EPOCH_GAP,
                    "the commit names another term than the fence");
        }
    }

    void checkMetadata(ClusterImage before, ClusterImage after) {
        Map<PartitionId, Integer> groups = new HashMap<>();
        for (Topic topic : after.topicsByName(Namespace.DEFAULT)) {
            for (int number = 0; number < topic.partitions().size(); number++) {
                int shard = topic.partitions().get(number).shard();
                require(
                        groups.computeIfAbsent(topic.colocationKey(number), any -> shard) == shard,
                        "a colocation group is split");
            }
        }
        begun.putAll(after.layout().reassignments());
        for (Reassignment old : before.layout().reassignments().values()) {
            Reassignment now = after.layout().reassignment(old.id());
            require(now == null || old.isOpen() || now.outcome() == old.outcome(), "an outcome has changed");
            if (old.isOpen() && now != null && now.outcome() == Reassignment.Outcome.COMMITTED) {
                checkFenceTerm(old, before, after);
            }
            commits += now == null && old.outcome() == Reassignment.Outcome.COMMITTED ? 1 : 0;
            cancellations += now == null && old.outcome() == Reassignment.Outcome.CANCELLED ? 1 : 0;
        }
    }

    void afterEntry(int shard) {
        ReassignmentRow row = row(shard);
        Reassignment running = cluster.image().layout().reassignment(row.id());
        if (running == null) {
            require(row.hasEnded(row.id()), "a shard takes part in a reassignment that has ended");
        } else if (shard == running.source() && row.isInCutover() && !fenceTerms.containsKey(row.id())) {
            fenced(running);
        } else if (row.hasEnded(row.id()) && shard == running.owner() && inTransit.containsKey(row.id())) {
            lifted(running, Objects.requireNonNull(inTransit.remove(row.id())));
        }
        if (running != null && shard == running.target() && row.isInCutover()) {
            require(
                    fenceTerms.getOrDefault(row.id(), -1L) == row.term(),
                    "the last pass has another term than the fence");
        }
        for (PartitionId id : woken.keySet()) {
            require(
                    cluster.isDeleted(id)
                            || holds(shard, id) == (cluster.shard(shard).table().get(id) != null),
                    "a partition is served by the wrong shard");
        }
    }

    private void fenced(Reassignment running) {
        SteppedShard source = cluster.stepped(running.source());
        fenceTerms.put(running.id(), source.index.applied().term());
        inTransit.put(
                running.id(),
                new Fenced(
                        Contents.of(source),
                        source.shard.stats().shardTimeMicros(),
                        cluster.image(),
                        List.of(source.shard, cluster.shard(running.target()))));
        running.partitions()
                .forEach(id -> leasesAtFence.put(id, source.shard.queues().firstLeases(id, RandomRequests.QUEUE)));
        for (Object unit : units(running)) {
            require(holders.remove(unit, running.source()), "the source does not have what it fences");
            require(tenure(running.source(), unit) == ShardReassignments.NOT_SERVED, "the source still serves");
            require(
                    !(unit instanceof PartitionId id)
                            || Objects.requireNonNull(woken.get(id)).get(),
                    "a fetch keeps waiting at the source");
        }
    }

    private void lifted(Reassignment decided, Fenced fenced) {
        SteppedShard owner = cluster.stepped(decided.owner());
        Map<Object, Set<List<Object>>> contents = Contents.of(owner);
        require(owner.shard.stats().shardTimeMicros() >= fenced.timeMicros(), "the time of a partition falls");
        for (Object unit : units(decided)) {
            if (!Objects.equals(contents.get(unit), fenced.contents().get(unit))) {
                assertThat(contents.getOrDefault(unit, Set.of()))
                        .as("rows of %s after the fence", unit)
                        .hasSameElementsAs(fenced.contents().getOrDefault(unit, Set.of()));
            }
            created(unit, decided.owner());
            if (unit instanceof PartitionId id) {
                checkResumed(id, decided, fenced);
            }
        }
    }

    private void checkResumed(PartitionId id, Reassignment decided, Fenced fenced) {
        Shard owner = cluster.shard(decided.owner());
        int base = Objects.requireNonNull(owner.table().get(id)).epochBase();
        long announced = SimulatedCluster.link(fenced.image(), id).epochBase()
                + cluster.shard(decided.source()).leadership().term();
        require(
                base == SimulatedCluster.link(cluster.image(), id).epochBase(),
                "the shard and the metadata disagree about the leader epoch");
        require(
                base + owner.leadership().term() >= announced,
                "a broker with old metadata announces a higher leader epoch");
        FirstLeases leases = owner.queues().firstLeases(id, RandomRequests.QUEUE);
        // A replica that was opened after the fence assumes that any record may be leased.
        boolean isForgotten = !fenced.replicas().contains(owner) && leases.equals(FirstLeases.UNKNOWN);
        require(
                owner.queues().lastLeaseNanos(id, RandomRequests.QUEUE)
                                == cluster.clock(owner.id()).getAsLong()
                        && (isForgotten || leases.equals(leasesAtFence.get(id))),
                "the owner does not know which records are leased");
        require(
                Objects.requireNonNull(cluster.image().topic(id.topic()))
                        .formerShards()
                        .containsAll(List.of(decided.source(), decided.target())),
                "an erasure would miss a shard");
    }

    /** Checks what background tasks and listings find in a shard. */
    void checkScans(int id) {
        Shard shard = cluster.shard(id);
        Stream.of(
                        shard.groups().all().stream().map(Group::name),
                        shard.transactions().active().stream().map(Transaction::id),
                        shard.transactions().ids(null, 100).stream().map(Transaction::id))
                .flatMap(names -> names)
                .forEach(name -> require(holds(id, Slots.of(name)), "a listing contains a fenced slot"));
        try (PartitionIndex.View view = cluster.stepped(id).index.view()) {
            ExpireProducers expired = ProducerExpiry.next(view, null, 0);
            Stream.concat(
                            shard.transactions().participations(null, 100).stream()
                                    .map(OpenRows.Keyed::key),
                            expired == null ? Stream.empty() : expired.producers().stream())
                    .forEach(key -> require(
                            PartitionRow.get(view, key.partition()) != null, "a sweep finds a fenced partition"));
        }
    }

    void checkAtRest() {
        require(inTransit.isEmpty(), "a fence remains");
        holders.keySet().removeIf(cluster::isDeleted);
        holders.forEach((unit, shard) ->
                require(SimulatedCluster.owner(cluster.image(), unit) == shard, "the metadata names another shard"));
        for (int id : SimulatedCluster.SHARDS) {
            SteppedShard shard = cluster.stepped(id);
            Contents.of(shard).keySet().forEach(unit -> require(holds(id, unit), "rows remain of " + unit));
            require(
                    shard.index.liveBytes().values().stream()
                                    .mapToLong(bytes -> bytes)
                                    .sum()
                            == shard.shard.topics().stream()
                                    .mapToLong(TopicStatus::bytes)
                                    .sum(),
                    "the live bytes are wrong");
            try (PartitionIndex.View view = shard.index.view()) {
                require(
                        TransactionRows.counts(view)
                                .equals(new TransactionRows.Counts(
                                        TransactionRows.page(view, null, 100).size(),
                                        TransactionRows.active(view).size())),
                        "the totals of transactions are wrong");
            }
        }
    }

    ReassignmentRow row(int shard) {
        try (PartitionIndex.View view = cluster.stepped(shard).index.view()) {
            return ReassignmentRow.get(view);
        }
    }

    private long tenure(int shard, Object unit) {
        ShardReassignments fences = cluster.shard(shard).reassignments();
        return unit instanceof PartitionId id ? fences.tenure(id) : fences.tenure((Integer) unit);
    }

    private List<Object> units(Reassignment reassignment) {
        return Stream.<Object>concat(reassignment.partitions().stream(), reassignment.slots().stream())
                .filter(unit -> !cluster.isDeleted(unit))
                .toList();
    }
}
