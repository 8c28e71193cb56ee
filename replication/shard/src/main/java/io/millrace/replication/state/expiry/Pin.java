package io.millrace.replication.state.expiry;

import io.millrace.replication.state.Partition;
import io.millrace.replication.state.Retention;
import io.millrace.replication.state.queue.QueueRows;
import io.millrace.replication.state.row.PositionRow;
import io.millrace.storage.Rows;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * A group or work queue that still needs the records of a partition from an offset on. A group needs them from its
 * position on; a queue needs records that are not done or are dead. Any other reader that must keep records from
 * expiring belongs in {@link #holding}.
 *
 * @param group id of the group or queue
 */
public record Pin(UUID group, long offset) {

    /**
     * Returns the pins that hold back retention. Those of work queues always do, and those of groups and share groups only
     * if the limits keep unconsumed records.
     */
    static List<Pin> holding(Rows rows, Partition partition, Retention limits, List<UUID> workQueues) {
        if (!limits.keepsUnconsumed()) {
            return ofQueues(rows, partition, workQueues);
        }
        Stream<Pin> groups = PositionRow.offsets(rows, partition.handle()).entrySet().stream()
                .map(one -> new Pin(one.getKey(), one.getValue()));
        return Stream.concat(groups, ofQueues(rows, partition, QueueRows.queuesOf(rows, partition.handle())).stream())
                .toList();
    }

    static List<Pin> ofQueues(Rows rows, Partition partition, List<UUID> queues) {
        return queues.stream()
                .map(queue ->
                        new Pin(queue, QueueRows.neededFrom(rows, partition.handle(), queue, partition.logStart())))
                .toList();
    }
}
