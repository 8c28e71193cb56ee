package io.millrace.broker.name;

import io.millrace.error.FaultException;
import io.millrace.protocol.Faults;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;

/**
 * A client's regular expression, whose matching takes a bounded number of steps. An empty lookahead is added at each
 * point from which the matcher can backtrack. It reads the length of the name, so no path escapes the count. Immutable.
 */
public final class NamePattern {
    private static final int MAX_LENGTH = 1_024;
    private static final int MAX_STEPS = 200_000;

    /** Has room for each element of the longest expression at each of the 255 characters of a name. */
    private static final long DEEP_STACK_BYTES = 128 << 20;

    /** One element of the supported syntax. */
    private static final Pattern ELEMENT = Pattern.compile(
            "\\G(?:(?<branch>\\||(?:[?*+]|\\{\\d{1,3}(?:,\\d{0,3})?})[?+]?)"
                    + "|\\\\[^QcpPN]|\\[\\^?+(?:\\\\[^Qc]|[^\\[\\]\\\\])++]|\\(\\?(?:[:=!]|<[=!]|i[:)])|\\((?!\\?)|[^\\\\\\[({])");

    private final Pattern pattern;

    /** Fails with INVALID_REQUEST if the expression is invalid or not supported. */
    public NamePattern(String expression, boolean ignoresCase) {
        if (expression.length() > MAX_LENGTH) {
            throw invalid("is longer than " + MAX_LENGTH + " characters");
        }
        StringBuilder counted = new StringBuilder();
        Matcher element = ELEMENT.matcher(expression);
        for (int at = 0; at < expression.length(); at = element.end()) {
            if (!element.find()) {
                throw invalid("has invalid or unsupported syntax at index " + at);
            }
            counted.append(element.group()).append(element.group("branch") == null ? "" : "(?=)");
        }
        try {
            this.pattern = Pattern.compile(counted.toString(), ignoresCase ? Pattern.CASE_INSENSITIVE : 0);
        } catch (PatternSyntaxException e) {
            throw invalid("is invalid: " + e.getDescription());
        }
    }

    /** Whether a part of the name matches. Fails with INVALID_REQUEST if that takes too many steps. */
    public boolean isFoundIn(String name) {
        return isFoundIn(name, new Budget(MAX_STEPS));
    }

    /** Does the same with a limit that several matches share. */
    public boolean isFoundIn(String name, Budget budget) {
        try {
            return find(name, budget);
        } catch (StackOverflowError e) {
            throw invalid("is nested too deeply. Simplify it");
        }
    }

    /** Does the same, with a result that does not depend on the size of the caller's stack. Replicas need that. */
    public boolean isFoundAtAnyDepth(String name, Budget budget) {
        long steps = budget.steps;
        try {
            return find(name, budget);
        } catch (StackOverflowError e) {
            budget.steps = steps;
            Executor deep = task -> new Thread(null, task, "deep-match", DEEP_STACK_BYTES).start();
            return CompletableFuture.supplyAsync(() -> find(name, budget), deep)
                    .exceptionally(tooManySteps -> false)
                    .join();
        }
    }

    private boolean find(String name, Budget budget) {
        return pattern.matcher(new CountedName(name, budget))
                .useTransparentBounds(true)
                .find();
    }

    private static FaultException invalid(String why) {
        return Faults.invalid("", "The regular expression " + why + ".");
    }

    /** The remaining steps of some matches. Used by one thread. */
    public static final class Budget {
        private long steps;

        public Budget(long steps) {
            this.steps = steps;
        }

        public boolean isSpent() {
            return steps < 0;
        }
    }

    private record CountedName(String name, Budget budget) implements CharSequence {
        private String read() {
            if (--budget.steps < 0) {
                throw invalid("needs too much backtracking. Simplify it");
            }
            return name;
        }

        @Override
        public int length() {
            return read().length();
        }

        @Override
        public char charAt(int index) {
            return read().charAt(index);
        }

        @Override
        public CharSequence subSequence(int start, int end) {
            return read().substring(start, end);
        }

        @Override
        public String toString() {
            return name;
        }
    }
}
