package io.millrace.broker.queue;

import io.millrace.broker.queue.source.FeedLog;
import io.millrace.broker.queue.source.RowCounts;
import io.millrace.broker.queue.source.RowWatch;
import io.millrace.broker.queue.worker.PullTurns;
import io.millrace.broker.queue.worker.QueueStats;
import io.millrace.broker.queue.worker.UnackedMessage;
import io.millrace.broker.queue.worker.Worker;
import io.millrace.replication.state.queue.QueueChange;
import io.millrace.replication.state.queue.QueueChange.Range;
import io.millrace.replication.state.queue.QueueResult;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.IntConsumer;
import java.util.function.LongSupplier;

/**
 * The pulls, counts and purges of a feed. Each of them sees the effects of all that preceded it: publishes, returns,
 * purges, and the queue's limits. Used on the queues' thread.
 */
final class FeedRequests {
    /** How long a count waits for a long queue to be indexed. Afterwards it takes all unread records for ready. */
    private static final long COUNT_PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final LiveQueue queue;
    private final PartitionFeed feed;
    private final FeedLog log;
    private final RowCounts counts;
    private final RowWatch rows;
    private final KnownRecords known;
    private final LogScan scan;
    private final QueueWriter writer;
    private final PullTurns turns;
    private final Map<Worker, Waiter> pulls = new LinkedHashMap<>();
    private final List<Waiter> countsDue = new ArrayList<>();
    private final Deque<CompletableFuture<Long>> purges = new ArrayDeque<>();
    private final Set<Runnable> unanswered = new LinkedHashSet<>();
    private boolean isPurgeStarted;

    /** The log end at the last request for a purge. */
    private long purgeEnd;

    /** A task that waits until enough records are read. */
    private record Waiter(BooleanSupplier isDue, Runnable task) {}

    FeedRequests(
            LiveQueue queue,
            PartitionFeed feed,
            FeedLog log,
            RowCounts counts,
            RowWatch rows,
            KnownRecords known,
            LogScan scan,
            QueueWriter writer) {
        this.queue = queue;
        this.feed = feed;
        this.log = log;
        this.counts = counts;
        this.rows = rows;
        this.known = known;
        this.scan = scan;
        this.writer = writer;
        this.turns = new PullTurns(queue.workers());
    }

    private <T> CompletableFuture<T> newAnswer() {
        CompletableFuture<T> answer = new CompletableFuture<>();
        Runnable fail = () -> answer.completeExceptionally(log.notReady().asException());
        unanswered.add(fail);
        var _ = answer.whenComplete((result, failure) -> unanswered.remove(fail));
        return answer;
    }

    private void runDue(Collection<Waiter> waiters) {
        for (Iterator<Waiter> each = waiters.iterator(); each.hasNext(); ) {
            Waiter waiter = each.next();
            if (!feed.state().changesHead() && waiter.isDue().getAsBoolean()) {
                each.remove();
                waiter.task().run();
            }
        }
    }

    // ---- pulls

    void pull(Worker worker, int messages, long bytes) {
        long end = counts.logEnd();
        IntConsumer start = worker.pull(messages, bytes, end);
        pulls.put(worker, new Waiter(() -> feed.hasRead(end), () -> start.accept(turns.share(worker, feed.waiting()))));
        feed.turn();
    }

    /** Grants the credit of the pulls that need not wait any more. */
    void startPulls() {
        runDue(pulls.values());
    }

    /** Answers the pulls that can get nothing more, and announces ready messages to those that were answered. */
    void endPulls(List<Worker> workers, FeedState state, long now) {
        boolean isPaused = queue.settings().paused() || state == FeedState.LEASE_LIMIT;
        boolean hasReady = !isPaused && known.backlog().ready(now) > 0;
        for (Worker worker : workers) {
            if (worker.isPulling() && !worker.awaitsMessages()) {
                boolean isEmpty =
                        !hasReady && !state.changesHead() && feed.hasRead(worker.pullEnd()) && !feed.awaitsRewind(now);
                if (worker.wanted() == 0 || isPaused || isEmpty) {
                    long unread = counts.logEnd()
                            - Math.max(scan.cursor(), rows.orders().purgedTo());
                    worker.endPull(feed.waiting() + Math.max(0, unread));
                }
            }
        }
        if (turns.invite(hasReady ? feed.waiting() : 0, now)) {
            feed.turnAt(now + PullTurns.PATIENCE_NANOS);
        }
    }

    // ---- counts

    CompletableFuture<QueueStats> count() {
        CompletableFuture<QueueStats> answer = newAnswer();
        long end = counts.logEnd();
        writer.afterWrites(() -> {
            long since = queue.nanos();
            BooleanSupplier isDue =
                    () -> feed.hasRead(end) || (feed.isLoaded() && queue.nanos() - since > COUNT_PATIENCE_NANOS);
            countsDue.add(new Waiter(isDue, () -> count(end, answer)));
            feed.turn();
        });
        return answer;
    }

    private void count(long end, CompletableFuture<QueueStats> answer) {
        QueueStats read = new QueueStats(
                feed.waiting(),
                known.backlog().out(),
                0,
                0,
                0,
                0,
                known.backlog().readyBytes());
        long cursor = scan.cursor();
        LongSupplier due = feed.dueCount();
        log.read(
                () -> counts.unread(cursor, end).plus(new QueueStats(due.getAsLong(), 0, 0, 0, 0, 0)),
                unread -> answer.complete(read.plus(unread)));
    }

    CompletableFuture<List<UnackedMessage>> unacked() {
        CompletableFuture<List<UnackedMessage>> answer = newAnswer();
        writer.afterWrites(() -> {
            countsDue.add(new Waiter(feed::isLoaded, () -> answer.complete(known.unacked())));
            feed.turn();
        });
        return answer;
    }

    void answerCounts() {
        runDue(countsDue);
    }

    // ---- purges

    /** Discards the messages that wait. The result is their number. */
    CompletableFuture<Long> purge() {
        CompletableFuture<Long> answer = newAnswer();
        purges.add(answer);
        purgeEnd = counts.logEnd();
        feed.turn();
        return answer;
    }

    boolean isPurging() {
        return !purges.isEmpty();
    }

    /** Starts the next purge. All assigned records must have been passed to the writer. */
    void startPurge() {
        if (isPurging() && !isPurgeStarted && (!keepsDelayed() || scan.cursor() >= purgeEnd)) {
            isPurgeStarted = true;
            long to = purgeEnd;
            // The command cancels a rewind, but does not count its messages.
            log.read(counts::rewound, rewound -> writePurge(to, rewound));
        }
    }

    /** Whether a purge leaves the messages that are not due. The scan has to find them first. */
    private boolean keepsDelayed() {
        return queue.isIndexed();
    }

    private void writePurge(long to, long before) {
        writer.writeAlone(new QueueChange.Purge(to, keepsDelayed(), true), result -> {
            QueueResult.Purged purged = (QueueResult.Purged) result;
            if (purged.more()) {
                writePurge(to, before + purged.records());
                return;
            }
            long total = before + purged.records() + forgetBelow(to);
            rows.refresh(now -> {
                feed.ordered(now);
                writer.afterWrites(() -> {
                    isPurgeStarted = false;
                    purges.remove().complete(total);
                    feed.turn();
                });
            });
        });
    }

    /** Drops purged records from memory. Returns the number of those that the command has taken for leased. */
    private long forgetBelow(long to) {
        known.backlog().index().discardBelow(to);
        long passedOver = 0;
        for (long offset : known.backlog().forget(one -> one < to)) {
            if (offset < writer.horizon() && !known.hasRow(offset)) {
                writer.hole(new Range(offset, offset + 1));
                passedOver++;
            }
            known.forgotten(offset);
        }
        return passedOver;
    }

    boolean areAnswered() {
        return unanswered.isEmpty();
    }

    /** Fails all counts and purges, since the feed has ended. */
    void close() {
        List.copyOf(unanswered).forEach(Runnable::run);
    }
}
