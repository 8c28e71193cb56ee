package io.millrace.broker.ops;

import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Selects the problems to log: those that two checks in a row have found, once each. A problem that ends and returns is
 * selected again. Used by one thread.
 */
public final class NewProblems {
    private final Set<String> logged = new HashSet<>();
    private Set<String> previous = Set.of();

    public List<String> of(List<String> current) {
        logged.retainAll(current);
        List<String> found = current.stream()
                .filter(problem -> previous.contains(problem) && logged.add(problem))
                .toList();
        previous = Set.copyOf(current);
        return found;
    }
}
