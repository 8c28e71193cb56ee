package io.millrace.broker.member;

import io.millrace.broker.ops.BrokerStatus;
import io.millrace.replication.DiskWait;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether this broker's disk is slow, from samples of the work that waits for it. The <em>stall</em> of such
 * work is the time without progress in the last three seconds, or since its last progress if that is longer. A disk
 * that hangs and a disk that needs a second for each fsync therefore both count, and a long backlog does not.
 *
 * <p>Time is counted in samples, and a late sample counts for nothing. A process that was paused, or that lacks CPU
 * time, thus does not blame its disk. Thread safe, and without a clock or I/O of its own.
 */
public final class DiskStalls {
    /** The interval at which {@link #observe} must be called. */
    static final long SAMPLE_MILLIS = 200;

    /** A disk is slow from this stall on. */
    static final long SLOW_MILLIS = 2_000;

    private static final int WINDOW_SAMPLES = 15;
    private static final long LATE_NANOS = TimeUnit.MILLISECONDS.toNanos(3 * SAMPLE_MILLIS);

    /** A healthy disk may need seconds to flush a large index, and reports no progress meanwhile. */
    private static final int CHECKPOINT_GRACE_SAMPLES = 40;

    /** A stall is reported for this long, which bridges the pauses between writes. */
    private static final long RECENT_NANOS = TimeUnit.SECONDS.toNanos(15);

    /** A broker that transferred leadership because of its disk declines it until the disk has not been slow for this long. */
    private static final long DECLINE_NANOS = TimeUnit.MINUTES.toNanos(3);

    private record Work(int shard, DiskWait.Kind kind) {}

    private record Stall(long atNanos, long millis) {}

    /**
     * The recent samples of one work.
     *
     * @param waiting the work as it was last seen, or null if it was finished
     * @param stuckSamples the number of samples since its last progress
     * @param window has a bit set for each sample without progress, with the newest in the lowest bit
     */
    private record History(@Nullable DiskWait waiting, int stuckSamples, int window) {
        static final History NONE = new History(null, 0, 0);

        History next(@Nullable DiskWait seen, boolean isLate) {
            int older = (window << 1) & ((1 << WINDOW_SAMPLES) - 1);
            if (seen == null || !seen.equals(waiting)) {
                return new History(seen, 0, older);
            }
            if (isLate) {
                return new History(seen, stuckSamples, older);
            }
            return new History(seen, stuckSamples + 1, stuckSamples < graceSamples() ? older : older | 1);
        }

        private int graceSamples() {
            return waiting != null && waiting.kind() == DiskWait.Kind.CHECKPOINT ? CHECKPOINT_GRACE_SAMPLES : 0;
        }

        long stallMillis() {
            return SAMPLE_MILLIS * Math.max(Integer.bitCount(window), stuckSamples - graceSamples());
        }
    }

    private final Map<Work, History> histories = new HashMap<>();
    private final Deque<Stall> recent = new ArrayDeque<>();
    private long sampledNanos;
    private long stallMillis;
    private @Nullable Long decliningSinceNanos;

    /** Returns whether a broker reports that its disk is slow, or was a moment ago. */
    static boolean isSlow(BrokerStatus status) {
        return status.diskStallMillis() >= SLOW_MILLIS;
    }

    /** Adds a sample, which has all the work that waits for the disk at this time. */
    synchronized void observe(long nowNanos, List<DiskWait> waits) {
        boolean isLate = nowNanos - sampledNanos > LATE_NANOS;
        sampledNanos = nowNanos;
        Map<Work, DiskWait> seen = new HashMap<>();
        waits.forEach(wait -> seen.put(new Work(wait.shard(), wait.kind()), wait));
        seen.keySet().forEach(work -> histories.putIfAbsent(work, History.NONE));
        histories.replaceAll((work, history) -> history.next(seen.get(work), isLate));
        histories.values().removeIf(History.NONE::equals);

        stallMillis = histories.values().stream()
                .mapToLong(History::stallMillis)
                .max()
                .orElse(0);
        recent.removeIf(stall -> nowNanos - stall.atNanos() > RECENT_NANOS || stall.millis() <= stallMillis);
        recent.addLast(new Stall(nowNanos, stallMillis));

        if (decliningSinceNanos != null && stallMillis >= SLOW_MILLIS) {
            decliningSinceNanos = nowNanos;
        } else if (decliningSinceNanos != null && nowNanos - decliningSinceNanos > DECLINE_NANOS) {
            decliningSinceNanos = null;
        }
    }

    /** Returns the longest stall at the last sample. */
    synchronized long stallMillis() {
        return stallMillis;
    }

    /** Returns the longest stall of the last 15 seconds. */
    synchronized long recentStallMillis() {
        return recent.isEmpty() ? 0 : recent.getFirst().millis();
    }

    /** Records that this broker transfers leadership because of its disk. */
    synchronized void leadershipLeft() {
        decliningSinceNanos = sampledNanos;
    }

    /** Returns whether this broker should lead only the shards that no other broker can. */
    synchronized boolean declinesLeadership() {
        return decliningSinceNanos != null || recentStallMillis() >= SLOW_MILLIS;
    }
}
