package io.millrace.broker.transaction;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.millrace.broker.leader.CallScope;
import io.millrace.broker.metadata.replica.ProducerIds;
import io.millrace.broker.metadata.routing.CallPolicy;
import io.millrace.broker.metadata.routing.CallTarget;
import io.millrace.broker.metadata.routing.Router;
import io.millrace.broker.metadata.routing.ShardCommands;
import io.millrace.broker.metadata.routing.Waiting;
import io.millrace.error.Effect;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.replication.shard.Shard;
import io.millrace.replication.state.CommandResult;
import io.millrace.replication.state.ShardCommand;
import io.millrace.replication.state.transaction.ProducerEpoch;
import io.millrace.replication.state.transaction.Transaction;
import io.millrace.replication.state.transaction.TransactionCommand.TransactionChanged;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.LongFunction;

/**
 * Executes the commands of transactions without blocking. A command for a shard that this broker leads is in that
 * shard's queue when the call returns. Thread safe.
 *
 * @param executor continues the operations, and reads the disk for them
 */
public record ShardCalls(ShardCommands commands, ProducerIds producerIds, Executor executor) {
    static final Duration TIMEOUT = Duration.ofSeconds(5);

    /** Whether a step had no effect, and may succeed later. */
    static boolean isRefusedForNow(Fault fault) {
        return fault.code().isRetryable() && fault.effect() == Effect.NOT_WRITTEN;
    }

    Router router() {
        return commands.router();
    }

    /** Returns the scope of a command that starts now. */
    CallScope scope() {
        return router().scope(executor, TIMEOUT);
    }

    /** Executes a command at a leader. The future also fails with a refusal. */
    <R extends CommandResult> CompletableFuture<R> execute(CallTarget target, ShardCommand<R> command) {
        return execute(scope(), target, CallPolicy.FAILOVER, command);
    }

    <R extends CommandResult> CompletableFuture<R> execute(
            CallScope scope, CallTarget target, CallPolicy policy, ShardCommand<R> command) {
        return router().atLeader(
                        scope, target, policy, leader -> commands.submitAt(leader, command, "shard/" + leader.shard()));
    }

    /** Executes a command in a replica of this broker, which fails unless it leads. */
    <R extends CommandResult> CompletableFuture<R> here(Shard shard, ShardCommand<R> command) {
        return shard.execute(command, router().deadline(TIMEOUT))
                .thenApply(outcome -> outcome.orThrow("shard/" + shard.id()));
    }

    /** Executes a command that may bump an epoch. Takes a new producer id only if the shard requires one. */
    CompletableFuture<Transaction> bumping(Shard home, LongFunction<ShardCommand<TransactionChanged>> withSpareId) {
        return here(home, withSpareId.apply(ProducerEpoch.NO_ID))
                .exceptionallyCompose(failure -> Waiting.faultOf(failure, "").code() == ErrorCode.SESSION_EXPIRED
                        ? producerIds.nextAsync(executor).thenCompose(id -> here(home, withSpareId.apply(id)))
                        : CompletableFuture.failedFuture(failure))
                .thenApply(TransactionChanged::transaction);
    }

    /** Blocks until a command has ended, for up to its timeout. */
    @CanIgnoreReturnValue
    <T> T await(CompletableFuture<T> command) {
        return router().awaitLocal(command, "", router().deadline(TIMEOUT));
    }
}
