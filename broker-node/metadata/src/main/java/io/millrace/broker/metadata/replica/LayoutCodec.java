package io.millrace.broker.metadata.replica;

import com.google.common.collect.Interner;
import com.google.common.collect.Interners;
import com.google.common.collect.Sets;
import com.google.protobuf.ByteString;
import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.broker.metadata.layout.Affinity;
import io.millrace.broker.metadata.layout.Balance;
import io.millrace.broker.metadata.layout.Layout;
import io.millrace.broker.metadata.layout.Reassignment;
import io.millrace.internal.v1.AffinityRow;
import io.millrace.internal.v1.LayoutRow;
import io.millrace.replication.state.PartitionId;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeSet;

/** Converts the metadata's values to and from the messages of {@code millrace/internal/v1/layout.proto}. Pure. */
public final class LayoutCodec {
    /** Most topics have the same few values. */
    private static final Interner<Affinity> AFFINITIES = Interners.newWeakInterner();

    private LayoutCodec() {}

    /** Returns all but the reassignments, which have rows of their own. */
    static LayoutRow row(Layout layout) {
        LayoutRow.Builder row = LayoutRow.newBuilder()
                .setNextShard(layout.nextShard())
                .setReplication(layout.replication())
                .setBalancingOff(!layout.isBalancing())
                .setEpochFloor(layout.epochFloor())
                .putAllArrivals(layout.arrivals());
        for (Layout.Cancellation one : layout.cancellations()) {
            row.addCancellations(LayoutRow.Cancellation.newBuilder()
                    .setId(one.id())
                    .setSource(one.source())
                    .setTarget(one.target())
                    .setCause(one.cause()));
        }
        return row.build();
    }

    static LayoutRow.Reassignment row(Reassignment reassignment) {
        return LayoutRow.Reassignment.newBuilder()
                .setId(reassignment.id())
                .setSource(reassignment.source())
                .setTarget(reassignment.target())
                .addAllPartitions(
                        reassignment.partitions().stream().map(LayoutCodec::row).toList())
                .addAllSlots(reassignment.slots())
                .setReason(LayoutRow.Reason.valueOf(reassignment.reason().name()))
                .setOutcome(LayoutRow.Outcome.valueOf(reassignment.outcome().name()))
                .setDecidedVersion(reassignment.decidedVersion())
                .addAllConfirmed(reassignment.confirmed())
                .build();
    }

    public static LayoutRow.Partition row(PartitionId partition) {
        return LayoutRow.Partition.newBuilder()
                .setTopicId(IdBytes.of(partition.topic()))
                .setNumber(partition.number())
                .build();
    }

    static AffinityRow row(Affinity affinity) {
        return AffinityRow.newBuilder()
                .setBalance(row(affinity.balance()))
                .setAnchor(affinity.anchor() == null ? ByteString.EMPTY : IdBytes.of(affinity.anchor()))
                .addAllGroups(affinity.groups())
                .addAllFormerShards(new TreeSet<>(affinity.formerShards()))
                .build();
    }

    static AffinityRow.Balance row(Balance balance) {
        return AffinityRow.Balance.valueOf(balance.name());
    }

    static Layout layout(LayoutRow row, SortedMap<Long, Reassignment> reassignments) {
        return new Layout(
                row.getNextShard(),
                row.getReplication(),
                !row.getBalancingOff(),
                row.getEpochFloor(),
                row.getArrivalsMap(),
                reassignments,
                row.getCancellationsList().stream()
                        .map(one ->
                                new Layout.Cancellation(one.getId(), one.getSource(), one.getTarget(), one.getCause()))
                        .toList());
    }

    static Reassignment reassignment(LayoutRow.Reassignment row) {
        return new Reassignment(
                row.getId(),
                row.getSource(),
                row.getTarget(),
                row.getPartitionsList().stream().map(LayoutCodec::partition).toList(),
                row.getSlotsList(),
                Reassignment.Reason.valueOf(row.getReason().name()),
                Reassignment.Outcome.valueOf(row.getOutcome().name()),
                row.getDecidedVersion(),
                Set.copyOf(row.getConfirmedList()));
    }

    public static PartitionId partition(LayoutRow.Partition row) {
        return new PartitionId(IdBytes.id(row.getTopicId()), row.getNumber());
    }

    static Affinity affinity(AffinityRow row) {
        return AFFINITIES.intern(new Affinity(
                balance(row.getBalance()),
                row.getAnchor().isEmpty() ? null : IdBytes.id(row.getAnchor()),
                row.getGroupsList(),
                Set.copyOf(row.getFormerShardsList())));
    }

    static Balance balance(AffinityRow.Balance row) {
        return Balance.valueOf(row.name());
    }

    /** Returns the rows of the reassignments that were added or changed. */
    static List<LayoutRow.Reassignment> changed(Layout before, Layout after) {
        return after.reassignments().values().stream()
                .filter(one -> !one.equals(before.reassignment(one.id())))
                .map(LayoutCodec::row)
                .toList();
    }

    /** Returns the ids of the reassignments that were deleted. */
    static Set<Long> gone(Layout before, Layout after) {
        return Sets.difference(
                before.reassignments().keySet(), after.reassignments().keySet());
    }
}
