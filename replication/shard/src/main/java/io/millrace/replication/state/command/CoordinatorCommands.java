package io.millrace.replication.state.command;

import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.replication.state.CommandResult;
import io.millrace.replication.state.CommandResult.Refused;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.row.TransactionRows;
import io.millrace.replication.state.transaction.Participant;
import io.millrace.replication.state.transaction.ProducerEpoch;
import io.millrace.replication.state.transaction.Transaction;
import io.millrace.replication.state.transaction.Transaction.State;
import io.millrace.replication.state.transaction.TransactionCommand.AbortTransaction;
import io.millrace.replication.state.transaction.TransactionCommand.AddParticipants;
import io.millrace.replication.state.transaction.TransactionCommand.CheckTransaction;
import io.millrace.replication.state.transaction.TransactionCommand.CompleteTransaction;
import io.millrace.replication.state.transaction.TransactionCommand.ExpireTransactions;
import io.millrace.replication.state.transaction.TransactionCommand.InitTransactions;
import io.millrace.replication.state.transaction.TransactionCommand.ParticipantsAdded;
import io.millrace.replication.state.transaction.TransactionCommand.PrepareEnd;
import io.millrace.replication.state.transaction.TransactionCommand.TransactionChanged;
import io.millrace.replication.state.transaction.TransactionCommand.TransactionChecked;
import io.millrace.storage.Rows;
import java.util.List;

/**
 * The decisions of the transaction coordinator. They are made at apply in the home shard of a transactional ID, so a
 * former leader can neither decide an outcome nor fence a producer.
 */
final class CoordinatorCommands {
    private static final int MAX_IDS = 5_000_000;
    private static final int MAX_ACTIVE = 10_000;
    private static final int MAX_PARTICIPANTS = 10_000;

    private static final Refused UNKNOWN = new Refused(
            ErrorCode.UNKNOWN_TRANSACTION,
            "the transactional ID is unknown or has expired; start a new producer",
            null);
    private static final Refused FENCED = new Refused(
            ErrorCode.PRODUCER_FENCED,
            "the producer is fenced: its transaction has timed out, or a newer producer uses its transactional ID",
            null);
    private static final Refused ENDING = new Refused(
            ErrorCode.TRANSACTION_NOT_READY, "the previous transaction is still being completed; retry", null);
    private static final Refused NOT_OPEN =
            new Refused(ErrorCode.INVALID_TRANSACTION_STATE, "the producer has no open transaction", null);

    private CoordinatorCommands() {}

    static CommandResult init(InitTransactions command, ApplyContext context) {
        Transaction known = TransactionRows.get(context.rows(), command.id());
        if (known == null) {
            if (TransactionRows.counts(context.rows()).ids() >= MAX_IDS) {
                return new Refused(
                        ErrorCode.TRANSACTION_LIMIT_EXCEEDED,
                        "the shard has " + MAX_IDS + " transactional IDs; reuse IDs, or lower limits.producer-expiry",
                        null);
            }
            known = Transaction.unused(command.id());
        } else if (known.state().isPrepared()) {
            return ENDING;
        } else if (!command.producer().isNone() && !command.producer().equals(known.current())) {
            return isPrevious(known, command.producer()) ? new TransactionChanged(known) : FENCED;
        }
        Transaction next = known.withProducer(
                known.current().next(command.spareId()), command.producer(), command.timeoutMillis());
        return change(next, known.state() == State.ONGOING ? State.PREPARE_ABORT : State.EMPTY, context);
    }

    static CommandResult add(AddParticipants command, ApplyContext context) {
        Rows rows = context.rows();
        Transaction known = TransactionRows.get(rows, command.id());
        if (known == null) {
            return UNKNOWN;
        }
        if (!command.producer().equals(known.current())) {
            return fenced(known, command.producer());
        }
        if (known.state() == State.ONGOING) {
            return addTo(known, command, rows);
        }
        if (command.mode() != AddParticipants.Mode.BEGIN) {
            return NOT_OPEN;
        }
        if (known.state().isPrepared()) {
            return ENDING;
        }
        if (TransactionRows.counts(rows).active() >= MAX_ACTIVE) {
            return new Refused(
                    ErrorCode.TRANSACTION_NOT_READY, "the shard has " + MAX_ACTIVE + " open transactions; retry", null);
        }
        return addTo(known.begun(context.timeMicros()), command, rows);
    }

    private static CommandResult addTo(Transaction open, AddParticipants command, Rows rows) {
        List<PartitionId> added = command.partitions().stream()
                .distinct()
                .filter(partition -> !TransactionRows.hasParticipant(rows, open, partition))
                .toList();
        if (command.mode() == AddParticipants.Mode.VERIFY && !added.isEmpty()) {
            return new Refused(
                    ErrorCode.INVALID_TRANSACTION_STATE, "a partition was not added to the transaction", null);
        }
        int count = open.last().participants() + added.size();
        if (count > MAX_PARTICIPANTS) {
            return new Refused(
                    ErrorCode.TRANSACTION_LIMIT_EXCEEDED,
                    "a transaction can have at most " + MAX_PARTICIPANTS
                            + " partitions; nothing is committed, so abort it",
                    null);
        }
        added.forEach(partition ->
                TransactionRows.addParticipant(rows, open, new Participant(partition, command.metadataVersion())));
        TransactionRows.put(rows, open.withParticipants(count));
        return new ParticipantsAdded(open.last().number());
    }

    static CommandResult prepare(PrepareEnd command, ApplyContext context) {
        Transaction known = TransactionRows.get(context.rows(), command.id());
        if (known == null) {
            return UNKNOWN;
        }
        boolean isCurrent = command.producer().equals(known.current());
        if (!isCurrent && !isPrevious(known, command.producer())) {
            return fenced(known, command.producer());
        }
        if (known.state().isPrepared()) {
            return ENDING;
        }
        if (isCurrent && known.state() == State.ONGOING) {
            return decide(known, command, context);
        }
        if (isCurrent && command.bumpsEpoch()) {
            // The new epoch fences a first write that is still on its way.
            return command.commits()
                    ? NOT_OPEN
                    : change(bumped(known, command.spareId()), State.COMPLETE_ABORT, context);
        }
        if (known.state() == (command.commits() ? State.COMPLETE_COMMIT : State.COMPLETE_ABORT)) {
            return new TransactionChanged(known);
        }
        return isCurrent || known.state() == State.COMPLETE_COMMIT ? NOT_OPEN : FENCED;
    }

    private static CommandResult decide(Transaction open, PrepareEnd command, ApplyContext context) {
        if (command.number() != PrepareEnd.ANY_NUMBER
                && command.number() != open.last().number()) {
            return new Refused(ErrorCode.OUT_OF_ORDER_SEQUENCE, "the request belongs to an earlier transaction", null);
        }
        return change(
                command.bumpsEpoch() ? bumped(open, command.spareId()) : open,
                command.commits() ? State.PREPARE_COMMIT : State.PREPARE_ABORT,
                context);
    }

    static CommandResult abort(AbortTransaction command, ApplyContext context) {
        Transaction known = TransactionRows.get(context.rows(), command.id());
        return known != null && known.state() == State.ONGOING && known.last().number() == command.number()
                ? change(bumped(known, command.spareId()), State.PREPARE_ABORT, context)
                : NOT_OPEN;
    }

    static CommandResult complete(CompleteTransaction command, ApplyContext context) {
        Transaction known = TransactionRows.get(context.rows(), command.id());
        if (known == null || !known.isActive(command.producerId(), command.number())) {
            return new TransactionChecked(false);
        }
        if (!known.state().isPrepared()) {
            return new Refused(ErrorCode.INVALID_TRANSACTION_STATE, "the transaction has no outcome yet", null);
        }
        State next = known.state() == State.PREPARE_COMMIT ? State.COMPLETE_COMMIT : State.COMPLETE_ABORT;
        TransactionRows.deleteParticipants(context.rows(), known);
        TransactionRows.put(context.rows(), known.withParticipants(0).in(next, context.timeMicros()));
        return new TransactionChecked(true);
    }

    static CommandResult check(CheckTransaction command, ApplyContext context) {
        Transaction known = TransactionRows.get(context.rows(), command.id());
        return new TransactionChecked(known != null && known.isActive(command.producerId(), command.number()));
    }

    static void expire(ExpireTransactions command, Rows rows) {
        for (String id : command.ids()) {
            Transaction known = TransactionRows.get(rows, id);
            if (known != null && known.isIdleSince(command.beforeMicros())) {
                TransactionRows.delete(rows, id);
            }
        }
    }

    /** Names the owner if the producer ID itself is wrong, for which Kafka's protocol has another error. */
    private static Refused fenced(Transaction known, ProducerEpoch producer) {
        ProducerEpoch owner = known.current();
        return producer.producerId() == owner.producerId()
                ? FENCED
                : new Refused(
                        ErrorCode.PRODUCER_FENCED,
                        "the producer is fenced: its transactional ID belongs to another producer ID",
                        new Fault.Owner(owner.epoch(), Long.toString(owner.producerId())));
    }

    private static boolean isPrevious(Transaction known, ProducerEpoch producer) {
        return !producer.isNone() && producer.equals(known.previous());
    }

    private static Transaction bumped(Transaction known, long spareId) {
        return known.withProducer(known.current().next(spareId), known.current(), known.timeoutMillis());
    }

    private static CommandResult change(Transaction transaction, State state, ApplyContext context) {
        if (transaction.current().isNone()) {
            return new Refused(ErrorCode.SESSION_EXPIRED, "the transactional ID needs a new producer ID", null);
        }
        Transaction next = transaction.in(state, context.timeMicros());
        TransactionRows.put(context.rows(), next);
        return new TransactionChanged(next);
    }
}
