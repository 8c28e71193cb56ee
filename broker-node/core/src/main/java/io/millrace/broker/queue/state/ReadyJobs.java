package io.millrace.broker.queue.state;

import java.util.Comparator;
import java.util.Map;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Records that may be delivered: the highest priority first, and within a priority the lowest offset. Pure; used by one
 * thread.
 */
final class ReadyJobs {
    /**
     * The records by priority, the highest first. Empty levels are kept: they will be used again, and there are 32 at
     * most.
     */
    private final Map<Integer, PriorityQueue<Job>> levels = new TreeMap<>(Comparator.reverseOrder());

    private int size;

    void add(Job job) {
        levels.computeIfAbsent(job.priority(), any -> new PriorityQueue<>(Comparator.comparingLong(Job::offset)))
                .add(job);
        size++;
    }

    /**
     * Removes and returns the next record; null: there is none.
     *
     * @param isOldestFirst takes the lowest offset, whatever its priority
     */
    @Nullable
    Job poll(boolean isOldestFirst) {
        Job next = null;
        for (PriorityQueue<Job> level : levels.values()) {
            Job head = level.peek();
            if (head != null && (next == null || (isOldestFirst && head.offset() < next.offset()))) {
                next = head;
            }
        }
        if (next != null) {
            Objects.requireNonNull(levels.get(next.priority())).remove();
            size--;
        }
        return next;
    }

    void removeIf(Predicate<Job> which) {
        levels.values().forEach(level -> level.removeIf(which));
        size = levels.values().stream().mapToInt(PriorityQueue::size).sum();
    }

    Stream<Job> stream() {
        return levels.values().stream().flatMap(PriorityQueue::stream);
    }

    int size() {
        return size;
    }
}
