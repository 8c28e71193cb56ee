package io.millrace.broker.transaction;

import io.millrace.broker.coordinator.Coordinator;
import io.millrace.broker.coordinator.CoordinatorThread;
import io.millrace.broker.coordinator.LeaderTerm;
import io.millrace.broker.name.QualifiedName;
import io.millrace.error.FaultException;
import io.millrace.replication.shard.Shard;
import io.millrace.replication.state.transaction.Transaction;
import io.millrace.replication.state.transaction.TransactionCommand.AbortTransaction;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ends the transactions that no request ends, in the shards that this broker leads. Once a second and after an election
 * it completes the prepared ones, and aborts those past their timeout. Runs on the coordinator's thread.
 */
final class TransactionRecovery implements Coordinator {
    private static final Logger LOG = LoggerFactory.getLogger(TransactionRecovery.class);
    private static final long CHECK_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long SWEEP_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final CoordinatorThread thread;
    private final ShardCalls calls;
    private final TransactionCompletion completion;
    private final TransactionStats stats;
    private final Function<Shard, TransactionSweep> sweeps;
    private final Executor sweeper;
    private final CoordinatorThread.Timer nextCheck;
    private final Set<LeaderTerm> terms = new LinkedHashSet<>();
    private final Set<String> aborting = new HashSet<>();

    TransactionRecovery(
            CoordinatorThread thread,
            ShardCalls calls,
            TransactionCompletion completion,
            TransactionStats stats,
            Function<Shard, TransactionSweep> sweeps,
            Executor sweeper) {
        this.thread = thread;
        this.calls = calls;
        this.completion = completion;
        this.stats = stats;
        this.sweeps = sweeps;
        this.sweeper = sweeper;
        this.nextCheck = thread.timer(this::check);
    }

    @Override
    public CompletableFuture<?> load(LeaderTerm term) {
        terms.add(term);
        nextCheck.reschedule(0);
        scheduleSweep(term, sweeps.apply(term.shard()));
        return CompletableFuture.completedFuture(null);
    }

    @Override
    public void unload(LeaderTerm term) {
        terms.remove(term);
    }

    private void check() {
        nextCheck.schedule(CHECK_NANOS);
        int count = 0;
        long oldest = 0;
        long prepared = 0;
        for (LeaderTerm term : terms) {
            Shard home = term.shard();
            long now = TimeUnit.MILLISECONDS.toMicros(home.time().nowMillis());
            for (Transaction one : active(home)) {
                count++;
                oldest = Math.max(oldest, now - one.last().startMicros());
                if (one.state().isPrepared()) {
                    prepared = Math.max(prepared, now - one.changedMicros());
                    var _ = completion.complete(home, one);
                } else if (one.isTimedOut(now) && aborting.add(one.id())) {
                    abort(home, one);
                }
            }
        }
        stats.active = new TransactionStats.Active(count, oldest, prepared);
    }

    private static List<Transaction> active(Shard home) {
        try {
            return home.transactions().active();
        } catch (FaultException e) {
            return List.of(); // the shard was closed, and is unloaded next
        }
    }

    private void abort(Shard home, Transaction open) {
        thread.whenComplete(
                calls.bumping(
                        home,
                        spare -> new AbortTransaction(open.id(), open.last().number(), spare)),
                (aborted, failure) -> {
                    aborting.remove(open.id());
                    if (failure == null) {
                        LOG.info(
                                "Aborted transaction {}: it exceeded its timeout of {} ms",
                                QualifiedName.ofKey(open.id()),
                                open.timeoutMillis());
                        var _ = completion.complete(home, aborted);
                    }
                });
    }

    private void scheduleSweep(LeaderTerm term, TransactionSweep sweep) {
        thread.after(SWEEP_NANOS, () -> {
            if (terms.contains(term)) {
                thread.whenComplete(CompletableFuture.runAsync(sweep::run, sweeper), (done, failure) -> {
                    if (failure != null) {
                        LOG.debug(
                                "Failed to expire transactions in shard {}; will retry",
                                term.shard().id(),
                                failure);
                    }
                    scheduleSweep(term, sweep);
                });
            }
        });
    }
}
