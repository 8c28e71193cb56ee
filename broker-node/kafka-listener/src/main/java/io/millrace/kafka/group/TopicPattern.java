package io.millrace.kafka.group;

import com.google.re2j.Matcher;
import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Compiles the RE2 expressions that select topics or transactional IDs. Matching takes linear time. */
public final class TopicPattern {
    /** Maximum length of an expression with its counted repetitions written out, as RE2/J compiles them. */
    private static final int MAX_EXPANDED_LENGTH = 4_096;

    /** A counted repetition. After a group or a quotation it can contain other repetitions. */
    private static final Pattern REPETITION = Pattern.compile("(\\)|\\\\E)?\\{(?:\\d+,)?(\\d{1,8}),?\\}");

    /** RE2/J compiles and matches groups recursively. Counting each as longer keeps it within a thread's stack. */
    private static final String WEIGHTED_PARENTHESIS = "(".repeat(4);

    private static final Pattern IGNORES_CASE = Pattern.compile("\\(\\?[msU]*i");

    /** RE2/J loops endlessly when it folds the case of some letters that are newer than its Unicode tables. */
    private static final Pattern UNICODE = Pattern.compile("[^[:ascii:]]|\\\\x\\{");

    private TopicPattern() {}

    /** Returns why an expression is refused; null: it is valid. */
    public static @Nullable String error(String expression) {
        if (expression.length() > MAX_EXPANDED_LENGTH
                || expandedLength(expression.replace("(", WEIGHTED_PARENTHESIS)) > MAX_EXPANDED_LENGTH) {
            return "The subscription pattern exceeds " + MAX_EXPANDED_LENGTH
                    + " characters when its groups and repetitions are expanded. Shorten it, or replace {n,m} with * or +.";
        }
        if (IGNORES_CASE.matcher(expression).find()
                && UNICODE.matcher(expression).find()) {
            return "A subscription pattern that ignores case must not contain \\x{...} or non-ASCII characters."
                    + " Remove them: topic names are ASCII.";
        }
        try {
            var unused = compile(expression);
            return null;
        } catch (PatternSyntaxException e) {
            return "The subscription pattern is not a valid RE2 expression: " + e.getDescription() + ".";
        }
    }

    /** Returns a test of whole names, for an expression without an {@link #error}. */
    public static Predicate<String> compile(String expression) {
        return Pattern.compile(expression)::matches;
    }

    /** Returns an upper bound, which assumes that a repeated group contains all that precedes it. */
    private static double expandedLength(String expression) {
        double length = 0;
        int end = 0;
        Matcher found = REPETITION.matcher(expression);
        while (found.find()) {
            int count = Math.max(1, Integer.parseInt(found.group(2)));
            length += found.start() - end;
            length = found.group(1) == null ? length + count : (length + 1) * count;
            end = found.end();
        }
        return length + expression.length() - end;
    }
}
