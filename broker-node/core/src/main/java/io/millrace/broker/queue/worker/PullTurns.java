package io.millrace.broker.queue.worker;

import com.google.common.primitives.Ints;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Lets the consumers that pull take turns. If all were told of each message, the fastest one would get them all. So they
 * are invited in the order of their turns, as far as there are messages. Pure; used on the queues' thread.
 */
public final class PullTurns {
    /** A consumer that has not pulled within this time is taken to be full. */
    public static final long PATIENCE_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    private static final Comparator<Worker> IN_TURN = Comparator.comparingLong(
                    (Worker worker) -> -(long) worker.options().priority())
            .thenComparing(Worker::awaitsInvitation)
            .thenComparingLong(Worker::lastTurn);

    private final Workers workers;

    /** Each lapsed invitation allows a further one, so that many full consumers do not delay a message for long. */
    private long lapsed;

    public PullTurns(Workers workers) {
        this.workers = workers;
    }

    private static boolean takesTurns(Worker worker) {
        return worker.isConsumer() && (worker.awaitsInvitation() || worker.isAboutToPull());
    }

    /** Returns how many of the ready messages a pull may take. */
    public int share(Worker puller, long ready) {
        long others = workers.all().stream()
                .filter(other -> other != puller
                        && takesTurns(other)
                        && other.options().priority() == puller.options().priority())
                .count();
        return others == 0 || !puller.isConsumer()
                ? Integer.MAX_VALUE
                : Ints.saturatedCast(Math.max(1, (ready + others) / (others + 1)));
    }

    /** Invites workers to pull. Returns whether others wait, so that it has to be called again after {@link #PATIENCE_NANOS}. */
    public boolean invite(long ready, long nowNanos) {
        List<Worker> line = new ArrayList<>();
        for (Worker worker : workers.all()) {
            lapsed += worker.lapse(nowNanos - PATIENCE_NANOS) && worker.isConsumer() ? 1 : 0;
            if (ready > 0 && takesTurns(worker)) {
                line.add(worker);
            } else if (ready > 0 && worker.awaitsInvitation()) {
                worker.invite(nowNanos);
            }
        }
        lapsed = ready == 0 ? 0 : lapsed;
        line.sort(IN_TURN);
        // Consumers of one priority share the messages. A lower priority gets what their pulls would leave.
        long left = ready + lapsed;
        long leftForLower = left;
        for (int i = 0; i < line.size(); i++) {
            Worker worker = line.get(i);
            if (i > 0
                    && worker.options().priority() != line.get(i - 1).options().priority()) {
                left = leftForLower;
            }
            if (left > 0 && worker.awaitsInvitation()) {
                worker.invite(nowNanos);
            }
            left--;
            leftForLower -= Math.max(1, worker.pullSize());
        }
        return line.stream().anyMatch(Worker::awaitsInvitation);
    }
}
