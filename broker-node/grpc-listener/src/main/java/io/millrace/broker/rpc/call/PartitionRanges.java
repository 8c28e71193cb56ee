package io.millrace.broker.rpc.call;

import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.protocol.Faults;
import io.millrace.v1.PartitionRange;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/** Validates the offset ranges of requests. Pure. */
public final class PartitionRanges {
    private PartitionRanges() {}

    /** Returns the ranges by partition; all of the topic if there are none. Faults: INVALID_REQUEST, UNKNOWN_PARTITION. */
    public static SortedMap<Integer, List<PartitionRange>> byPartition(Topic topic, List<PartitionRange> ranges) {
        SortedMap<Integer, List<PartitionRange>> all = new TreeMap<>();
        for (PartitionRange range : ranges) {
            var _ = Partitions.shardOf(topic, range.getPartition());
            if (range.getFrom() < 0 || (range.hasTo() && range.getTo() < range.getFrom())) {
                throw Faults.invalid(
                        Topic.resource(topic.name(), range.getPartition()),
                        "An offset range must not start below 0, or end before it starts.");
            }
            all.computeIfAbsent(range.getPartition(), any -> new ArrayList<>()).add(range);
        }
        for (int number = 0; ranges.isEmpty() && number < topic.partitions().size(); number++) {
            all.put(
                    number,
                    List.of(PartitionRange.newBuilder().setPartition(number).build()));
        }
        return all;
    }
}
