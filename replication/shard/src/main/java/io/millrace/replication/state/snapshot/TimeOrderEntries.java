package io.millrace.replication.state.snapshot;

import io.millrace.backup.v1.SnapshotEntry;
import io.millrace.replication.state.TimeOrder;

/** Converts between a partition's {@link TimeOrder} and its form in a snapshot. */
final class TimeOrderEntries {
    private TimeOrderEntries() {}

    static SnapshotEntry.TimeOrder entry(TimeOrder times) {
        SnapshotEntry.TimeOrder.Builder entry = SnapshotEntry.TimeOrder.newBuilder()
                .setHighestDeleted(times.highestDeleted())
                .setCoversAllDeleted(times.coversAllDeleted())
                .setEmptyFrom(times.empty().from())
                .setEmptyTo(times.empty().to());
        times.steps().forEach(step -> entry.addStepsBuilder().setEnd(step.end()).setBits(step.bits()));
        return entry.build();
    }

    static TimeOrder order(SnapshotEntry.TimeOrder entry) {
        return new TimeOrder(
                entry.getStepsList().stream()
                        .map(step -> new TimeOrder.Step(step.getEnd(), step.getBits()))
                        .toList(),
                entry.getHighestDeleted(),
                entry.getCoversAllDeleted(),
                new TimeOrder.Empty(entry.getEmptyFrom(), entry.getEmptyTo()));
    }
}
