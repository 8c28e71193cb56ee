package io.millrace.broker.metadata.topic;

import io.millrace.broker.leader.CallScope;
import io.millrace.broker.metadata.image.SchemasTopic;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.routing.Bounds;
import io.millrace.broker.metadata.routing.CallPolicy;
import io.millrace.broker.metadata.routing.CallTarget;
import io.millrace.broker.metadata.routing.ItemResult;
import io.millrace.broker.metadata.routing.Numbers;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.metadata.routing.ShardCommands;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.protocol.Faults;
import io.millrace.replication.PlannedLoss;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.ShardCommand;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Raises the log starts of a topic's partitions, concurrently. Blocks. After a fault, a retry continues from there. */
record TopicTrim(Topic topic, ShardCommands commands, long deadlineNanos) {
    /** A trim that ends inside an offloaded block is unavailable until the leader has loaded that block. */
    private static final CallPolicy POLICY =
            CallPolicy.QUICK_FAILOVER.alsoRetrying(fault -> fault.code() == ErrorCode.SHARD_UNAVAILABLE);

    private static final Logger LOG = LoggerFactory.getLogger(TopicTrim.class);

    TopicTrim {
        SchemasTopic.requireUnowned(topic, "delete records");
    }

    /** Trims the partitions if all new starts are valid, and returns the new log starts. */
    SortedMap<Integer, Long> trimAll(Map<Integer, Long> wanted) {
        checkAll(wanted);
        return new TreeMap<>(ItemResult.orThrow(trim(wanted)));
    }

    /** The dry run of {@link #trimAll}. */
    PlannedLoss plan(Map<Integer, Long> wanted) {
        checkAll(wanted);
        return commands.lossByTrim(topic, wanted, deadlineNanos);
    }

    private void checkAll(Map<Integer, Long> wanted) {
        wanted.keySet().forEach(number -> Partitions.shardOf(topic, number));
        Map<Integer, Bounds> held = bounds();
        wanted.forEach((number, start) -> check(number, start, held.get(number)));
    }

    /** Trims each partition whose new start is valid, and returns the new log starts. */
    Map<Integer, ItemResult<Long>> trimEach(Map<Integer, Long> wanted) {
        Map<Integer, Bounds> held = bounds();
        Map<Integer, ItemResult<Long>> starts = new TreeMap<>();
        wanted.forEach((number, start) ->
                starts.put(number, ItemResult.attempt(() -> resolve(number, start, held.get(number)))));
        starts.putAll(trim(ItemResult.succeeded(starts)));
        return starts;
    }

    private long resolve(int number, long wanted, @Nullable Bounds bounds) {
        if (bounds == null) {
            var _ = Partitions.shardOf(topic, number); // This throws if the topic has no such partition.
            throw Faults.failed(ErrorCode.TOPIC_NOT_READY, topic.resource(), "The partition is being created.");
        }
        long start = wanted == Topics.Trim.END ? bounds.logEnd() : wanted;
        check(number, start, bounds);
        return start;
    }

    private Map<Integer, ItemResult<Long>> trim(Map<Integer, Long> starts) {
        Topic now = Partitions.asOf(commands.router().image(), topic);
        return commands.inBatches(
                starts.keySet(),
                number -> Partitions.shardOf(now, number),
                deadlineNanos,
                (scope, number) -> trim(scope, number, Objects.requireNonNull(starts.get(number))));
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
    private CompletableFuture<Long> trim(CallScope scope, int number, long start) {
        var trim = new ShardCommand.TrimPartition(new PartitionId(topic.id(), number), start);
        return commands.router()
                .atLeader(
                        scope,
                        CallTarget.partition(trim.partition()),
                        POLICY,
                        leader -> commands.submitAt(leader, trim, topic.resource()))
                .thenCompose(trimmed -> {
                    if (trimmed.logStart() < start) {
                        return trim(scope, number, start);
                    }
                    LOG.info(
                            "Deleted the records of partition {} of topic {} before offset {}, as requested",
                            number,
                            topic.qualifiedName(),
                            trimmed.logStart());
                    return CompletableFuture.completedFuture(trimmed.logStart());
                });
    }
}
