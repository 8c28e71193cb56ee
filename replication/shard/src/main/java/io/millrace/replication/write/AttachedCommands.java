package io.millrace.replication.write;

import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.replication.state.AppendPart;
import io.millrace.replication.state.CommandResult;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.ShardCommand;
import io.millrace.replication.state.sequence.Sequencer;
import io.millrace.replication.write.WriteRequest.Command;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Commands that wait for the next append to their partitions, to be applied after it in the same entry. Such a command is
 * never repeated, since a refused append may get other offsets. Thread safe.
 */
public final class AttachedCommands {
    private final Map<PartitionId, Attachment> waiting = new ConcurrentHashMap<>();

    /** One waiting command. */
    public final class Attachment {
        private final PartitionId partition;
        private final long term;
        private final long offset;
        private final LongFunction<ShardCommand<?>> command;
        private final CompletableFuture<CommandResult> result = new CompletableFuture<>();

        private Attachment(PartitionId partition, long term, long offset, LongFunction<ShardCommand<?>> command) {
            this.partition = partition;
            this.term = term;
            this.offset = offset;
            this.command = command;
        }

        /** Completes unless the command is withdrawn. Fails as not written if the append does not suit it. */
        public CompletableFuture<CommandResult> result() {
            return result;
        }

        /** Returns false if it is too late: the {@link #result} then follows. */
        public boolean withdraw() {
            return waiting.remove(partition, this);
        }
    }

    /**
     * Attaches a command to the next append, if that is small, readable at once, and begins at an offset in a term.
     *
     * @param command called on the writer's thread with the offset after the append; must not block
     * @return null: another command waits for the partition
     */
    public @Nullable Attachment attach(
            PartitionId partition, long term, long offset, LongFunction<ShardCommand<?>> command) {
        Attachment attachment = new Attachment(partition, term, offset, command);
        return waiting.putIfAbsent(partition, attachment) == null ? attachment : null;
    }

    /** Uses up the partition's attachment. Returns its command if that is to be written with the append. */
    @Nullable
    Command take(WriteRequest.Append append, Sequencer.Assigned assigned, long term) {
        AppendPart part = assigned.part();
        Attachment found =
                waiting.isEmpty() ? null : waiting.remove(append.batch().partition());
        if (found == null) {
            return null;
        }
        if (found.term != term
                || found.offset != part.baseOffset()
                || part.length() >= ProposalPace.BURST_BYTES
                || !assigned.isStable()) {
            found.result.completeExceptionally(
                    Fault.of(ErrorCode.CANCELLED, append.resource(), "the append does not suit the attached command")
                            .asException());
            return null;
        }
        ShardCommand<?> command = found.command.apply(part.baseOffset() + part.lastOffsetDelta() + 1);
        return new Command(
                command,
                ByteBuffer.allocate(0),
                append.resource(),
                append.deadlineNanos(),
                append.queuedNanos(),
                0,
                found.result);
    }
}
