package io.millrace.broker.queue.state;

import com.google.common.primitives.Ints;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * Accounts for the ready records of a queue that do not fit into memory. The first records of each priority are in the
 * {@link Backlog}. The others are <i>deferred</i>: the index keeps only their number, size and range of offsets, and
 * they are read again when their priority runs short. So memory does not depend on the length of the queue.
 *
 * <p>Once a record is deferred, so is every later one of its priority, until all of them are loaded. Pure; used by one
 * thread.
 */
public final class PriorityIndex {
    /** No offset. */
    public static final long NONE = -1;

    /**
     * How many ready records are kept in memory.
     *
     * @param perLevel each priority may have this many, whatever the others have
     * @param scanned below this total no priority begins to defer
     * @param refilled up to this total, the priority that caused a read keeps all that the read has found
     */
    record Bounds(int perLevel, int scanned, int refilled) {
        static final Bounds DEFAULT = new Bounds(256, 4_096, 16_384);
    }

    /** @param bytes the size of the record's value */
    public record Entry(long offset, int priority, int bytes) {}

    /** The deferred records of one priority: all unsettled ones in [from, to). */
    private static final class Level {
        private long from;
        private long to;
        private long count;
        private long bytes;

        /** After a partial purge, the totals lack the records in [uncountedFrom, uncountedTo). */
        private long uncountedFrom;

        private long uncountedTo;

        Level(long from) {
            this.from = from;
        }

        boolean isCounted() {
            return uncountedFrom >= uncountedTo;
        }

        long nextRead() {
            return isCounted() ? from : uncountedFrom;
        }

        void add(Entry entry, int sign) {
            count += sign;
            bytes += (long) sign * entry.bytes();
        }
    }

    private final NavigableMap<Integer, Level> levels = new TreeMap<>();
    private final ReadyJobs ready;
    private final Bounds bounds;
    private int capacity = Integer.MAX_VALUE;

    PriorityIndex(ReadyJobs ready, Bounds bounds) {
        this.ready = ready;
        this.bounds = bounds;
    }

    /** Lowers the bounds to about a number of ready records. Each priority keeps at least one. */
    public void limit(int records) {
        capacity = records;
    }

    private int perLevel() {
        return Ints.constrainToRange(capacity / Ints.max(1, levels.size(), ready.priorities()), 1, bounds.perLevel());
    }

    /** Offers the next ready record of the log. False: there is room for it, and the caller adds it to the backlog. */
    public boolean defer(Entry entry) {
        if (!levels.containsKey(entry.priority())
                && (ready.size() < Math.min(capacity, bounds.scanned()) || ready.size(entry.priority()) < perLevel())) {
            return false;
        }
        Level level = levels.computeIfAbsent(entry.priority(), any -> new Level(entry.offset()));
        level.to = entry.offset() + 1;
        level.add(entry, 1);
        return true;
    }

    /** Returns the offset from which the log has to be read again, or {@link #NONE}. */
    public long nextRead() {
        for (Map.Entry<Integer, Level> one : levels.descendingMap().entrySet()) {
            if (!one.getValue().isCounted() || isShort(one.getKey())) {
                return one.getValue().nextRead();
            }
        }
        return NONE;
    }

    private boolean isShort(int priority) {
        return ready.size(priority) <= perLevel() / 2 || !hasHead(priority);
    }

    /**
     * Takes the result of a read, and returns the records that the caller has to add to the backlog.
     *
     * @param entries the unsettled records in [from, to) of the kind that {@link #defer} is offered, in offset order
     */
    public List<Entry> refill(long from, long to, List<Entry> entries) {
        Map<Integer, List<Entry>> byPriority = new HashMap<>();
        entries.forEach(entry -> byPriority
                .computeIfAbsent(entry.priority(), any -> new ArrayList<>())
                .add(entry));
        List<Entry> loaded = new ArrayList<>();
        levels.descendingMap().forEach((priority, level) -> {
            if (level.nextRead() < from || level.nextRead() >= to) {
                return;
            }
            List<Entry> own = byPriority.getOrDefault(priority, List.of());
            if (!level.isCounted()) {
                within(own, level.uncountedFrom, level.uncountedTo).forEach(entry -> level.add(entry, 1));
                level.uncountedFrom = to;
            } else if (isShort(priority)) {
                int spare =
                        level.from == from ? Math.min(capacity, bounds.refilled()) - ready.size() - loaded.size() : 0;
                loaded.addAll(load(level, within(own, level.from, level.to), Math.max(perLevel(), spare), to));
            }
        });
        levels.values().removeIf(level -> level.from >= level.to);
        return loaded;
    }

    private static List<Entry> within(List<Entry> entries, long from, long to) {
        return entries.stream()
                .filter(entry -> entry.offset() >= from && entry.offset() < to)
                .toList();
    }

    private static List<Entry> load(Level level, List<Entry> found, int room, long readTo) {
        List<Entry> loaded = found.subList(0, Math.min(room, found.size()));
        loaded.forEach(entry -> level.add(entry, -1));
        level.from = found.size() > room ? found.get(room).offset() : readTo;
        return loaded;
    }

    /** Drops the records below an offset, which were purged or deleted. Those that remain may be counted again. */
    public void discardBelow(long offset) {
        levels.values().removeIf(level -> level.to <= offset);
        for (Level level : levels.values()) {
            if (level.from < offset) {
                level.from = offset;
                level.count = 0;
                level.bytes = 0;
                level.uncountedFrom = offset;
                level.uncountedTo = level.to;
            }
        }
    }

    /** Whether no deferred record comes before the first ready one of the highest priority. */
    boolean hasHighest() {
        return levels.isEmpty() || (ready.size() > 0 && hasHead(Math.max(levels.lastKey(), ready.highest())));
    }

    /** As {@link #hasHighest}, for the lowest priority. */
    boolean hasLowest() {
        return levels.isEmpty() || (ready.size() > 0 && hasHead(Math.min(levels.firstKey(), ready.lowest())));
    }

    private boolean hasHead(int priority) {
        Level level = levels.get(priority);
        Job head = ready.peek(priority);
        return head != null && (level == null || head.position() <= level.from);
    }

    public boolean isEmpty() {
        return levels.isEmpty();
    }

    /** Returns the lowest offset that may be deferred; {@link Long#MAX_VALUE}: no record is. */
    public long firstOffset() {
        return levels.values().stream().mapToLong(level -> level.from).min().orElse(Long.MAX_VALUE);
    }

    /** Returns the number of deferred records. While a read is due, it may be too low, but never too high. */
    public long count() {
        return levels.values().stream().mapToLong(level -> level.count).sum();
    }

    /** As {@link #count}, for the size of their values. */
    long bytes() {
        return levels.values().stream().mapToLong(level -> level.bytes).sum();
    }
}
