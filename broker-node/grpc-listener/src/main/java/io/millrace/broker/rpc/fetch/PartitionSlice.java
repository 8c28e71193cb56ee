package io.millrace.broker.rpc.fetch;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * The partitions of a subscription that are fetched together. Each slice has its own waiting fetch, so a record causes work
 * only for its slice, here and at the leader. Compared by identity. Used by one thread at a time.
 */
final class PartitionSlice {
    static final int MAX_PARTITIONS = 128;

    private final List<SubscribedPartition> partitions = new ArrayList<>();
    private int turn;

    /** The sums of some partitions. */
    record Totals(long remaining, boolean isCaughtUp, boolean isDone, boolean startHasRisen) {
        static final Totals NONE = new Totals(0, true, true, false);

        Totals plus(Totals more) {
            return new Totals(
                    remaining + more.remaining,
                    isCaughtUp && more.isCaughtUp,
                    isDone && more.isDone,
                    startHasRisen || more.startHasRisen);
        }
    }

    private Totals totals = Totals.NONE;

    List<SubscribedPartition> partitions() {
        return Collections.unmodifiableList(partitions);
    }

    boolean isFull() {
        return partitions.size() == MAX_PARTITIONS;
    }

    void add(SubscribedPartition partition) {
        partitions.add(partition);
    }

    void remove(SubscribedPartition partition) {
        partitions.remove(partition);
    }

    /** Returns the partitions, beginning with another one each time, since a busy one may use up the bytes of a fetch. */
    List<SubscribedPartition> inTurn() {
        List<SubscribedPartition> rotated = new ArrayList<>(partitions);
        turn = (turn + 1) % Math.max(1, partitions.size());
        Collections.rotate(rotated, -turn);
        return rotated;
    }

    /** Returns the sums as of the last {@link #recount}. */
    Totals totals() {
        return totals;
    }

    void recount() {
        totals = Totals.NONE;
        for (SubscribedPartition each : partitions) {
            totals = totals.plus(new Totals(each.remaining(), each.isCaughtUp(), each.isDone(), each.startHasRisen()));
        }
    }
}
