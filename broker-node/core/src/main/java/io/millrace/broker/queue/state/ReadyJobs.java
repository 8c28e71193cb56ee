package io.millrace.broker.queue.state;

import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Records that may be delivered: the highest priority first, and within a priority the oldest. Pure; used by one thread.
 */
final class ReadyJobs {
    /** The records by priority. No level is empty. */
    private final NavigableMap<Integer, PriorityQueue<Job>> levels = new TreeMap<>();

    /** The records whose size is not known, by offset. */
    private final NavigableMap<Long, Job> unsized = new TreeMap<>();

    private int size;
    private long bytes;

    void add(Job job) {
        levels.computeIfAbsent(job.priority(), any -> new PriorityQueue<>(Job::compareAge))
                .add(job);
        size++;
        bytes += job.bytes();
        if (!job.isSized()) {
            unsized.put(job.offset(), job);
        }
    }

    /**
     * Removes and returns the next record; null: there is none.
     *
     * @param isOldestFirst takes the oldest, whatever its priority
     */
    @Nullable
    Job poll(boolean isOldestFirst) {
        if (size == 0) {
            return null;
        }
        return remove(
                isOldestFirst
                        ? levels.values().stream()
                                .map(PriorityQueue::element)
                                .min(Job::compareAge)
                                .orElseThrow()
                                .priority()
                        : highest());
    }

    /** Returns the first record of a priority; null: it has none. */
    @Nullable
    Job peek(int priority) {
        PriorityQueue<Job> level = levels.get(priority);
        return level == null ? null : level.peek();
    }

    /** Removes and returns the first record of a priority that has one. */
    Job remove(int priority) {
        PriorityQueue<Job> level = Objects.requireNonNull(levels.get(priority));
        Job job = level.remove();
        if (level.isEmpty()) {
            levels.remove(priority);
        }
        removed(job);
        return job;
    }

    void removeIf(Predicate<Job> which) {
        stream().filter(which).forEach(this::removed);
        levels.values().forEach(level -> level.removeIf(which));
        levels.values().removeIf(PriorityQueue::isEmpty);
    }

    private void removed(Job job) {
        size--;
        bytes -= job.bytes();
        if (!job.isSized()) {
            unsized.remove(job.offset());
        }
    }

    /** Returns the highest priority. There must be a record. */
    int highest() {
        return levels.lastKey();
    }

    /** Returns the lowest priority. There must be a record. */
    int lowest() {
        return levels.firstKey();
    }

    NavigableSet<Long> unsized(int limit) {
        return unsized.keySet().stream().limit(limit).collect(Collectors.toCollection(TreeSet::new));
    }

    void sized(long offset, int valueBytes) {
        Job job = unsized.remove(offset);
        if (job != null) {
            job.sized(valueBytes);
            bytes += valueBytes;
        }
    }

    Stream<Job> stream() {
        return levels.values().stream().flatMap(PriorityQueue::stream);
    }

    int size() {
        return size;
    }

    int priorities() {
        return levels.size();
    }

    int size(int priority) {
        PriorityQueue<Job> level = levels.get(priority);
        return level == null ? 0 : level.size();
    }

    long bytes() {
        return bytes;
    }
}
