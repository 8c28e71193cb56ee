package io.millrace.broker.manage;

import io.millrace.error.FaultException;
import io.millrace.protocol.Faults;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The typed fields of a JSON object. Booleans and numbers may be strings, as {@code rabbitmqadmin} sends them. A
 * missing field or a wrong type is INVALID_REQUEST, with the field as its resource.
 */
public record JsonFields(Map<String, @Nullable Object> values) {
    public boolean has(String name) {
        return values.get(name) != null;
    }

    public String text(String name) {
        if (values.get(name) instanceof String text) {
            return text;
        }
        throw invalid(name, "a string");
    }

    public String text(String name, String standard) {
        return has(name) ? text(name) : standard;
    }

    /** Returns a text that must be one of some choices. */
    public String choice(String name, String... choices) {
        if (values.get(name) instanceof String text && List.of(choices).contains(text)) {
            return text;
        }
        throw invalid(name, "one of " + String.join(", ", choices));
    }

    public boolean flag(String name, boolean standard) {
        if (!has(name)) {
            return standard;
        }
        return switch (String.valueOf(values.get(name)).toLowerCase(Locale.ROOT)) {
            case "true" -> true;
            case "false" -> false;
            default -> throw invalid(name, "true or false");
        };
    }

    public int number(String name, int standard) {
        try {
            return has(name) ? Integer.parseInt(String.valueOf(values.get(name))) : standard;
        } catch (NumberFormatException e) {
            throw invalid(name, "a 32-bit integer");
        }
    }

    /** Returns an object, which is empty if the field is missing. Erlang programs may write an array of pairs. */
    public Map<String, @Nullable Object> table(String name) {
        if (!(values.get(name) instanceof List<?> pairs)) {
            return has(name) ? object(values.get(name), name, "an object") : Map.of();
        }
        Map<String, @Nullable Object> table = new LinkedHashMap<>();
        for (Object element : pairs) {
            if (!(element instanceof List<?> pair && pair.size() == 2 && pair.get(0) instanceof String key)) {
                throw invalid(name, "an object");
            }
            table.put(key, pair.get(1));
        }
        return table;
    }

    /** Returns an array of objects, which is empty if the field is missing. */
    public List<JsonFields> objects(String name) {
        if (!has(name)) {
            return List.of();
        }
        if (values.get(name) instanceof List<?> array) {
            return array.stream()
                    .map(element -> new JsonFields(object(element, name, "an array of objects")))
                    .toList();
        }
        throw invalid(name, "an array of objects");
    }

    @SuppressWarnings("unchecked") // the keys of JSON objects are strings
    private static Map<String, @Nullable Object> object(@Nullable Object value, String name, String expected) {
        if (value instanceof Map<?, ?> object) {
            return (Map<String, @Nullable Object>) object;
        }
        throw invalid(name, expected);
    }

    private static FaultException invalid(String name, String expected) {
        return Faults.invalid(name, "'" + name + "' must be " + expected + ".");
    }
}
