package io.millrace.broker.metadata.topic;

import java.util.ArrayList;
import java.util.List;

/**
 * Holds back work that no client waits for, while clients keep the broker busy. The work is due when none was added
 * between two checks, after a maximum number of checks, or at a maximum amount. Pure; used by one thread.
 *
 * @param <T> a piece of work
 */
final class Postponed<T> {
    private final int maxChecks;
    private final int maxSize;
    private final List<T> waiting = new ArrayList<>();
    private int sizeAtCheck;
    private int checks;

    Postponed(int maxChecks, int maxSize) {
        this.maxChecks = maxChecks;
        this.maxSize = maxSize;
    }

    boolean isEmpty() {
        return waiting.isEmpty();
    }

    /** Adds work, and returns what is due. */
    List<T> add(List<T> more) {
        waiting.addAll(more);
        return waiting.size() >= maxSize ? takeAll() : List.of();
    }

    /** Returns what is due. To be called periodically while work waits. */
    List<T> check() {
        if (waiting.size() == sizeAtCheck || ++checks >= maxChecks) {
            return takeAll();
        }
        sizeAtCheck = waiting.size();
        return List.of();
    }

    private List<T> takeAll() {
        List<T> all = List.copyOf(waiting);
        waiting.clear();
        sizeAtCheck = 0;
        checks = 0;
        return all;
    }
}
