package io.millrace.broker.fetch;

import io.millrace.broker.metadata.routing.Partitions.Place;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.replication.PartitionStatus;
import io.millrace.replication.state.EpochStart;
import io.millrace.replication.state.Partition;
import java.util.List;

/** Builds the fault of an offset that cannot be read. Pure. */
final class OffsetRange {
    private OffsetRange() {}

    /**
     * Returns the offset after a past epoch, or {@link Long#MAX_VALUE} if it is unknown. An epoch below the partition's base
     * was not assigned by this shard. A mirror may still be copying it, and a former leader lacks its newest records.
     */
    static long endOfEpoch(int epoch, List<EpochStart> starts, Partition partition) {
        return starts.stream()
                .filter(start -> start.leaderEpoch() > epoch)
                .mapToLong(EpochStart::firstOffset)
                .findFirst()
                .orElse(epoch < partition.epochBase() ? Long.MAX_VALUE : partition.logEnd());
    }

    /** Returns the fault of a consumer that has read the offsets from {@code lostFrom} up to {@code offset} in a log that is lost. */
    static Fault truncated(Place place, long lostFrom, long offset, PartitionStatus status) {
        return Fault.of(
                ErrorCode.OFFSET_OUT_OF_RANGE,
                place.resource(),
                "The log was truncated: the records that this consumer has read at offsets " + lostFrom + " to "
                        + (offset - 1) + " are lost. Continue at offset "
                        + lostFrom + ".",
                new Fault.OffsetRange(status.logStart(), status.logEnd(), lostFrom, offset));
    }

    static Fault fault(Place place, long offset, PartitionStatus status) {
        boolean isBelow = offset >= 0 && offset < status.logStart();
        String why = offset < 0
                ? "Offset " + offset + " is invalid: offsets start at 0."
                : isBelow
                        ? "Offsets " + offset + " to " + (status.logStart() - 1)
                                + " are no longer retained. Continue at offset " + status.logStart()
                                + ", or choose another start position."
                        : "Offset " + offset + " is beyond the log end offset " + status.logEnd() + ".";
        return Fault.of(
                ErrorCode.OFFSET_OUT_OF_RANGE,
                place.resource(),
                why,
                new Fault.OffsetRange(
                        status.logStart(),
                        status.logEnd(),
                        isBelow ? offset : status.logEnd(),
                        isBelow ? status.logStart() : status.logEnd()));
    }
}
