package io.millrace.replication.write;

import io.millrace.error.Fault;
import io.millrace.replication.Appended;
import io.millrace.replication.state.CommandResult;
import io.millrace.replication.state.NewBatch;
import io.millrace.replication.state.PositionMove;
import io.millrace.replication.state.ShardCommand;
import io.millrace.replication.state.TransactionTag;
import io.millrace.replication.state.sequence.UniqueIds;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** A request in the queue of a shard's writer. */
public sealed interface WriteRequest {
    /** Size of a command in the queue: an estimate of its share of an entry's header. */
    int COMMAND_BYTES = 256;

    /** Estimated share of a batch in an entry's header. Its size in the queue is larger. */
    int PART_BYTES = 88;

    long deadlineNanos();

    long queuedNanos();

    /** Returns the size of the request in the queue. */
    int sizeInBytes();

    /** Returns an estimate of the request's share of an entry's header. */
    int headerBytes();

    /** Returns the resource that faults name. */
    String resource();

    void fail(Fault fault);

    /**
     * A batch for a partition.
     *
     * @param look what the index contained about its message ids; null: message ids are not checked
     */
    record Append(
            NewBatch batch,
            UniqueIds.@Nullable Look look,
            long deadlineNanos,
            long queuedNanos,
            CompletableFuture<Appended> future)
            implements WriteRequest {
        @Override
        public int sizeInBytes() {
            return batch.bytes().remaining();
        }

        @Override
        public int headerBytes() {
            TransactionTag transaction = batch.transaction();
            return PART_BYTES + (transaction == null ? 0 : transaction.headerBytes());
        }

        @Override
        public String resource() {
            return "partition/" + batch.partition();
        }

        @Override
        public void fail(Fault fault) {
            future.completeExceptionally(fault.asException());
        }
    }

    /**
     * Batches and positions that are written atomically.
     *
     * @param future completes with where each batch is
     */
    record Joint(
            List<Append> appends,
            List<PositionMove> moves,
            String resource,
            long deadlineNanos,
            long queuedNanos,
            CompletableFuture<List<Appended>> future)
            implements WriteRequest {
        public Joint {
            appends = List.copyOf(appends);
            moves = List.copyOf(moves);
        }

        @Override
        public int sizeInBytes() {
            return appends.stream().mapToInt(Append::sizeInBytes).sum() + moveBytes();
        }

        @Override
        public int headerBytes() {
            return appends.size() * PART_BYTES + moveBytes();
        }

        private int moveBytes() {
            return moves.stream()
                    .mapToInt(move -> COMMAND_BYTES + move.metadata().length() * 3)
                    .sum();
        }

        @Override
        public void fail(Fault fault) {
            future.completeExceptionally(fault.asException());
        }
    }

    /**
     * A snapshot at an instant that is known only as an interval. Requests that arrive after its beginning wait. At its
     * end, the command is queued ahead of them.
     *
     * @param command fails with DEADLINE_EXCEEDED if the interval has begun already
     */
    record Scheduled(Command command, long earliestNanos, long latestNanos) implements WriteRequest {
        @Override
        public long deadlineNanos() {
            return command.deadlineNanos();
        }

        @Override
        public long queuedNanos() {
            return command.queuedNanos();
        }

        @Override
        public int sizeInBytes() {
            return command.sizeInBytes();
        }

        @Override
        public int headerBytes() {
            return command.headerBytes();
        }

        @Override
        public String resource() {
            return command.resource();
        }

        @Override
        public void fail(Fault fault) {
            command.fail(fault);
        }
    }

    /**
     * A command.
     *
     * @param payload batches of the command, from position to limit; empty: none
     * @param patienceNanos how long the command may wait to share an entry with another request
     */
    record Command(
            ShardCommand<?> command,
            ByteBuffer payload,
            String resource,
            long deadlineNanos,
            long queuedNanos,
            long patienceNanos,
            CompletableFuture<CommandResult> future)
            implements WriteRequest {
        @Override
        public int sizeInBytes() {
            return headerBytes() + payload.remaining();
        }

        @Override
        public int headerBytes() {
            return COMMAND_BYTES + command.extraHeaderBytes();
        }

        @Override
        public void fail(Fault fault) {
            future.completeExceptionally(fault.asException());
        }
    }
}
