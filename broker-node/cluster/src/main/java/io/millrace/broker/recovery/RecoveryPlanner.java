package io.millrace.broker.recovery;

import com.google.common.hash.Hashing;
import com.google.common.primitives.Longs;
import io.millrace.broker.metadata.image.BrokerEntry;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.RecoveryChanges;
import io.millrace.broker.metadata.image.ShardEntry;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.layout.Reassignment;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.metadata.scale.ShardChanges;
import io.millrace.internal.v1.RecoveryInput;
import io.millrace.internal.v1.SurvivingReplica;
import io.millrace.internal.v1.SurvivingReplica.Copy;
import io.millrace.internal.v1.SurvivorReport;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.gap.OffsetGap;
import io.millrace.replication.state.recovery.ShardAlignment;
import io.millrace.replication.state.recovery.ShardContents;
import io.millrace.replication.state.row.OffsetGaps;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Computes the {@link RecoveryPlan}. Pure, so the same input gives the same plan on every survivor and after a crash. */
final class RecoveryPlanner {
    /** Leader epochs rise with the term, and must exceed those of all elections and moves that the survivor has missed. */
    static final long TERM_GAP = RecoveryChanges.TERM_GAP;

    /** No other replica may be able to continue the log of the recovered one. */
    static final long INDEX_GAP = 1L << 32;

    private static final ShardAlignment NO_CHANGE = new ShardAlignment(Map.of(), Map.of(), Set.of(), null);

    private final RecoveryInput input;
    private final long id;
    private final Survivors survivors;
    private final boolean recoversMetadata;
    private final ClusterImage image;

    /** The log ends of the complete copies that the owners of partitions have. */
    private final Map<PartitionId, Long> ownedEnds = new HashMap<>();

    private RecoveryPlanner(RecoveryInput input) {
        this.input = input;
        this.id = idOf(input);
        this.survivors = new Survivors(input);
        this.recoversMetadata = !survivors.hasMajority(ShardEntry.METADATA_SHARD);
        checkReports();
        ClusterImage before = survivors.image();
        SortedMap<Integer, SurvivingReplica> newest = new TreeMap<>();
        for (int shard : survivors.shards()) {
            Survivors.Replica replica = chosen(shard);
            if (replica != null && shard != ShardEntry.METADATA_SHARD && !ShardChanges.wasRemoved(before, shard)) {
                newest.put(shard, replica.state());
            }
        }
        this.image = recoversMetadata
                ? new Owners(newest).adoptedBy(RecoveryChanges.continued(before, survivors.lost(), id))
                : before;
        newest.forEach((shard, replica) -> replica.getPartitionsList().stream()
                .filter(copy -> copy.getState() != Copy.State.INCOMPLETE && owner(ShardContents.id(copy)) == shard)
                .forEach(copy -> ownedEnds.put(ShardContents.id(copy), copy.getLogEnd())));
    }

    /** Faults: INVALID_CONFIG if the input is incomplete or contradictory. */
    static RecoveryPlan plan(RecoveryInput input) {
        return new RecoveryPlanner(input).plan();
    }

    /**
     * Each survivor reads its directory again, so the ID omits what can differ between two readings: the order of the
     * metadata's maps, and the paths in descriptions of damage. The position of its replica identifies the metadata.
     */
    private static long idOf(RecoveryInput input) {
        RecoveryInput.Builder stable = input.toBuilder();
        for (SurvivorReport.Builder report : stable.getReportsBuilderList()) {
            report.clearMetadata();
            report.getReplicasBuilderList().stream()
                    .filter(replica -> !replica.getDamage().isEmpty())
                    .forEach(replica -> replica.setDamage("damaged"));
        }
        return Hashing.sha256().hashBytes(stable.build().toByteArray()).asLong();
    }

    /** A replica without a report could be newer, or could be made the only voter by another plan. */
    private void checkReports() {
        if (!survivors.brokers().containsAll(input.getPreferredBrokersList())) {
            throw Survivors.refused(
                    "--prefer must name surviving brokers: " + Survivors.list(survivors.brokers()) + ".");
        }
        ClusterImage known = survivors.image();
        Set<Integer> needed = new TreeSet<>();
        if (input.getShardsCount() == 0) {
            known.brokers().values().stream()
                    .filter(broker -> broker.state() != BrokerEntry.State.REMOVED
                            && !survivors.lost().contains(broker.id()))
                    .forEach(broker -> needed.add(broker.id()));
            survivors.shards().forEach(shard -> needed.addAll(survivors.holders(shard)));
        } else if (recoversMetadata) {
            throw Survivors.refused(
                    "The metadata has lost its majority, so the whole cluster must be recovered. Omit --shard.");
        }
        for (int shard : input.getShardsList()) {
            if (!known.servingShards().contains(shard)) {
                throw Survivors.refused("The cluster has no data shard " + shard + "; its data shards are "
                        + Survivors.list(known.servingShards()) + ".");
            }
            needed.addAll(survivors.holders(shard));
        }
        needed.removeAll(survivors.brokers());
        if (!needed.isEmpty()) {
            throw Survivors.refused(
                    "These brokers are neither lost nor reported: " + Survivors.list(needed)
                            + ". Add each to --lost, or stop it, run `millrace cluster recover DIR --report FILE` there, and pass the file with --with.");
        }
    }

    private RecoveryPlan plan() {
        List<RecoveryPlan.Part> parts = new ArrayList<>();
        List<Survivors.Replica> untouched = new ArrayList<>();
        if (recoversMetadata) {
            parts.add(part(ShardEntry.METADATA_SHARD, NO_CHANGE));
        }
        for (int shard : image.servingShards()) {
            if (input.getShardsCount() > 0 && !input.getShardsList().contains(shard)) {
                continue;
            }
            Survivors.Replica newest = chosen(shard);
            SurvivingReplica state = newest == null ? SurvivingReplica.getDefaultInstance() : newest.state();
            ShardAlignment alignment = alignment(shard, state);
            if (!survivors.hasMajority(shard) || (recoversMetadata && disagrees(state, alignment))) {
                checkMetadataIsCurrent(state);
                checkReplaced(shard);
                parts.add(part(shard, alignment));
            } else if (recoversMetadata && newest != null) {
                untouched.add(newest);
            }
        }
        List<Integer> empty = parts.stream()
                .filter(part -> part.source() == null)
                .map(RecoveryPlan.Part::shard)
                .toList();
        if (!empty.isEmpty() && !input.getAllowEmpty()) {
            throw Survivors.refused("These shards have no readable replica left: " + Survivors.list(empty)
                    + ". To continue without their records, groups and queue messages, add --allow-empty."
                    + survivors.damageOf(empty));
        }
        SortedMap<Integer, Integer> lost = new TreeMap<>();
        survivors.image().brokers().values().stream()
                .filter(broker -> survivors.lost().contains(broker.id()))
                .forEach(broker -> lost.put(broker.id(), broker.incarnation()));
        return new RecoveryPlan(id, survivors.image(), image, parts, untouched, lost, gap());
    }

    /** Returns the replica with which a shard continues: the newest one, unless that is damaged and another is preferred. */
    private Survivors.@Nullable Replica chosen(int shard) {
        Survivors.Replica newest = survivors.newest(shard);
        return newest == null || newest.state().getDamagedRanges() == 0
                ? newest
                : preferred(shard).orElse(newest);
    }

    private Optional<Survivors.Replica> preferred(int shard) {
        return input.getPreferredBrokersList().stream()
                .flatMap(broker -> readable(shard).stream().filter(one -> one.broker() == broker))
                .findFirst();
    }

    private List<Survivors.Replica> readable(int shard) {
        return survivors.of(shard).stream()
                .filter(one -> one.state().getHasState())
                .toList();
    }

    /** Either choice gives up acknowledged records, and the replaced replicas are deleted. So only the operator may choose. */
    private void checkReplaced(int shard) {
        Survivors.Replica newest = survivors.newest(shard);
        if (newest == null
                || newest.state().getDamagedRanges() == 0
                || readable(shard).size() == 1
                || preferred(shard).isPresent()) {
            return;
        }
        List<String> lines = new ArrayList<>();
        lines.add("The newest replica of shard " + shard
                + " has DAMAGED records, and would replace replicas that may have them intact.");
        for (Survivors.Replica one : readable(shard)) {
            lines.add("Broker " + one.broker() + " has the entries up to "
                    + one.state().getLastIndex()
                    + (one.state().getDamagedRanges() == 0
                            ? ", and its records are intact."
                            : ", and damaged records:"));
            lines.addAll(RecordDamage.describe(one.state(), image));
        }
        lines.add(
                "Save the records that only one survivor has with `millrace inspect DIR --export`. Then choose the replica with --prefer BROKER.");
        throw Survivors.refused(String.join("\n", lines));
    }

    private OffsetGap gap() {
        if (input.getOffsetGap() < 0 || input.getOffsetGap() > OffsetGaps.SIZE) {
            throw Survivors.refused("--offset-gap must be from 0 to " + OffsetGaps.SIZE + ".");
        }
        return new OffsetGap(input.getOffsetGap());
    }

    private void checkMetadataIsCurrent(SurvivingReplica state) {
        if (Math.max(state.getReassignment(), state.getMinMetadataVersion()) > image.version()) {
            throw Survivors.refused("The reported metadata is older than shard " + state.getShard()
                    + ". Pass a new report of a broker whose replica of the metadata has caught up.");
        }
    }

    private RecoveryPlan.Part part(int shard, ShardAlignment alignment) {
        Survivors.Replica newest = chosen(shard);
        // Without a replica, the other shards give the best estimate of the position.
        List<SurvivingReplica> known = (newest == null ? survivors.all() : survivors.of(shard).stream())
                .map(Survivors.Replica::state)
                .toList();
        Set<Integer> holders =
                survivors.of(shard).stream().map(Survivors.Replica::broker).collect(Collectors.toSet());
        return new RecoveryPlan.Part(
                shard,
                newest == null ? Collections.min(survivors.brokers()) : newest.broker(),
                newest == null ? null : newest.state(),
                highest(known, SurvivingReplica::getTerm) + TERM_GAP,
                highest(known, SurvivingReplica::getLastIndex) + INDEX_GAP,
                highest(known, SurvivingReplica::getTimeMicros),
                holders,
                alignment);
    }

    private static long highest(List<SurvivingReplica> replicas, ToLongFunction<SurvivingReplica> value) {
        return replicas.stream().mapToLong(value).max().orElseThrow();
    }

    /** Returns the shard of a partition; -1 if the metadata lacks the partition. */
    private int owner(PartitionId partition) {
        return Partitions.findShard(image, partition).orElse(-1);
    }

    private ShardAlignment alignment(int shard, SurvivingReplica state) {
        Map<PartitionId, Integer> owned = new HashMap<>();
        for (Topic topic : RecoveryPlan.topicsOf(image, shard)) {
            for (int number = 0; number < topic.partitions().size(); number++) {
                if (topic.partitions().get(number).shard() == shard) {
                    owned.put(
                            new PartitionId(topic.id(), number),
                            topic.partitions().get(number).epochBase());
                }
            }
        }
        Reassignment running = image.layout().reassignmentOf(shard);
        if (running != null && running.isOpen() && running.id() == state.getReassignment()) {
            // The shard has seen every earlier move, and the leaders decide this one as after any election.
            return new ShardAlignment(owned, Map.of(), Set.of(), null);
        }
        Map<PartitionId, PartitionId> renamed = new HashMap<>();
        Set<PartitionId> deleted = new HashSet<>();
        for (Copy copy : state.getPartitionsList()) {
            PartitionId partition = ShardContents.id(copy);
            int owner = owner(partition);
            boolean isComplete = copy.getState() != Copy.State.INCOMPLETE;
            if (image.topic(partition.topic()) == null || (owner == shard && isComplete)) {
                continue;
            }
            boolean isOwnerIntact = owner >= 0
                    && input.getShardsCount() > 0
                    && !input.getShardsList().contains(owner);
            if (ownedEnds.getOrDefault(partition, 0L) >= copy.getLogEnd() || (!isComplete && isOwnerIntact)) {
                deleted.add(partition);
            } else {
                String name = id + "/" + shard + "/" + partition.topic();
                renamed.put(
                        partition,
                        new PartitionId(
                                UUID.nameUUIDFromBytes(name.getBytes(StandardCharsets.UTF_8)), partition.number()));
            }
        }
        Set<Integer> slots = Stream.concat(state.getUsedSlotsList().stream(), state.getFencedSlotsList().stream())
                .filter(slot -> image.slots().get(slot) != shard)
                .collect(Collectors.toSet());
        Set<PartitionId> unknown = Stream.concat(deleted.stream(), renamed.keySet().stream())
                .filter(partition -> owner(partition) < 0)
                .collect(Collectors.toSet());
        long ended = running == null || running.isOpen() ? 0 : running.id();
        // A shard applies its fences only if it has the ID of a reassignment.
        long lowest = slots.isEmpty() && deleted.isEmpty() && renamed.isEmpty() ? 0 : 1;
        return new ShardAlignment(
                owned,
                renamed,
                deleted,
                new ShardAlignment.Fences(
                        Longs.max(state.getReassignment(), ended, lowest),
                        Math.max(
                                state.getMinMetadataVersion(),
                                image.layout().arrivals().getOrDefault(shard, 0L)),
                        slots,
                        unknown));
    }

    /** Returns whether a shard that still has its majority cannot continue with the recovered metadata. */
    private boolean disagrees(SurvivingReplica state, ShardAlignment alignment) {
        Map<PartitionId, Integer> served = new HashMap<>();
        for (Copy copy : state.getPartitionsList()) {
            if (copy.getState() != Copy.State.SERVING) {
                return true;
            }
            served.put(ShardContents.id(copy), copy.getEpochBase());
        }
        return !state.getReassignmentEnded()
                || !alignment.renamed().isEmpty()
                || !alignment.deleted().isEmpty()
                || !Objects.requireNonNull(alignment.fences()).slots().equals(Set.copyOf(state.getFencedSlotsList()))
                || alignment.owned().entrySet().stream()
                        .anyMatch(one -> served.getOrDefault(one.getKey(), -1) < one.getValue()
                                && !Objects.requireNonNull(
                                                image.topic(one.getKey().topic()))
                                        .isPending());
    }
}
