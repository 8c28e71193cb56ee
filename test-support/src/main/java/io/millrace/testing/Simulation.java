package io.millrace.testing;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.PriorityQueue;
import java.util.SplittableRandom;
import java.util.concurrent.Future;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The clock, the events and the random choices of one seed. One event runs at a time, so a seed repeats exactly. */
public final class Simulation {
    public static final long MICROS = 1_000;
    public static final long MILLIS = 1_000 * MICROS;
    public static final long SECONDS = 1_000 * MILLIS;

    private static final Instant START = Instant.parse("2026-01-01T00:00:00Z");
    private static final int MAX_EVENTS = 500_000;

    private final SplittableRandom random;
    private final PriorityQueue<Event> events = new PriorityQueue<>();
    private final List<Line> trace = new ArrayList<>();
    private long nanos;
    private int scheduled;
    private @Nullable String violation;

    private enum Liveness {
        PROGRESS
    }

    private record Event(long nanos, int number, Runnable task) implements Comparable<Event> {
        @Override
        public int compareTo(Event other) {
            return nanos == other.nanos ? Integer.compare(number, other.number) : Long.compare(nanos, other.nanos);
        }
    }

    private record Line(long nanos, List<Object> words) {
        @Override
        public String toString() {
            return String.format(Locale.ROOT, "%10.3f ms  %s", (double) nanos / MILLIS, sentence(words));
        }
    }

    public Simulation(long seed) {
        random = new SplittableRandom(seed);
    }

    public long nanos() {
        return nanos;
    }

    public Instant instant() {
        return START.plusNanos(nanos);
    }

    public void after(long delayNanos, Runnable task) {
        events.add(new Event(nanos + Math.max(0, delayNanos), scheduled++, task));
    }

    /** Advances the clock, and runs the events that become due. Throws the first violation. */
    public void run(long durationNanos) {
        long end = nanos + durationNanos;
        while (violation == null && !events.isEmpty() && events.element().nanos() <= end) {
            runNext();
        }
        if (violation != null) {
            throw new AssertionError(violation);
        }
        nanos = end;
    }

    /** Runs events until a future is done. Throws the first violation. */
    public void runUntil(Future<?> future) {
        while (violation == null && !future.isDone() && !events.isEmpty()) {
            runNext();
        }
        check(future.isDone(), Liveness.PROGRESS, "an operation never ends");
        if (violation != null) {
            throw new AssertionError(violation);
        }
    }

    private void runNext() {
        Event next = events.remove();
        nanos = next.nanos();
        next.task().run();
        check(scheduled <= MAX_EVENTS, Liveness.PROGRESS, "the brokers are in a busy loop");
    }

    /** Runs until nothing is added to the trace for a moment. */
    public void runUntilQuiet() {
        int lines;
        do {
            lines = trace.size();
            run(50 * MILLIS);
        } while (trace.size() > lines);
    }

    public boolean chance(int percent) {
        return random.nextInt(100) < percent;
    }

    public int below(int bound) {
        return random.nextInt(bound);
    }

    public long between(long least, long most) {
        return random.nextLong(least, most + 1);
    }

    public <T> T oneOf(List<T> choices) {
        return choices.get(below(choices.size()));
    }

    /** Adds a line to the trace. Its words are converted to text only when the trace is read. */
    public void log(Object... words) {
        trace.add(new Line(nanos, Arrays.asList(words)));
    }

    /** Records a violation. It is thrown after the current event, because the broker's code would catch it. */
    public void check(boolean holds, Enum<?> invariant, Object... words) {
        if (!holds && violation == null) {
            violation = invariant + ": " + sentence(Arrays.asList(words));
            log(violation);
        }
    }

    public String trace() {
        return trace.stream().map(Line::toString).collect(Collectors.joining("\n"));
    }

    private static String sentence(List<Object> words) {
        return words.stream()
                .map(String::valueOf)
                .collect(Collectors.joining(" "))
                .replaceAll("\\s+", " ");
    }
}
