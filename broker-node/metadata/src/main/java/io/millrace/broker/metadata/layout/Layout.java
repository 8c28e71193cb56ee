package io.millrace.broker.metadata.layout;

import com.google.common.base.Ascii;
import com.google.common.collect.ImmutableSortedMap;
import com.google.common.primitives.Ints;
import io.millrace.replication.state.PartitionId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The cluster-wide state of growing, shrinking and balancing. It is {@link #INITIAL} before formats 3. Immutable.
 *
 * @param nextShard shard ids below it were used; 0: no shard was added or removed yet
 * @param replication the number of replicas that each shard is to have; 0: as when the cluster was formed
 * @param epochFloor added to the epoch bases of new partitions, whose topic may have the name of one that was moved
 * @param arrivals by shard, the metadata version that last moved partitions or slots to it
 * @param reassignments by id; a shard takes part in at most one
 * @param cancellations the most recent ones, oldest first
 */
public record Layout(
        int nextShard,
        int replication,
        boolean isBalancing,
        int epochFloor,
        Map<Integer, Long> arrivals,
        SortedMap<Long, Reassignment> reassignments,
        List<Cancellation> cancellations) {
    public static final Layout INITIAL = new Layout(0, 0, true, 0, Map.of(), new TreeMap<>(), List.of());

    private static final int MAX_CANCELLATIONS = 8;
    private static final int MAX_CAUSE_LENGTH = 300;

    public Layout {
        arrivals = ImmutableSortedMap.copyOf(arrivals);
        reassignments = ImmutableSortedMap.copyOfSorted(reassignments);
        cancellations = List.copyOf(cancellations);
    }

    /** Why a reassignment was cancelled. It outlasts the reassignment, so that operators can read it. */
    public record Cancellation(long id, int source, int target, String cause) {
        public String message() {
            return "Reassignment " + id + " from shard " + source + " to shard " + target + " was cancelled: " + cause;
        }
    }

    public @Nullable Reassignment reassignment(long id) {
        return reassignments.get(id);
    }

    /** Returns the reassignment whose source or target is this shard; null: there is none. */
    public @Nullable Reassignment reassignmentOf(int shard) {
        for (Reassignment one : reassignments.values()) {
            if (one.involves(shard)) {
                return one;
            }
        }
        return null;
    }

    /** Whether a reassignment with any outcome names the partition. */
    public boolean isReassigning(PartitionId partition) {
        return reassignments.values().stream().anyMatch(one -> one.partitions().contains(partition));
    }

    public Layout withNextShard(int next) {
        return new Layout(next, replication, isBalancing, epochFloor, arrivals, reassignments, cancellations);
    }

    public Layout withReplication(int next) {
        return new Layout(nextShard, next, isBalancing, epochFloor, arrivals, reassignments, cancellations);
    }

    public Layout withBalancing(boolean next) {
        return new Layout(nextShard, replication, next, epochFloor, arrivals, reassignments, cancellations);
    }

    /** Raises the epoch floor. It never falls. */
    public Layout withEpochFloor(long next) {
        return new Layout(
                nextShard,
                replication,
                isBalancing,
                Ints.saturatedCast(Math.max(epochFloor, next)),
                arrivals,
                reassignments,
                cancellations);
    }

    public Layout withArrival(int shard, long version) {
        Map<Integer, Long> next = new TreeMap<>(arrivals);
        next.put(shard, version);
        return new Layout(nextShard, replication, isBalancing, epochFloor, next, reassignments, cancellations);
    }

    public Layout withoutArrival(int shard) {
        Map<Integer, Long> next = new TreeMap<>(arrivals);
        next.remove(shard);
        return new Layout(nextShard, replication, isBalancing, epochFloor, next, reassignments, cancellations);
    }

    public Layout with(Reassignment reassignment) {
        SortedMap<Long, Reassignment> next = new TreeMap<>(reassignments);
        next.put(reassignment.id(), reassignment);
        return new Layout(nextShard, replication, isBalancing, epochFloor, arrivals, next, cancellations);
    }

    public Layout without(long reassignment) {
        SortedMap<Long, Reassignment> next = new TreeMap<>(reassignments);
        next.remove(reassignment);
        return new Layout(nextShard, replication, isBalancing, epochFloor, arrivals, next, cancellations);
    }

    /** Cancels the open reassignments that match, in this metadata version. */
    public Layout cancelling(Predicate<Reassignment> which, long version, String cause) {
        SortedMap<Long, Reassignment> next = new TreeMap<>(reassignments);
        List<Cancellation> all = new ArrayList<>(cancellations);
        for (Reassignment one : reassignments.values()) {
            if (one.isOpen() && which.test(one)) {
                next.put(one.id(), one.decided(Reassignment.Outcome.CANCELLED, version));
                all.add(new Cancellation(
                        one.id(), one.source(), one.target(), Ascii.truncate(cause, MAX_CAUSE_LENGTH, "...")));
            }
        }
        List<Cancellation> recent = all.subList(Math.max(0, all.size() - MAX_CANCELLATIONS), all.size());
        return new Layout(nextShard, replication, isBalancing, epochFloor, arrivals, next, recent);
    }
}
