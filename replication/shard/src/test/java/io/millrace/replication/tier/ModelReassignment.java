package io.millrace.replication.tier;

import io.millrace.error.ErrorCode;
import io.millrace.error.FaultException;
import io.millrace.replication.reassignment.ReassignmentState;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.ShardCommand.DropPartitions;
import io.millrace.replication.write.SteppedShard;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Drives a real reassignment between two shards, one call at a time. */
public final class ModelReassignment {
    private static final ReassignmentState.Limits LIMITS = new ReassignmentState.Limits(
            400, 4, 100, Duration.ofSeconds(9), Duration.ofSeconds(9), Duration.ofSeconds(9));

    private final long id;
    private final SteppedShard source;
    private final SteppedShard target;
    private final Runnable commit;
    private final ReassignmentState state;
    private final Deque<SteppedShard> unconfirmed = new ArrayDeque<>();
    private CompletableFuture<?> call = CompletableFuture.completedFuture(null);
    private @Nullable Throwable unexpected;
    private boolean isDecided;
    private boolean isCommitted;

    /** @param commit changes the owner in the metadata */
    public ModelReassignment(
            long id, List<PartitionId> partitions, SteppedShard source, SteppedShard target, Runnable commit) {
        this.id = id;
        this.source = source;
        this.target = target;
        this.commit = commit;
        this.state = source.shard.reassignments().export(id, target.shard.id(), partitions, List.of(), LIMITS);
    }

    /** Returns false once both shards have ended the reassignment. */
    public boolean step() {
        if (unexpected != null) {
            throw new AssertionError("REASSIGNMENT: " + unexpected, unexpected);
        }
        if (!call.isDone()) {
            return true;
        }
        if (!isDecided) {
            copy();
            return true;
        }
        SteppedShard next = unconfirmed.peek();
        if (next != null) {
            call = next.shard
                    .reassignments()
                    .end(id, isCommitted, id, DropPartitions.ROWS_AT_ONCE, 0)
                    .thenAccept(more -> unconfirmed.removeIf(one -> !more && one == next));
        }
        return next != null;
    }

    private void copy() {
        if (hasNewLeader()) {
            state.cancel("the source has a new leader");
        }
        ReassignmentState.Action action = state.next(0);
        if (action instanceof ReassignmentState.Send send) {
            call = target.shard
                    .reassignments()
                    .accept(send.request(), 0)
                    .thenAccept(state::imported)
                    .exceptionally(this::failed);
        } else if (action instanceof ReassignmentState.Fence fence) {
            call = source.shard
                    .reassignments()
                    .fence(fence, 0)
                    .thenRun(state::fenced)
                    .exceptionally(this::failed);
        } else {
            isDecided = true;
            isCommitted = action instanceof ReassignmentState.Commit;
            if (isCommitted) {
                commit.run();
            }
            state.close();
            unconfirmed.addAll(List.of(source, target));
        }
    }

    private boolean hasNewLeader() {
        return source.shard.leadership().term() != state.term();
    }

    /** Only an election may disturb a reassignment. */
    private @Nullable Void failed(Throwable failure) {
        boolean isUnknown =
                failure.getCause() instanceof FaultException e && e.fault().code() == ErrorCode.UNKNOWN_OUTCOME;
        if (!isUnknown && !hasNewLeader()) {
            unexpected = failure;
        }
        return null;
    }
}
