package io.millrace.broker.metadata.routing;

import com.google.common.collect.Lists;
import io.millrace.broker.leader.LeaderClient;
import io.millrace.broker.leader.Retry;
import io.millrace.broker.leader.RetryPolicy;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.ShardEntry;
import io.millrace.error.Effect;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import io.millrace.replication.shard.Shard;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.ShardCommand;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Follows partitions and slots to their current shards. A shard that has lost one refuses its requests as if it had no
 * leader. So a call is retried at its shard only while the metadata stays the same. After that the whole operation is
 * repeated with the new metadata. Operations must be idempotent. Thread safe.
 */
public record Router(Partitions partitions, LeaderClient leaders, LongSupplier nanos) {

    /** Maximum number of partitions in one call, so that an entry's header stays small. */
    private static final int PARTITIONS_AT_ONCE = 500;

    /** Runs an operation that takes its routes from the given image, and makes its calls with {@link #policy}. Blocks. */
    public <T extends @Nullable Object> T run(long deadlineNanos, Function<ClusterImage, T> operation) {
        FaultException unknown = null;
        while (true) {
            ClusterImage image = partitions.image();
            try {
                return operation.apply(image);
            } catch (FaultException e) {
                if (!LeaderClient.isFailover(e.fault().code())) {
                    throw e;
                }
                unknown = e.fault().effect() == Effect.UNKNOWN ? e : unknown;
                if (!mayRepeat(image, deadlineNanos)) {
                    throw unknown == null ? e : unknown;
                }
            }
        }
    }

    /**
     * Reads or changes offsets with calls to the shards of their partitions, and repeats those that a move may have
     * failed. Blocks.
     *
     * @return a result or fault for each partition, in any order; nothing if its topic was deleted before
     */
    public List<PositionStanding> each(
            List<PartitionId> all,
            long deadlineNanos,
            BiFunction<Route, List<PartitionId>, List<PositionStanding>> call) {
        Map<PartitionId, PositionStanding> results = new LinkedHashMap<>();
        Retry retry = leaders.retry(ShardEntry.METADATA_SHARD);
        for (List<PartitionId> open = all; !open.isEmpty(); ) {
            ClusterImage image = partitions.image();
            List<PartitionId> existing =
                    open.stream().filter(id -> image.topic(id.topic()) != null).toList();
            existing.stream()
                    .collect(Collectors.groupingBy(id -> new Route(Partitions.shardOf(image, id), image)))
                    .forEach((route, inShard) -> {
                        for (List<PartitionId> some : Lists.partition(inShard, PARTITIONS_AT_ONCE)) {
                            try {
                                call.apply(route, some).forEach(one -> results.put(one.partition(), one));
                            } catch (FaultException e) {
                                some.forEach(id -> results.put(id, PositionStanding.failed(id, e.fault())));
                            }
                        }
                    });
            open = existing.stream()
                    .filter(id -> mayHaveMoved(results.get(id), image, deadlineNanos))
                    .toList();
            if (!open.isEmpty()) {
                retry.await(deadlineNanos - nanos.getAsLong());
            }
        }
        return List.copyOf(results.values());
    }

    private boolean mayHaveMoved(@Nullable PositionStanding result, ClusterImage used, long deadlineNanos) {
        if (result == null || result.fault() == null || deadlineNanos - nanos.getAsLong() <= 0) {
            return false;
        }
        ErrorCode code = result.fault().code();
        return (LeaderClient.isFailover(code) || code == ErrorCode.TOPIC_NOT_READY)
                && (used.layout().isReassigning(result.partition()) || mayRepeat(used, deadlineNanos));
    }

    /** Whether there is newer metadata than an operation has used, and time to repeat it. */
    public boolean mayRepeat(ClusterImage used, long deadlineNanos) {
        return partitions.image().version() != used.version()
                && deadlineNanos - nanos.getAsLong() > 0
                && !Thread.currentThread().isInterrupted();
    }

    /** Returns the policy of one call. It waits for an election, and for the end of a fence. */
    public RetryPolicy policy(Route route, long deadlineNanos) {
        Predicate<Fault> isFailover = leaders.failover(deadlineNanos).isRetryable();
        return RetryPolicy.of(
                fault -> {
                    ClusterImage image = partitions.image();
                    boolean mayBeFenced = fault.code() == ErrorCode.SHARD_UNAVAILABLE
                            && image.layout().reassignmentOf(route.shard()) != null;
                    return image.version() == route.metadataVersion() && (mayBeFenced || isFailover.test(fault));
                },
                deadlineNanos);
    }

    /**
     * Runs a request for all partitions of a shard that this broker leads. It fails unless the sender's metadata shows
     * which partitions those are.
     *
     * @param route with version 0, the request is not checked
     */
    public <T> T covering(Route route, Function<Shard, T> request) {
        Shard led = partitions.shard(route.shard());
        long version = route.metadataVersion() == 0 ? Long.MAX_VALUE : route.metadataVersion();
        led.reassignments().checkRouting(version);
        T result = request.apply(led);
        led.reassignments().checkRouting(version); // a reassignment may have ended meanwhile
        return result;
    }

    /**
     * Precedes a read in a shard that this broker leads. A former leader may lack what has moved to its shard, and would
     * answer that it does not exist. So a replica that lacks the last move must commit a barrier first. Blocks.
     *
     * @param isConfirmed whether a former leader must not answer at all. Needs formats 3
     */
    public void awaitReadable(Route route, boolean isConfirmed, long deadlineNanos) {
        Shard led = partitions.shard(route.shard());
        if (isConfirmed || !led.reassignments().hasApplied(route.arrivalVersion())) {
            Waiting.await(
                    led.execute(new ShardCommand.ReadBarrier(), deadlineNanos),
                    "shard/" + led.id(),
                    deadlineNanos,
                    nanos);
        }
    }
}
