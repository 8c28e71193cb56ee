package io.millrace.broker.transaction;

import com.google.common.util.concurrent.MoreExecutors;
import io.millrace.broker.access.Caller;
import io.millrace.broker.metadata.image.ShardEntry;
import io.millrace.broker.metadata.replica.ProducerIds;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.metadata.routing.Router;
import io.millrace.broker.metadata.routing.ShardCommands;
import io.millrace.broker.metadata.routing.Waiting;
import io.millrace.common.Faults;
import io.millrace.error.ErrorCode;
import io.millrace.replication.shard.Shard;
import io.millrace.replication.state.CommandResult;
import io.millrace.replication.state.ShardCommand;
import io.millrace.replication.state.transaction.ProducerEpoch;
import io.millrace.replication.state.transaction.Transaction;
import io.millrace.replication.state.transaction.TransactionCommand.TransactionChanged;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntSupplier;
import java.util.function.LongFunction;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Executes the commands of transactions without blocking the caller. A command for a shard that this broker leads is in
 * that shard's queue when the call returns. Any other shard occupies a few threads at most, so one without a leader
 * delays only its own transactions. Thread safe.
 */
public final class ShardCalls {
    private static final int THREADS_PER_SHARD = 4;
    private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final Partitions partitions;
    private final ShardCommands commands;
    private final ProducerIds producerIds;
    private final Executor pool;
    private final LongSupplier nanos;
    private final AtomicInteger turn = new AtomicInteger();

    /** The numbers of connections and of active transactions bound their queues. */
    private final Map<Integer, Executor> lanes = new ConcurrentHashMap<>();

    public ShardCalls(
            Partitions partitions, ShardCommands commands, ProducerIds producerIds, Executor pool, LongSupplier nanos) {
        this.partitions = partitions;
        this.commands = commands;
        this.producerIds = producerIds;
        this.pool = pool;
        this.nanos = nanos;
    }

    Router router() {
        return commands.router();
    }

    /** Executes a command in a shard, which is looked up again after a move. The future also fails with a refusal. */
    <R extends CommandResult> CompletableFuture<R> execute(IntSupplier route, ShardCommand<R> command) {
        int shard = route.getAsInt();
        Shard local = partitions.replica(shard);
        if (local != null && local.leadership().leading()) {
            return here(local, command);
        }
        long deadline = nanos.getAsLong() + TIMEOUT_NANOS;
        return blocking(shard, () -> commands.execute(image -> route.getAsInt(), command, "shard/" + shard, deadline));
    }

    /** Executes a command in a replica of this broker, which fails unless it leads. */
    <R extends CommandResult> CompletableFuture<R> here(Shard shard, ShardCommand<R> command) {
        return shard.execute(command, nanos.getAsLong() + TIMEOUT_NANOS)
                .thenApply(outcome -> outcome.orThrow("shard/" + shard.id()));
    }

    /** Executes a command that may bump an epoch. Takes a new producer id only if the shard requires one. */
    CompletableFuture<Transaction> bumping(Shard home, LongFunction<ShardCommand<TransactionChanged>> withSpareId) {
        return here(home, withSpareId.apply(ProducerEpoch.NO_ID))
                .exceptionallyCompose(failure -> Waiting.faultOf(failure, "").code() == ErrorCode.SESSION_EXPIRED
                        ? blocking(ShardEntry.METADATA_SHARD, () -> producerIds.next(Caller.BROKER))
                                .thenCompose(id -> here(home, withSpareId.apply(id)))
                        : CompletableFuture.failedFuture(failure))
                .thenApply(TransactionChanged::transaction);
    }

    /** Runs a task that may wait for a shard, unless its turn comes too late. */
    <T> CompletableFuture<T> blocking(int shard, Supplier<T> task) {
        long deadline = nanos.getAsLong() + TIMEOUT_NANOS;
        Executor lane = lanes.computeIfAbsent(
                shard * THREADS_PER_SHARD + Math.floorMod(turn.getAndIncrement(), THREADS_PER_SHARD),
                key -> MoreExecutors.newSequentialExecutor(pool));
        try {
            return CompletableFuture.supplyAsync(
                    () -> {
                        if (nanos.getAsLong() - deadline > 0) {
                            throw Faults.unavailable("shard/" + shard, "The shard does not respond. Try again.");
                        }
                        return task.get();
                    },
                    lane);
        } catch (RejectedExecutionException e) {
            return CompletableFuture.failedFuture(Faults.failed(ErrorCode.STOPPING, "", "The broker is stopping.", e));
        }
    }
}
