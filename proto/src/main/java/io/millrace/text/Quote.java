package io.millrace.text;

import java.util.regex.Pattern;

/** Quotes refused input in a message: truncated, on one line, without control characters. */
public final class Quote {
    private static final int LONGEST = 60;
    private static final Pattern CONTROL = Pattern.compile("[\\p{Cntrl}\\u0080-\\u009f\\u2028\\u2029]");

    private Quote() {}

    public static String of(String text) {
        String start = text.length() > LONGEST ? text.substring(0, LONGEST) + "..." : text;
        return "'" + CONTROL.matcher(start).replaceAll("?") + "'";
    }
}
