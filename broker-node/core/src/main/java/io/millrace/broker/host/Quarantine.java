package io.millrace.broker.host;

import io.millrace.replication.ratis.ClosedByRaftException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The quarantined replicas, the reasons, and which of them may be replaced by empty ones. Each damage has its own
 * number, so that a replica is not deleted because of an earlier damage.
 *
 * <p>A replica that was replaced and is damaged again stays as it is until {@link #PAUSE} has passed since the
 * replacement. Its disk is bad, and the other replicas must not fill it repeatedly. The time of the replacement is
 * stored in the data directory, because a broker with a bad disk is restarted often.
 *
 * <p>Thread safe.
 */
final class Quarantine {
    static final Duration PAUSE = Duration.ofMinutes(10);

    private final DataDirectory directory;
    private final InstantSource wallClock;
    private final RandomGenerator numbers;
    private final SortedMap<Integer, Damage> damaged = new ConcurrentSkipListMap<>();
    private final AtomicLong refills = new AtomicLong();

    /** When replicas were reopened after an error that may be temporary. */
    private final Map<Integer, Instant> reopened = new ConcurrentHashMap<>();

    /** @param number 0: its files are always kept */
    private record Damage(String why, long number, @Nullable Instant refilled) {}

    Quarantine(DataDirectory directory, InstantSource wallClock, RandomGenerator numbers) {
        this.directory = directory;
        this.wallClock = wallClock;
        this.numbers = numbers;
    }

    void put(int shard, Throwable cause) {
        // If the cause is outside of the files, a new replica would fail too.
        long number = FailureKind.of(cause) == FailureKind.OUTSIDE ? 0 : numbers.nextLong(1, Long.MAX_VALUE);
        damaged.put(shard, new Damage(String.valueOf(cause.getMessage()), number, directory.refilled(shard)));
    }

    /** Whether Raft closed an intact replica by itself, as it does with one that has moved to another broker. */
    static boolean isHarmless(Throwable cause) {
        return cause instanceof ClosedByRaftException;
    }

    /**
     * Whether a replica that failed in use is reopened before it counts as damaged. That is so after a harmless cause,
     * and after an error of the operating system unless there was another one within {@link #PAUSE}.
     */
    boolean mayPass(int shard, Throwable cause) {
        if (isHarmless(cause)) {
            return true;
        }
        if (FailureKind.of(cause) == FailureKind.DAMAGE) {
            return false;
        }
        Instant now = wallClock.instant();
        Instant before = reopened.put(shard, now);
        return before == null || Duration.between(before, now).abs().compareTo(PAUSE) >= 0;
    }

    void remove(int shard) {
        damaged.remove(shard);
    }

    /** Returns the quarantined shards, with the reason. */
    SortedMap<Integer, String> reasons() {
        SortedMap<Integer, String> reasons = new TreeMap<>();
        damaged.forEach((shard, damage) -> reasons.put(
                shard,
                isPausing(damage)
                        ? damage.why() + " (the replica was already rebuilt at " + damage.refilled()
                                + ", and is rebuilt at most once every " + PAUSE.toMinutes() + " minutes)"
                        : damage.why()));
        return reasons;
    }

    /** Returns the number of the damage for which a replica may be replaced now; 0: there is none. */
    long damage(int shard) {
        Damage damage = damaged.get(shard);
        return damage == null || isPausing(damage) ? 0 : damage.number();
    }

    private boolean isPausing(Damage damage) {
        // A clock that was set back must not make the pause longer.
        return damage.refilled() != null
                && Duration.between(damage.refilled(), wallClock.instant())
                                .abs()
                                .compareTo(PAUSE)
                        < 0;
    }

    /** Records that the replica is replaced by an empty one; forced on return. Faults: DIRECTORY_NOT_WRITABLE. */
    void refilling(int shard) {
        directory.refilling(shard, wallClock.instant());
        refills.incrementAndGet();
    }

    /** Returns how many replicas were replaced by empty ones since the start. */
    long refills() {
        return refills.get();
    }
}
