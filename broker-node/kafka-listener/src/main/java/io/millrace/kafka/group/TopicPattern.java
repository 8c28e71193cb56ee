package io.millrace.kafka.group;

import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import io.millrace.text.Re2Limits;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Compiles the RE2 expressions that select topics or transactional IDs. Matching takes linear time. */
public final class TopicPattern {
    private TopicPattern() {}

    /** Returns why an expression is refused; null: it is valid. */
    public static @Nullable String error(String expression) {
        if (Re2Limits.isTooLarge(expression)) {
            return "The subscription pattern exceeds " + Re2Limits.MAX_EXPANDED_LENGTH
                    + " characters when its groups and repetitions are expanded. Shorten it, or replace {n,m} with * or +.";
        }
        if (Re2Limits.foldsUnicode(expression)) {
            return "A subscription pattern that ignores case must not contain \\x{...} or non-ASCII characters."
                    + " Remove them: topic names are ASCII.";
        }
        try {
            var _ = compile(expression);
            return null;
        } catch (PatternSyntaxException e) {
            return "The subscription pattern is not a valid RE2 expression: " + e.getDescription() + ".";
        }
    }

    /** Returns a test of whole names, for an expression without an {@link #error}. */
    public static Predicate<String> compile(String expression) {
        return Pattern.compile(expression)::matches;
    }
}
