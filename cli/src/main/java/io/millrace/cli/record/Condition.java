package io.millrace.cli.record;

import org.jspecify.annotations.Nullable;

/**
 * A condition in the form {@code NAME[=VALUE]}.
 *
 * @param value the required value, or null for any value
 */
record Condition(String name, @Nullable String value) {
    /** Ignores the spaces in {@code a = b}. The value of {@code a= b} begins with a space. */
    static Condition parse(String text) {
        String[] parts = text.split("=", 2);
        if (parts.length == 1) {
            return new Condition(text, null);
        }
        return parts[0].endsWith(" ")
                ? new Condition(parts[0].strip(), parts[1].strip())
                : new Condition(parts[0], parts[1]);
    }
}
