package io.millrace.broker.cluster;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.millrace.replication.Leadership;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * The leader of each shard, as far as this broker knows. The sources are this broker's own replicas and the
 * announcements of leaders; the highest term wins. Thread safe; only {@link #awaitChange} blocks.
 */
public final class LeaderTable {
    /** No leader is known. */
    public static final int UNKNOWN = -1;

    private final ReentrantLock lock = new ReentrantLock();
    private final Condition changed = lock.newCondition();

    /** In the order of their addition, so that a simulation repeats exactly. */
    private final Set<Runnable> listeners = Collections.synchronizedSet(new LinkedHashSet<>());

    @GuardedBy("lock")
    private final Map<Integer, Leader> leaders = new HashMap<>();

    @GuardedBy("lock")
    private final Map<Integer, Leadership> own = new HashMap<>();

    /** The newest term of each shard whose leader was ever known here. */
    @GuardedBy("lock")
    private final Map<Integer, Long> ledTerms = new HashMap<>();

    @GuardedBy("lock")
    private long version;

    @GuardedBy("lock")
    private long elections;

    /** @param broker {@link #UNKNOWN} or an id */
    public record Leader(long term, int broker) {}

    /** Records what this broker's own replica sees. {@code self}: this broker's id. */
    public void seen(int shard, Leadership now, int self) {
        lock.lock();
        try {
            Leadership before = own.put(shard, now);
            int leader = now.leading() ? self : now.leaderBroker();
            Leader known = leaders.getOrDefault(shard, new Leader(-1, UNKNOWN));
            if (leader == self && !now.leading()) {
                // This broker is elected but not ready. It announces itself when it is ready.
                leader = UNKNOWN;
            }
            if (now.term() > known.term()) {
                put(shard, new Leader(now.term(), leader));
            } else if (now.term() == known.term() && leader != known.broker()) {
                boolean isLost =
                        before != null && before.term() == now.term() && leaderOf(before, self) == known.broker();
                if (leader != UNKNOWN || isLost) {
                    put(shard, new Leader(now.term(), leader));
                }
            }
        } finally {
            lock.unlock();
        }
    }

    private static int leaderOf(Leadership seen, int self) {
        return seen.leading() ? self : seen.leaderBroker();
    }

    /** Records the announcement of a leader. */
    public void announced(int shard, long term, int broker) {
        lock.lock();
        try {
            Leader known = leaders.get(shard);
            if (known == null || term > known.term() || (term == known.term() && known.broker() == UNKNOWN)) {
                put(shard, new Leader(term, broker));
            }
        } finally {
            lock.unlock();
        }
    }

    /**
     * Records the leader that a replica on another broker follows. Clients may reach a leader that this broker does not.
     * A term counts only if its leader was never known here, because that replica may not know yet that its leader is gone.
     */
    public void followed(int shard, long term, int broker) {
        lock.lock();
        try {
            Leader known = leaders.getOrDefault(shard, new Leader(-1, UNKNOWN));
            if (broker != UNKNOWN && term >= known.term() && term > ledTerms.getOrDefault(shard, -1L)) {
                put(shard, new Leader(term, broker));
            }
        } finally {
            lock.unlock();
        }
    }

    /** Records that the process of a broker has ended, so that it leads no shard. */
    public void gone(int broker) {
        lock.lock();
        try {
            for (Map.Entry<Integer, Leader> one : Map.copyOf(leaders).entrySet()) {
                if (one.getValue().broker() == broker) {
                    put(one.getKey(), new Leader(one.getValue().term(), UNKNOWN));
                }
            }
        } finally {
            lock.unlock();
        }
    }

    @GuardedBy("lock")
    private void put(int shard, Leader leader) {
        Leader before = leaders.put(shard, leader);
        if (leader.broker() != UNKNOWN) {
            ledTerms.put(shard, leader.term());
        }
        if (leader.broker() != UNKNOWN && (before == null || before.term() < leader.term())) {
            elections++;
        }
        version++;
        changed.signalAll();
        notifyListeners();
    }

    /** Runs the listeners although no shard has a new leader. */
    public void notifyListeners() {
        List.copyOf(listeners).forEach(Runnable::run);
    }

    /** Adds a listener. It runs after each change, on the thread that makes the change, and must not block or throw. */
    public void listen(Runnable listener) {
        listeners.add(listener);
    }

    public void unlisten(Runnable listener) {
        listeners.remove(listener);
    }

    /** Returns the leader of the shard; null: no leader of it was ever reported. */
    public @Nullable Leader leader(int shard) {
        lock.lock();
        try {
            return leaders.get(shard);
        } finally {
            lock.unlock();
        }
    }

    /** Returns the broker that leads the shard, or {@link #UNKNOWN}. */
    public int broker(int shard) {
        Leader leader = leader(shard);
        return leader == null ? UNKNOWN : leader.broker();
    }

    /** Returns a number that rises with every change, for {@link #awaitChange}. */
    public long version() {
        lock.lock();
        try {
            return version;
        } finally {
            lock.unlock();
        }
    }

    /** Returns how many times a shard got a leader of a new term. */
    public long elections() {
        lock.lock();
        try {
            return elections;
        } finally {
            lock.unlock();
        }
    }

    /** Waits until the version differs from {@code seenVersion}, or until the timeout. */
    public void awaitChange(long seenVersion, long timeoutNanos) throws InterruptedException {
        lock.lock();
        try {
            long left = timeoutNanos;
            while (version == seenVersion && left > 0) {
                left = changed.awaitNanos(left);
            }
        } finally {
            lock.unlock();
        }
    }
}
