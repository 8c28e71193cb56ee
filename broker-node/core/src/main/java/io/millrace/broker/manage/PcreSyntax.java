package io.millrace.broker.manage;

import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Rewrites POSIX character classes and named groups in a regular expression, and keeps its meaning. Pure. */
final class PcreSyntax {
    private static final Map<String, String> CLASSES = Map.ofEntries(
            Map.entry("alnum", "a-zA-Z0-9"),
            Map.entry("alpha", "a-zA-Z"),
            Map.entry("ascii", "\\x00-\\x7f"),
            Map.entry("blank", " \\t"),
            Map.entry("cntrl", "\\x00-\\x1f\\x7f"),
            Map.entry("digit", "0-9"),
            Map.entry("graph", "!-~"),
            Map.entry("lower", "a-z"),
            Map.entry("print", " -~"),
            Map.entry("punct", "!-/:-@\\[-`{-~"),
            Map.entry("space", "\\s"),
            Map.entry("upper", "A-Z"),
            Map.entry("word", "\\w"),
            Map.entry("xdigit", "0-9a-fA-F"));

    /** An escaped character, the content of brackets, or the start of a named group. */
    private static final Pattern ELEMENT =
            Pattern.compile("\\\\.|\\[((?:\\\\.|\\[:\\w++:]|[^\\[\\]\\\\])++)]|(\\(\\?(?:P?<\\w++>|'\\w++'))");

    private static final Pattern IN_BRACKETS = Pattern.compile("\\\\.|\\[:(\\w++):]");

    private PcreSyntax() {}

    static String translate(String expression) {
        return ELEMENT.matcher(expression)
                .replaceAll(element -> Matcher.quoteReplacement(
                        element.group(1) != null
                                ? "[" + classes(element.group(1)) + "]"
                                : element.group(2) != null ? "(" : element.group()));
    }

    private static String classes(String content) {
        return IN_BRACKETS
                .matcher(content)
                .replaceAll(part -> Matcher.quoteReplacement(
                        part.group(1) == null ? part.group() : CLASSES.getOrDefault(part.group(1), part.group())));
    }
}
