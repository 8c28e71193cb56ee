package io.millrace.broker.metadata.topic;

import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.routing.Bounds;
import io.millrace.broker.metadata.routing.ItemResult;
import io.millrace.broker.metadata.routing.Numbers;
import io.millrace.broker.metadata.routing.Parallel;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.metadata.routing.ShardCommands;
import io.millrace.common.Faults;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.ShardCommand;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Raises the log starts of a topic's partitions, concurrently. Blocks. After a fault, a retry continues from there. */
record TopicTrim(Topic topic, ShardCommands commands, long deadlineNanos) {
    private static final Logger LOG = LoggerFactory.getLogger(TopicTrim.class);

    /** Trims the partitions if all new starts are valid, and returns the new log starts. */
    SortedMap<Integer, Long> trimAll(Map<Integer, Long> wanted) {
        wanted.keySet().forEach(number -> Partitions.shardOf(topic, number));
        Map<Integer, Bounds> held = bounds();
        wanted.forEach((number, start) -> check(number, start, held.get(number)));
        SortedMap<Integer, Long> starts = new TreeMap<>();
        Parallel.each(
                        List.copyOf(wanted.entrySet()),
                        one -> Map.entry(one.getKey(), trim(one.getKey(), one.getValue())))
                .forEach(
                        result -> starts.put(result.get().getKey(), result.get().getValue()));
        return starts;
    }

    /** Trims each partition whose new start is valid, and returns the new log starts. */
    Map<Integer, ItemResult<Long>> trimEach(Map<Integer, Long> wanted) {
        Map<Integer, Bounds> held = bounds();
        List<Map.Entry<Integer, Long>> starts = List.copyOf(wanted.entrySet());
        Iterator<ItemResult<Long>> results = Parallel.each(starts, one -> {
                    int number = one.getKey();
                    Bounds bounds = held.get(number);
                    if (bounds == null) {
                        var unused = Partitions.shardOf(topic, number); // throws if the topic has no such partition
                        throw Faults.failed(
                                ErrorCode.TOPIC_NOT_READY, topic.resource(), "The partition is being created.");
                    }
                    long start = one.getValue() == Topics.Trim.END ? bounds.logEnd() : one.getValue();
                    check(number, start, bounds);
                    return trim(number, start);
                })
                .iterator();
        Map<Integer, ItemResult<Long>> byNumber = new TreeMap<>();
        starts.forEach(one -> byNumber.put(one.getKey(), results.next()));
        return byNumber;
    }

    private Map<Integer, Bounds> bounds() {
        return commands.bounds(topic, Numbers.ALL, deadlineNanos);
    }

    private void check(int number, long start, @Nullable Bounds held) {
        String resource = Topic.resource(topic.name(), number);
        if (start < 0) {
            throw Faults.invalid(resource, "The offset must not be negative, but is " + start + ".");
        }
        if (held != null && start > held.logEnd()) {
            throw Faults.failed(
                    ErrorCode.OFFSET_OUT_OF_RANGE,
                    resource,
                    "Cannot delete records before offset " + start + ": the partition's log end offset is "
                            + held.logEnd() + ".",
                    new Fault.OffsetRange(held.logStart(), held.logEnd(), held.logEnd(), held.logEnd()));
        }
    }

    /** Trims a partition in several commands. */
    private long trim(int number, long start) {
        var trim = new ShardCommand.TrimPartition(new PartitionId(topic.id(), number), start);
        while (true) {
            var trimmed = commands.execute(trim.partition(), trim, topic.resource(), deadlineNanos);
            if (trimmed.logStart() >= start) {
                LOG.info(
                        "Deleted the records of partition {} of topic {} before offset {}, as requested",
                        number,
                        topic.qualifiedName(),
                        trimmed.logStart());
                return trimmed.logStart();
            }
        }
    }
}
