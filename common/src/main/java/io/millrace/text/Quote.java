package io.millrace.text;

import java.util.regex.Pattern;

/** Quotes text for messages. */
public final class Quote {
    private static final int LONGEST = 60;
    private static final Pattern CONTROL = Pattern.compile("[\\p{Cntrl}\\u0080-\\u009f\\u2028\\u2029]");
    private static final Pattern PLAIN = Pattern.compile("[A-Za-z0-9._:/-]+");

    private Quote() {}

    /** Quotes refused input in a message: truncated, on one line, without control characters. */
    public static String of(String text) {
        String start = text.length() > LONGEST ? text.substring(0, LONGEST) + "..." : text;
        return "'" + CONTROL.matcher(start).replaceAll("?") + "'";
    }

    /** Quotes a word of a command if a POSIX shell could split or expand it. */
    public static String forShell(String word) {
        return PLAIN.matcher(word).matches() ? word : "'" + word.replace("'", "'\\''") + "'";
    }
}
