package io.millrace.cli.command;

import io.millrace.fields.FieldText;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Formats values as users type and read them. */
public final class Words {
    private Words() {}

    /** Formats an enum value, such as {@code ranges}. */
    public static String of(Enum<?> value) {
        return value.name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    public static String of(boolean value) {
        return value ? "yes" : "no";
    }

    /** Formats settings, such as {@code a=1, b=2}; a dash if there are none. */
    public static String of(Map<String, String> settings) {
        return settings.isEmpty()
                ? "-"
                : new TreeMap<>(settings)
                        .entrySet().stream()
                                .map(entry -> entry.getKey() + "=" + entry.getValue())
                                .collect(Collectors.joining(", "));
    }

    /** Formats AMQP arguments or properties; a dash if there are none. */
    public static String json(Map<String, @Nullable Object> fields) {
        return fields.isEmpty() ? "-" : FieldText.json(fields);
    }

    /** Formats the name of an exchange, which is empty for the default exchange. */
    public static String exchange(String name) {
        return name.isEmpty() ? "(default)" : name;
    }

    /** Returns a dash in place of an empty text. */
    public static String orDash(String text) {
        return text.isEmpty() ? "-" : text;
    }
}
