package io.millrace.broker.queue;

import com.google.common.primitives.Ints;
import io.millrace.broker.queue.state.Backlog;
import io.millrace.broker.queue.state.Job;
import io.millrace.broker.queue.worker.Assignment;
import io.millrace.broker.queue.worker.Reservation;
import io.millrace.broker.queue.worker.Worker;
import io.millrace.broker.queue.worker.Workers;
import java.util.ArrayList;
import java.util.List;
import java.util.PriorityQueue;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Assigns the ready records of a partition to workers. Each step takes the head of the backlog, chooses a worker, and
 * uses its credit and memory. It may skip a worker, but never a record. Pure; used on the queues' thread.
 */
final class Dispatcher {
    /** Maximum number of records in one lease command. */
    static final int MOST = 2_000;

    /** Maximum number of these records that need a row. */
    static final int MAX_ROWS = 500;

    private final Workers workers;
    private final Backlog backlog;
    private final Leases leases;
    private final Mode mode;
    private final Predicate<Job> needsRow;
    private final MemoryRequests requests;

    /** The single active consumer; null: there is none now. */
    private @Nullable Worker active;

    /** Which consumers may use their credit. */
    enum Mode {
        ALL,
        /** A lone consumer waits while messages may return, so that it gets them in order. */
        ORDERED,
        /** As {@link #ORDERED}, and only one consumer is served at a time. */
        SINGLE_ACTIVE,
        /** As {@link #SINGLE_ACTIVE}, but the next consumer does not wait for messages that a cancelled one keeps. */
        CLASSIC_SINGLE_ACTIVE;

        boolean isSingleActive() {
            return this == SINGLE_ACTIVE || this == CLASSIC_SINGLE_ACTIVE;
        }
    }

    /** Requests memory for a worker that was skipped. */
    interface MemoryRequests {
        void request(Worker worker, int bytes, int messages);
    }

    /** @param needsSizes the next record cannot be assigned before its size is read */
    record Round(List<Assignment> assigned, boolean needsSizes) {}

    Dispatcher(
            Workers workers,
            Backlog backlog,
            Leases leases,
            Mode mode,
            Predicate<Job> needsRow,
            MemoryRequests requests) {
        this.workers = workers;
        this.backlog = backlog;
        this.leases = leases;
        this.mode = mode;
        this.needsRow = needsRow;
        this.requests = requests;
    }

    // ---- eligible workers

    /** Decides which workers may use their credit. The leases of earlier leaders must be known in an ordered queue. */
    void elect() {
        Worker first = null;
        int consumers = 0;
        for (Worker worker : workers.all()) {
            if (worker.isConsumer()) {
                consumers++;
                first = first == null || goesBefore(worker, first) ? worker : first;
            }
        }
        boolean isSingle = mode.isSingleActive();
        if (isSingle && first != active) {
            active = first != null && !othersHaveMessages(first) ? first : null;
        }
        boolean isShared = !isSingle && (first == null || !first.options().isExclusive());
        boolean isWaiting =
                mode != Mode.ALL && (consumers == 1 || (!isShared && consumers > 0)) && awaitsUnclaimedLease();
        Worker only = isSingle ? active : first;
        for (Worker worker : workers.all()) {
            worker.eligible(!isWaiting
                    && (isShared || worker == only || worker.options().isPolling()));
        }
    }

    /** Among equals, the active consumer stays. After a change of leader, that is the one that claims leases. */
    private boolean goesBefore(Worker worker, Worker older) {
        if (worker.options().isExclusive() || older.options().isExclusive()) {
            return !older.options().isExclusive();
        }
        if (!mode.isSingleActive()) {
            return false;
        }
        int order = Integer.compare(worker.options().priority(), older.options().priority());
        return order > 0 || (order == 0 && (worker == active || leases.countOf(worker) > 0));
    }

    /** Messages that were fetched singly do not count. */
    private boolean othersHaveMessages(Worker worker) {
        Predicate<@Nullable Worker> isOther = other -> other == null || (other != worker && !other.isFetching());
        return workers.all().stream().anyMatch(other -> isOther.test(other) && other.awaitsMessages())
                || leases.stream()
                        .filter(lease -> mode != Mode.CLASSIC_SINGLE_ACTIVE || !lease.isKept())
                        .anyMatch(lease -> isOther.test(lease.holder()));
    }

    private boolean awaitsUnclaimedLease() {
        return leases.hasUnclaimed() || workers.all().stream().anyMatch(Worker::hasStrandedMessages);
    }

    // ---- assignments

    /** Assigns as many records as workers have credit and memory for, up to a limit. They count as leased from now on. */
    Round assign(int partition, int limit, long now) {
        int ready = backlog.ready(now);
        int wanted = ready == 0 ? 0 : Ints.min(MOST, limit, workers.wanted(partition));
        if (wanted <= 0) {
            return new Round(List.of(), false);
        }
        Turns turns = new Turns(workers.inTurn(partition), Math.min(wanted, ready), now);
        List<Assignment> assigned = new ArrayList<>();
        for (int rows = 0; assigned.size() < wanted && rows < MAX_ROWS; ) {
            Job job = backlog.take(now);
            if (job == null) {
                break;
            }
            Assignment next = job.isMeasured() ? turns.assign(job) : null;
            if (next == null) {
                backlog.untake(job);
                return new Round(assigned, !job.isMeasured());
            }
            assigned.add(next);
            rows += needsRow.test(job) ? 1 : 0;
        }
        return new Round(assigned, false);
    }

    /**
     * The turns of one round. A listener's consumer gets one record in its turn. Other workers get adjacent records,
     * which they can ack as one range.
     */
    private final class Turns {
        private final PriorityQueue<Worker> line;
        private final List<Worker> skipped = new ArrayList<>();
        private final int share;
        private final long now;
        private @Nullable Worker current;
        private int left;

        Turns(PriorityQueue<Worker> line, int records, long now) {
            this.line = line;
            this.share = (records + line.size() - 1) / line.size();
            this.now = now;
        }

        /** Returns null if no worker has credit and memory for the record. */
        @Nullable
        Assignment assign(Job job) {
            Worker last = current;
            if (last != null && last.wanted() > 0) {
                Reservation memory = --left > 0 ? last.memory().take(job.memoryBytes()) : null;
                if (memory != null) {
                    return Assignment.to(last, job, memory);
                }
                line.add(last);
            }
            line.addAll(skipped);
            skipped.clear();
            for (Worker next = line.poll(); next != null; next = line.poll()) {
                Reservation memory = next.memory().take(job.memoryBytes());
                if (memory != null) {
                    workers.hadTurn(next);
                    current = next;
                    left = next.options().isListener() ? 1 : Math.max(share, next.deliverySize(now));
                    return Assignment.to(next, job, memory);
                }
                requests.request(next, job.memoryBytes(), Math.min(backlog.ready(now) + 1, next.wanted()));
                skipped.add(next);
            }
            return null;
        }
    }
}
