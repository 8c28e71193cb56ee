package io.millrace.schemas.format;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Supplier;

/** One compatibility check of two recursive schemas. It remembers the result for each pair of types. */
public abstract class Comparison {
    private static final int MAX_PROBLEMS = 10;

    protected final Budget budget = new Budget(
            3_000_000,
            SchemaLimits.MAX_DEPTH,
            "the schemas are too complex to compare. Simplify them, or use the compatibility level NONE");

    private final Map<Object, List<Problem>> results = new HashMap<>();
    private final List<Object> compatible = new ArrayList<>();

    protected static List<String> messages(Supplier<List<Problem>> check) {
        try {
            return check.get().stream().map(Problem::message).toList();
        } catch (ProblemException e) {
            return List.of(e.getMessage());
        }
    }

    /** A pair counts as compatible during its own check. If the check fails, the results that assumed so are discarded. */
    protected final List<Problem> once(Object pair, Supplier<List<Problem>> check) {
        List<Problem> known = results.putIfAbsent(pair, List.of());
        if (known != null) {
            return known;
        }
        int start = compatible.size();
        compatible.add(pair);
        budget.spend(20);
        budget.enter();
        List<Problem> problems =
                check.get().stream().distinct().limit(MAX_PROBLEMS).toList();
        budget.leave();
        if (!problems.isEmpty()) {
            while (compatible.size() > start) {
                results.remove(compatible.remove(compatible.size() - 1));
            }
            results.put(pair, problems);
        }
        return problems;
    }

    /** Checks the items in order, and returns their problems. It stops when there are enough to report. */
    protected final <T> List<Problem> all(Iterable<T> items, Function<T, List<Problem>> check) {
        List<Problem> problems = new ArrayList<>();
        for (var rest = items.iterator(); rest.hasNext() && problems.size() < MAX_PROBLEMS; ) {
            budget.spend(1);
            problems.addAll(check.apply(rest.next()));
        }
        return problems;
    }

    /**
     * Returns the problems of the item that has the fewest, so the result is empty if one item passes. If there are no
     * items, the given reason is the problem.
     */
    protected final <T> List<Problem> any(Iterable<T> items, Function<T, List<Problem>> check, String reason) {
        List<Problem> closest = null;
        for (T item : items) {
            budget.spend(1);
            List<Problem> problems = check.apply(item);
            if (problems.isEmpty()) {
                return problems;
            }
            closest = closest == null || problems.size() < closest.size() ? problems : closest;
        }
        return closest == null ? require(false, reason) : closest;
    }

    protected static List<Problem> require(boolean condition, String reason) {
        return condition ? List.of() : List.of(new Problem(reason));
    }

    protected static List<Problem> within(String field, List<Problem> problems) {
        return problems.stream().map(problem -> problem.within(field)).toList();
    }
}
