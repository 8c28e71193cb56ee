package io.millrace.schemas.json;

import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import io.millrace.schemas.format.Budget;
import io.millrace.schemas.format.ProblemException;
import io.millrace.text.Quote;
import io.millrace.text.Re2Limits;
import java.util.HashMap;
import java.util.Map;

/** Compiles and matches the regular expressions of one operation with RE2/J, which takes linear time. */
final class Patterns {
    private final Map<String, Pattern> compiled = new HashMap<>();
    private final Budget budget;

    Patterns(Budget budget) {
        this.budget = budget;
    }

    /** Returns whether the syntax is valid, even if only clients can match the expression, as with lookahead. */
    boolean isValid(String expression) {
        try {
            // The empty alternative disables an optimization of literals that takes quadratic time.
            var _ = java.util.regex.Pattern.compile("|" + expression);
            return true;
        } catch (IllegalArgumentException notJava) {
            try {
                compiled.computeIfAbsent(expression, this::compile);
                return true;
            } catch (ProblemException e) {
                return false;
            }
        }
    }

    boolean matches(String expression, String text) {
        Pattern pattern = compiled.computeIfAbsent(expression, this::compile);
        budget.spend(1 + (text.length() + 1L) * pattern.programSize() / 32);
        return pattern.matcher(text).find();
    }

    private Pattern compile(String expression) {
        String re2 = expression.replaceAll("(?<!\\\\)\\\\u(\\p{XDigit}{4})", "\\\\x{$1}");
        String failure = "the pattern " + Quote.of(expression) + " cannot be checked, because it ";
        if (Re2Limits.isTooLarge(expression) || Re2Limits.foldsUnicode(re2)) {
            throw new ProblemException(failure + "is too large, or ignores the case of non-ASCII letters");
        }
        try {
            Pattern pattern = Pattern.compile(re2);
            budget.spend(10L * (pattern.programSize() + re2.length()));
            return pattern;
        } catch (PatternSyntaxException e) {
            throw new ProblemException(failure
                    + "is not in RE2 syntax, which has no lookaround, backreferences or repetition counts above 1000");
        }
    }
}
