package io.millrace.fields;

import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Formats the values of field tables for readers that do not know AMQP's types. */
public final class FieldText {
    private FieldText() {}

    /** Returns a table or an array as JSON, a timestamp in ISO 8601, bytes in Base64, and other values as plain text. */
    public static String of(Object value) {
        if (value instanceof Map || value instanceof List) {
            return json(value);
        }
        return value instanceof byte[] bytes ? Base64.getEncoder().encodeToString(bytes) : value.toString();
    }

    /** Returns a value as JSON. A value for which JSON has no type is a string, as {@link #of} returns it. */
    public static String json(@Nullable Object value) {
        if (value instanceof Map<?, ?> table) {
            return table.entrySet().stream()
                    .map(field -> json(field.getKey()) + ":" + json(field.getValue()))
                    .collect(Collectors.joining(",", "{", "}"));
        }
        if (value instanceof List<?> array) {
            return array.stream().map(FieldText::json).collect(Collectors.joining(",", "[", "]"));
        }
        if (value == null
                || value instanceof Boolean
                || (value instanceof Number number && Double.isFinite(number.doubleValue()))) {
            return String.valueOf(value);
        }
        return quoted(of(value));
    }

    private static String quoted(String text) {
        StringBuilder out = new StringBuilder("\"");
        for (int i = 0; i < text.length(); i++) {
            char next = text.charAt(i);
            if (Character.isISOControl(next)) {
                out.append("\\u").append(HexFormat.of().toHexDigits(next));
            } else {
                out.append(next == '"' || next == '\\' ? "\\" : "").append(next);
            }
        }
        return out.append('"').toString();
    }
}
