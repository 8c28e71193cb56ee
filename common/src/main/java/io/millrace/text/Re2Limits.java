package io.millrace.text;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Recognizes the regular expressions that RE2/J cannot compile in bounded time and memory. */
public final class Re2Limits {
    /** Maximum length of an expression with its counted repetitions written out, as RE2/J compiles them. */
    public static final int MAX_EXPANDED_LENGTH = 4_096;

    /** A counted repetition. After a group or a quotation it can contain other repetitions. */
    private static final Pattern REPETITION = Pattern.compile("(\\)|\\\\E)?\\{(?:\\d+,)?(\\d{1,8}),?\\}");

    /** RE2/J compiles and matches groups recursively. Counting each as longer keeps it within a thread's stack. */
    private static final String WEIGHTED_PARENTHESIS = "(".repeat(4);

    private static final Pattern IGNORES_CASE = Pattern.compile("\\(\\?[msU]*i");

    /** RE2/J loops endlessly when it folds the case of some letters that are newer than its Unicode tables. */
    private static final Pattern UNICODE = Pattern.compile("\\P{ASCII}|\\\\x\\{");

    private Re2Limits() {}

    public static boolean isTooLarge(String expression) {
        return expression.length() > MAX_EXPANDED_LENGTH
                || expandedLength(expression.replace("(", WEIGHTED_PARENTHESIS)) > MAX_EXPANDED_LENGTH;
    }

    public static boolean foldsUnicode(String expression) {
        return IGNORES_CASE.matcher(expression).find()
                && UNICODE.matcher(expression).find();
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
