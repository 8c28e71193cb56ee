package io.millrace.broker.metadata.routing;

import io.grpc.MethodDescriptor;
import io.millrace.broker.leader.LeaderClient;
import io.millrace.broker.leader.RetryPolicy;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.error.Effect;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import io.millrace.replication.shard.Shard;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Follows partitions and slots to their current shards. A shard that has lost one refuses its requests as if it had no
 * leader. So a call is retried at its shard only while the metadata stays the same. After that the whole operation is
 * repeated with the new metadata. Operations must be idempotent. Thread safe.
 */
public record Router(Partitions partitions, LeaderClient leaders, LongSupplier nanos) {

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

    /** Calls the leader of a shard for something that it completes at once. */
    public <Q, A> A call(Route route, MethodDescriptor<Q, A> method, Q request, long deadlineNanos) {
        return leaders.call(route.shard(), policy(route, deadlineNanos).withShortAttempts(), method, request);
    }

    /**
     * Runs a request for all partitions of a shard that this broker leads. It fails unless the sender's metadata shows
     * which partitions those are.
     *
     * @param route with version 0, the request is not checked
     */
    public <T> T covering(Route route, Function<Shard, T> request) {
        Shard led = partitions.shard(route.shard());
        T result = request.apply(led);
        if (route.metadataVersion() != 0) {
            led.reassignments().checkRouting(route.metadataVersion());
        }
        return result;
    }
}
