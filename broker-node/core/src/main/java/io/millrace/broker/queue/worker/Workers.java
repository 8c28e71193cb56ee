package io.millrace.broker.queue.worker;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** The workers of a queue at this broker, and the order of their turns. Pure; used on the queues' thread. */
public final class Workers {
    /** Standing credit goes before pulls, then the highest priority, then the longest wait. */
    private static final Comparator<Worker> IN_TURN = Comparator.comparing(Worker::isPulling)
            .thenComparingLong(worker -> -(long) worker.options().priority())
            .thenComparingLong(Worker::lastTurn);

    private final Map<UUID, Worker> bySession = new HashMap<>();
    private final List<Worker> all = new ArrayList<>();
    private long turns;

    public @Nullable Worker get(UUID session) {
        return bySession.get(session);
    }

    /** Adds a worker, which takes the session over from an earlier one. */
    public void add(Worker worker) {
        bySession.put(worker.session(), worker);
        all.add(worker);
        hadTurn(worker);
    }

    public void remove(Worker worker) {
        bySession.remove(worker.session(), worker);
        all.remove(worker);
    }

    public void clear() {
        bySession.clear();
        all.clear();
    }

    /** Returns a view of the workers, the oldest first, including disconnected ones that may have leases. */
    public List<Worker> all() {
        return Collections.unmodifiableList(all);
    }

    public int size() {
        return all.size();
    }

    public int consumers() {
        return (int) all.stream().filter(Worker::isConsumer).count();
    }

    /** Whether a session may join without sharing the queue with an exclusive consumer, or as one. */
    public boolean admits(UUID session, WorkerOptions options) {
        return options.isPolling()
                || all.stream()
                        .noneMatch(other -> other.isConsumer()
                                && (options.isExclusive() || other.options().isExclusive())
                                && !other.session().equals(session));
    }

    /** Returns the workers that have credit for a partition, in the order of their turns. */
    public PriorityQueue<Worker> inTurn(int partition) {
        PriorityQueue<Worker> line = new PriorityQueue<>(IN_TURN);
        for (Worker worker : all) {
            if (worker.wanted() > 0 && worker.line().takes(partition)) {
                line.add(worker);
            }
        }
        return line;
    }

    /** Moves a worker behind its equals. It must not be in a result of {@link #inTurn}. */
    public void hadTurn(Worker worker) {
        worker.hadTurn(++turns);
    }

    /** Returns how many messages the workers have credit for. */
    public int wanted() {
        long wanted = 0;
        for (Worker worker : all) {
            wanted += worker.wanted();
        }
        return (int) Math.min(Integer.MAX_VALUE, wanted);
    }

    /** Returns how many messages of a partition the workers have credit for. */
    public int wanted(int partition) {
        long wanted = 0;
        for (Worker worker : all) {
            wanted += worker.line().takes(partition) ? worker.wanted() : 0;
        }
        return (int) Math.min(Integer.MAX_VALUE, wanted);
    }

    /** Whether a message that arrives now has a worker, however short its time to live. */
    public boolean isAnyWaiting(long nowNanos) {
        return all.stream().anyMatch(worker -> worker.isWaiting(nowNanos));
    }

    /** As {@link #wanted}, for the standing credit of listeners. */
    public int wantedByListeners() {
        long wanted = 0;
        for (Worker worker : all) {
            wanted += worker.options().isListener() && !worker.isPulling() ? worker.wanted() : 0;
        }
        return (int) Math.min(Integer.MAX_VALUE, wanted);
    }

    /** Returns how many messages the workers have {@link Worker#room room} for. */
    public int deliverable(long nowNanos) {
        long wanted = 0;
        for (Worker worker : all) {
            wanted += worker.room(nowNanos);
        }
        return (int) Math.min(Integer.MAX_VALUE, wanted);
    }
}
