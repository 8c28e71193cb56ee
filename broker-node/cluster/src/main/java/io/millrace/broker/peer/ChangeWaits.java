package io.millrace.broker.peer;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Decides how long the leader of the metadata delays the response to a change, so that all brokers show the change by then.
 * Each change may wait 300 ms. Beyond that, each broker may delay changes by 3 s per minute, however many wait together.
 * A broker that needs more is <em>slow</em>, and no change waits for it until it has recovered.
 *
 * <p>Time is counted in ticks, so a pause of the leader does not count against the others. Pure; not thread safe.
 *
 * @param <T> identifies a change that waits
 */
final class ChangeWaits<T> {
    /** The interval at which {@link #tick} must be called while a change waits. */
    static final long TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    static final int FREE_TICKS = 6;
    static final int PATIENCE_TICKS = 60;
    static final long PERIOD_NANOS = TimeUnit.MINUTES.toNanos(1);

    /** The time in which the brokers open their streams to a new leader. */
    static final int CONNECT_TICKS = 20;

    private record Wait<T>(T change, long version, long startTick) {}

    /** The patience outlasts the stream, so that a broker does not gain any by reconnecting. */
    private static final class Follower {
        boolean isAwaited;
        long shown;
        int patienceTicks;
        long periodEndNanos;

        Follower(long nowNanos) {
            periodEndNanos = nowNanos;
        }
    }

    private final Map<Integer, Follower> followers = new HashMap<>();
    private final Set<Integer> streaming = new HashSet<>();
    private final Set<Integer> connecting = new HashSet<>();
    private final List<Wait<T>> waits = new ArrayList<>();
    private long ticks;
    private long connectEndTick;
    private long newestVersion;

    /** Makes the next changes wait a moment for those of these brokers that do not follow this leader yet. */
    void expect(Set<Integer> brokers) {
        brokers.stream().filter(broker -> !streaming.contains(broker)).forEach(connecting::add);
        connectEndTick = ticks + CONNECT_TICKS;
    }

    void opened(int broker, long nowNanos) {
        Follower follower = followers.computeIfAbsent(broker, any -> new Follower(nowNanos));
        follower.isAwaited = true;
        follower.shown = -1;
        streaming.add(broker);
        connecting.remove(broker);
    }

    /** @param delayNanos the time since the version was sent */
    void confirmed(int broker, long version, long delayNanos) {
        Follower follower = followers.get(broker);
        if (follower != null && streaming.contains(broker)) {
            follower.shown = Math.max(follower.shown, version);
            follower.isAwaited |= version >= newestVersion || delayNanos < FREE_TICKS * TICK_NANOS;
        }
    }

    void closed(int broker) {
        streaming.remove(broker);
    }

    void add(T change, long version) {
        waits.add(new Wait<>(change, version, ticks));
        newestVersion = Math.max(newestVersion, version);
    }

    void tick(long nowNanos) {
        ticks++;
        if (ticks >= connectEndTick) {
            connecting.clear();
        }
        long overdue = waits.stream()
                .filter(wait -> ticks - wait.startTick() >= FREE_TICKS)
                .mapToLong(Wait::version)
                .max()
                .orElse(-1);
        awaited().filter(follower -> follower.shown < overdue).forEach(follower -> charge(follower, nowNanos));
    }

    private static void charge(Follower follower, long nowNanos) {
        if (nowNanos - follower.periodEndNanos >= 0) {
            follower.periodEndNanos = nowNanos + PERIOD_NANOS;
            follower.patienceTicks = PATIENCE_TICKS;
        }
        follower.isAwaited = follower.patienceTicks > 0;
        follower.patienceTicks = Math.max(0, follower.patienceTicks - 1);
    }

    private Stream<Follower> awaited() {
        return followers.entrySet().stream()
                .filter(one -> streaming.contains(one.getKey()) && one.getValue().isAwaited)
                .map(Map.Entry::getValue);
    }

    /** Removes and returns the changes that no longer wait. */
    List<T> takeEnded() {
        long shown = connecting.isEmpty()
                ? awaited().mapToLong(follower -> follower.shown).min().orElse(Long.MAX_VALUE)
                : -1;
        List<T> ended = waits.stream()
                .filter(wait -> wait.version() <= shown)
                .map(Wait::change)
                .toList();
        waits.removeIf(wait -> wait.version() <= shown);
        return ended;
    }

    boolean isEmpty() {
        return waits.isEmpty();
    }
}
