package io.millrace.broker.metadata.routing;

import io.millrace.internal.v1.MetadataEntry;
import io.millrace.replication.clean.Erasure;
import io.millrace.replication.state.CommandResult;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.ShardCommand;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Calls to shards that other brokers lead. Thread safe. Each call blocks until its deadline at most, and throws
 * {@link io.millrace.error.FaultException}: the fault of the other broker, or UNKNOWN_OUTCOME where it did not answer.
 */
public interface RemoteShards {
    /** Changes the metadata, at its leader. A refusal is thrown. */
    MetadataChange change(int broker, MetadataEntry entry, long deadlineNanos);

    /** Executes an idempotent command. */
    <R extends CommandResult> R execute(int broker, int shard, ShardCommand<R> command, long deadlineNanos);

    /** As {@link ShardCommands#dropTopics}. */
    List<UUID> dropTopics(int broker, int shard, List<UUID> topics, long deadlineNanos);

    /** Runs a step of an erasure; {@code end} -1: the log end. */
    ErasedPart eraseStep(
            int broker, int shard, PartitionId id, Erasure.Target target, long from, long end, long deadlineNanos);

    /** Returns the offsets and sizes of some of a topic's partitions in a shard. */
    List<Bounds> bounds(int broker, int shard, UUID topic, Numbers wanted, long deadlineNanos);

    /** Returns the positions of a group in a shard: all of them, or the results of the orders, in their order. */
    List<PositionStanding> positions(int broker, int shard, UUID group, List<PositionOrder> orders, long deadlineNanos);

    /** Returns a group; null: the home shard has no group of that name, or is deleting it. */
    @Nullable
    FoundGroup findGroup(int broker, int shard, String name, long deadlineNanos);
}
