package io.millrace.broker.transaction;

import io.millrace.broker.access.Caller;
import io.millrace.broker.access.Resource;
import io.millrace.broker.leader.CallScope;
import io.millrace.broker.metadata.routing.CallPolicy;
import io.millrace.broker.metadata.routing.CallTarget;
import io.millrace.broker.metadata.routing.Waiting;
import io.millrace.broker.name.QualifiedName;
import io.millrace.broker.transaction.WriteResolver.Resolved;
import io.millrace.error.Effect;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.replication.state.transaction.ProducerEpoch;
import io.millrace.replication.state.transaction.TransactionCommand.AddParticipants.Mode;
import io.millrace.replication.state.transaction.TransactionCommand.PrepareEnd;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;

/**
 * Writes and ends the transactions of Millrace's own protocol, at the leader of their home shard. Producers take a new
 * epoch for each transaction. Thread safe.
 */
public record NativeTransactions(
        TransactionCoordinator coordinator,
        WriteResolver resolver,
        ParticipantWrites participants,
        NativeCommits committer,
        ShardCalls calls) {
    /** Long enough for an election. */
    private static final long MAX_RETRY_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** @param next the producer's epoch for its next transaction */
    public record Ended(boolean isCommitted, ProducerEpoch next) {}

    /**
     * Adds to a transaction, and aborts it if any part fails. A fault is both retryable and NOT_WRITTEN only if no part
     * was sent; the transaction then continues, and the client repeats the write.
     *
     * @param write may throw the fault of a malformed request
     * @return the producer's epoch for its next request
     */
    public CompletableFuture<ProducerEpoch> write(
            Caller caller,
            String id,
            ProducerEpoch producer,
            Supplier<TransactionWrite> write,
            boolean commits,
            long deadlineNanos) {
        coordinator.checkCoordinates(caller, id);
        CallScope scope = scope(deadlineNanos);
        AtomicBoolean isSent = new AtomicBoolean();
        return CompletableFuture.completedFuture(write)
                .thenCompose(content -> store(caller, id, producer, content.get(), scope, isSent))
                .thenCompose(stored -> commits
                        ? committer.commit(scope, caller.qualify(id), producer)
                        : CompletableFuture.completedFuture(producer))
                .exceptionallyCompose(failure -> {
                    Fault cause = Waiting.faultOf(failure, "");
                    return !isSent.get() && ShardCalls.isRefusedForNow(cause)
                            ? CompletableFuture.failedFuture(failure)
                            : abort(caller, id, producer, cause, deadlineNanos);
                });
    }

    private CompletableFuture<Void> store(
            Caller caller,
            String id,
            ProducerEpoch producer,
            TransactionWrite write,
            CallScope scope,
            AtomicBoolean isSent) {
        Resolved resolved = resolver.resolve(caller, write, scope.deadlineNanos());
        return afterPrevious(
                        scope,
                        caller.qualify(id),
                        () -> coordinator.add(caller, id, producer, Mode.BEGIN, resolved.participants()))
                .thenCompose(tag -> {
                    isSent.set(true);
                    return participants.write(scope, resolved, tag, producer);
                })
                .whenComplete((stored, failure) -> {
                    if (failure != null) {
                        resolver.groups().forget(caller.qualify(write.group())); // it may have been recreated
                    }
                });
    }

    private CompletableFuture<ProducerEpoch> abort(
            Caller caller, String id, ProducerEpoch producer, Fault cause, long deadlineNanos) {
        String resource = Resource.transaction(id).path();
        return end(caller, id, producer, false, deadlineNanos).handle((ended, failure) -> {
            if (failure == null && ended.isCommitted()) {
                throw new Fault(
                                ErrorCode.INVALID_TRANSACTION_STATE,
                                "The transaction is already committed.",
                                resource,
                                Effect.WRITTEN,
                                null)
                        .asException();
            }
            throw explained(cause, failure == null, resource).asException();
        });
    }

    private static Fault explained(Fault cause, boolean isAborted, String resource) {
        if (isAborted && cause.code() == ErrorCode.PRODUCER_FENCED) {
            return Fault.of(
                    ErrorCode.TRANSACTION_ABORTED,
                    resource,
                    "Nothing was committed: the transaction was aborted by its timeout, an operator or a failed write.");
        }
        String message = "Nothing was committed: "
                + (cause.effect() == Effect.UNKNOWN && cause.code() != ErrorCode.INTERNAL
                        ? "a write did not complete (" + cause.code() + "). Run the transaction again."
                        : cause.code() == ErrorCode.PARTITION_SPLIT
                                ? "partitions were added to a topic meanwhile. Run the transaction again."
                                : cause.message());
        if (cause.effect() == Effect.NOT_WRITTEN
                && !cause.code().isRetryable()
                && cause.code() != ErrorCode.PARTITION_SPLIT) {
            return new Fault(cause.code(), message, cause.resource(), Effect.NOT_WRITTEN, cause.detail());
        }
        return isAborted
                ? Fault.of(ErrorCode.TRANSACTION_ABORTED, resource, message)
                : Fault.unknown(
                        ErrorCode.UNKNOWN_OUTCOME,
                        resource,
                        "Abort the transaction to learn its outcome. The write failed: " + cause.message());
    }

    /** Commits or aborts a transaction, unless it already has the other outcome. */
    public CompletableFuture<Ended> end(
            Caller caller, String id, ProducerEpoch producer, boolean commits, long deadlineNanos) {
        CallScope scope = scope(deadlineNanos);
        return decide(caller, id, producer, commits, scope).exceptionallyCompose(failure -> {
            ErrorCode code = Waiting.faultOf(failure, "").code();
            boolean mayHaveOtherOutcome =
                    code == ErrorCode.INVALID_TRANSACTION_STATE || (commits && code == ErrorCode.PRODUCER_FENCED);
            return mayHaveOtherOutcome
                    ? decide(caller, id, producer, !commits, scope)
                    : CompletableFuture.failedFuture(failure);
        });
    }

    private CompletableFuture<Ended> decide(
            Caller caller, String id, ProducerEpoch producer, boolean commits, CallScope scope) {
        return afterPrevious(
                        scope,
                        caller.qualify(id),
                        () -> coordinator.end(caller, id, producer, commits, true, PrepareEnd.ANY_NUMBER))
                .thenApply(next -> new Ended(commits, next));
    }

    /** Repeats a request to the coordinator while the previous transaction of its ID is still ending. */
    private <T> CompletableFuture<T> afterPrevious(
            CallScope scope, QualifiedName id, Supplier<CompletableFuture<T>> request) {
        CallPolicy policy = CallPolicy.retrying(fault -> fault.code() == ErrorCode.TRANSACTION_NOT_READY);
        return calls.router().atLeader(scope, CallTarget.home(id), policy, home -> request.get());
    }

    /** Leaves half of the remaining time for the abort and the response. */
    private CallScope scope(long deadlineNanos) {
        long remainingNanos = deadlineNanos - calls.router().clock().getAsLong();
        return calls.scope().withTimeout(Duration.ofNanos(Math.min(MAX_RETRY_NANOS, remainingNanos / 2)));
    }
}
