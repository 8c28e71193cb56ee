package io.millrace.client.cluster;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.millrace.time.Backoff;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;

/**
 * Refreshes the metadata of topics in the background. The client runs one round at a time, for all topics that were
 * requested before it began. The pause between rounds increases while they leave topics without a result. Such topics
 * are retried automatically for a limited number of rounds, and then only on request. Thread safe.
 */
final class Refresher {
    /**
     * Maximum number of automatic consecutive rounds. With the default pauses they take about ten seconds, which is
     * enough for more than one election.
     */
    private static final int ROUNDS_OF_ITS_OWN = 64;

    /** Refreshes these topics, and returns those that must be retried. Does not throw temporary errors. */
    interface Round {
        Set<String> renew(Set<String> topics);
    }

    private final Round round;
    private final Backoff distance;
    private final LongSupplier nanos;
    private final RandomGenerator random;
    private final ScheduledExecutorService background;
    private final ReentrantLock lock = new ReentrantLock();

    @GuardedBy("lock")
    private final Set<String> wanted = new LinkedHashSet<>();

    /** Whether a round is scheduled or in progress. */
    @GuardedBy("lock")
    private boolean scheduled;

    @GuardedBy("lock")
    private int openRounds;

    /** The earliest start of the next round. */
    @GuardedBy("lock")
    private long nextNanos;

    /** @param distance the pause between the end of a round and the start of the next one */
    Refresher(
            Round round,
            Backoff distance,
            LongSupplier nanos,
            RandomGenerator random,
            ScheduledExecutorService background) {
        this.round = round;
        this.distance = distance;
        this.nanos = nanos;
        this.random = random;
        this.background = background;
        this.nextNanos = nanos.getAsLong();
    }

    /** Requests a refresh of the topic in the next round. */
    void soon(String topic) {
        lock.lock();
        try {
            wanted.add(topic);
            if (!scheduled) {
                schedule();
            }
        } finally {
            lock.unlock();
        }
    }

    /** Requests a round soon, even if no topic needs a refresh. */
    void soon() {
        lock.lock();
        try {
            if (!scheduled) {
                schedule();
            }
        } finally {
            lock.unlock();
        }
    }

    @GuardedBy("lock")
    private void schedule() {
        scheduled = !background.isShutdown();
        if (scheduled) {
            var _ = background.schedule(this::run, Math.max(0, nextNanos - nanos.getAsLong()), TimeUnit.NANOSECONDS);
        }
    }

    private void run() {
        Set<String> topics;
        lock.lock();
        try {
            topics = Set.copyOf(wanted);
            wanted.clear();
        } finally {
            lock.unlock();
        }
        Set<String> open = Set.of();
        try {
            open = round.renew(topics);
        } finally {
            end(open);
        }
    }

    private void end(Set<String> open) {
        lock.lock();
        try {
            openRounds = open.isEmpty() ? 0 : openRounds + 1;
            nextNanos = nanos.getAsLong() + distance.nanos(Math.max(1, openRounds), random);
            if (openRounds <= ROUNDS_OF_ITS_OWN) {
                wanted.addAll(open);
            }
            scheduled = false;
            if (!wanted.isEmpty()) {
                schedule();
            }
        } finally {
            lock.unlock();
        }
    }
}
