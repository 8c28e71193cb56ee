package io.millrace.replication.state.transaction;

import io.millrace.replication.state.CommandResult;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.PositionMove;
import io.millrace.replication.state.ShardCommand;
import io.millrace.replication.state.TransactionTag;
import io.millrace.replication.state.queue.PendingAcks;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/**
 * The commands of transactions. Pending offsets, acks and {@link WriteMarkers} go to the shards of participants, the
 * others to the home shard of the transactional ID.
 *
 * <p>A {@code spareId} is an unused producer id, or {@link ProducerEpoch#NO_ID}. A command that needs one and has none
 * is refused with SESSION_EXPIRED.
 */
public sealed interface TransactionCommand<R extends CommandResult> extends ShardCommand.Transactional<R> {
    /** Maximum size of a transactional ID in UTF-8, without its namespace. */
    int MAX_ID_BYTES = 1_024;

    /** Maximum number of partitions in one command, so that it fits into the header of an entry. */
    int PARTITIONS_AT_ONCE = 500;

    /** A command about one transactional ID. */
    sealed interface OnId<R extends CommandResult> extends TransactionCommand<R> {
        String id();

        @Override
        default int extraHeaderBytes() {
            return id().length() * 3;
        }
    }

    /** The transactional ID after a command. */
    record TransactionChanged(Transaction transaction) implements CommandResult {}

    /**
     * Gives an id a new epoch, and aborts its open transaction.
     *
     * @param producer the caller's epoch; none: the caller is new, and fences all others
     */
    record InitTransactions(String id, ProducerEpoch producer, int timeoutMillis, long spareId)
            implements OnId<TransactionChanged> {}

    /** Makes partitions participants of the open transaction. */
    record AddParticipants(
            String id, ProducerEpoch producer, Mode mode, List<PartitionId> partitions, long metadataVersion)
            implements OnId<ParticipantsAdded> {
        /** The numbers are stored. */
        public enum Mode {
            /** Begins a transaction if none is open. */
            BEGIN(1),
            /** Requires an open transaction. */
            ADD(2),
            /** Requires that the partitions are participants already. */
            VERIFY(3);

            private final int number;

            Mode(int number) {
                this.number = number;
            }

            public int number() {
                return number;
            }
        }

        public AddParticipants {
            partitions = List.copyOf(partitions);
        }

        @Override
        public int extraHeaderBytes() {
            return OnId.super.extraHeaderBytes() + partitions.size() * 32;
        }
    }

    record ParticipantsAdded(long number) implements CommandResult {}

    /**
     * Decides the outcome of the open transaction. A repeated command succeeds once the transaction is complete.
     *
     * @param bumpsEpoch whether the producer takes a new epoch for each transaction
     * @param number if another transaction is open, the command is refused with OUT_OF_ORDER_SEQUENCE
     */
    record PrepareEnd(String id, ProducerEpoch producer, boolean commits, boolean bumpsEpoch, long number, long spareId)
            implements OnId<TransactionChanged> {
        public static final long ANY_NUMBER = 0;
    }

    /** Aborts a transaction if it is still open, and fences its producer. */
    record AbortTransaction(String id, long number, long spareId) implements OnId<TransactionChanged> {}

    /** Records that all participants have applied the outcome. */
    record CompleteTransaction(String id, long producerId, long number) implements OnId<TransactionChecked> {}

    /** Changes nothing. Unlike a read, it cannot be answered by a former leader. */
    record CheckTransaction(String id, long producerId, long number) implements OnId<TransactionChecked> {}

    /** @param wasActive whether the transaction was active before the command */
    record TransactionChecked(boolean wasActive) implements CommandResult {}

    /**
     * Stores offsets that take effect if their transaction commits. All are stored, or none. The versions are those of
     * the transaction's own pending offsets.
     */
    record PutPendingOffsets(TransactionTag transaction, ProducerEpoch producer, ShardCommand.StorePositions offsets)
            implements TransactionCommand<ShardCommand.PositionsStored>, ShardCommand.ChangesGroupPositions {
        @Override
        public UUID group() {
            return offsets.group();
        }

        @Override
        public int extraHeaderBytes() {
            return transaction.headerBytes() + offsets.extraHeaderBytes();
        }
    }

    /** As {@link PutPendingOffsets}, for the owner of a position, with the checks of its plain commit. */
    record PutPendingCommit(TransactionTag transaction, ProducerEpoch producer, PositionMove move)
            implements TransactionCommand<ShardCommand.PositionsStored>, ShardCommand.ChangesGroupPositions {
        @Override
        public UUID group() {
            return move.group();
        }

        @Override
        public int extraHeaderBytes() {
            return transaction.headerBytes() + 100 + move.metadata().length() * 3;
        }
    }

    /** Stores acks of leased records that take effect if their transaction commits. All are stored, or none. */
    record PutPendingAcks(
            TransactionTag transaction,
            ProducerEpoch producer,
            PartitionId partition,
            UUID queue,
            List<PendingAcks.Ack> acks)
            implements TransactionCommand<ShardCommand.PositionsStored> {
        /** Maximum number of acks in one command, so that it fits into the header of an entry. */
        public static final int ACKS_AT_ONCE = 2_500;

        public PutPendingAcks {
            acks = List.copyOf(acks);
        }

        @Override
        public int extraHeaderBytes() {
            return transaction.headerBytes() + 60 + acks.size() * 20;
        }
    }

    /** Applies an outcome to partitions. The shard's writer adds a marker to the entry for each one with open records. */
    record WriteMarkers(long producerId, long number, boolean commits, List<PartitionId> partitions)
            implements TransactionCommand<MarkersWritten> {
        /** Estimated size of a partition and the part of its marker. */
        private static final int PARTITION_BYTES = 144;

        public WriteMarkers {
            partitions = List.copyOf(partitions);
        }

        /** Returns as many commands as the partitions need. */
        public static List<WriteMarkers> split(long producerId, long number, boolean commits, List<PartitionId> all) {
            List<WriteMarkers> commands = new ArrayList<>();
            for (int from = 0; from < all.size(); from += PARTITIONS_AT_ONCE) {
                commands.add(new WriteMarkers(
                        producerId,
                        number,
                        commits,
                        all.subList(from, Math.min(all.size(), from + PARTITIONS_AT_ONCE))));
            }
            return commands;
        }

        @Override
        public int extraHeaderBytes() {
            return partitions.size() * PARTITION_BYTES;
        }
    }

    /** @param isComplete false: some partitions are being created or deleted; the others have applied the outcome */
    record MarkersWritten(boolean isComplete) implements CommandResult {}

    /** Deletes those of the named ids and fences that have been inactive since a shard time. */
    record ExpireTransactions(long beforeMicros, List<String> ids, List<ShardCommand.ProducerKey> fences)
            implements TransactionCommand<TransactionsExpired> {
        public ExpireTransactions {
            ids = List.copyOf(ids);
            fences = List.copyOf(fences);
        }

        @Override
        public int extraHeaderBytes() {
            return fences.size() * 20
                    + ids.stream()
                            .mapToInt(id -> 4 + id.getBytes(StandardCharsets.UTF_8).length)
                            .sum();
        }
    }

    record TransactionsExpired() implements CommandResult {}
}
