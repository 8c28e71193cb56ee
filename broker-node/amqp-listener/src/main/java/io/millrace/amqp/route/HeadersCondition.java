package io.millrace.amqp.route;

import com.google.common.base.Ascii;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The condition of a binding to a headers exchange. Numbers are compared by value, whatever their types. */
final class HeadersCondition {
    private static final String KIND = "x-match";
    private static final int MAX_SHOWN_LENGTH = 100;

    private final boolean isAny;

    /** A value of null is matched by any value. */
    private final Map<String, @Nullable Object> wanted = new HashMap<>();

    HeadersCondition(Map<String, @Nullable Object> arguments) {
        String kind = String.valueOf(arguments.getOrDefault(KIND, "all"));
        this.isAny = kind.startsWith("any");
        boolean isWithX = kind.endsWith("-with-x");
        arguments.forEach((name, value) -> {
            if (!name.equals(KIND) && (isWithX || !name.startsWith("x-"))) {
                wanted.put(name, comparable(value));
            }
        });
    }

    /** Returns why arguments are no condition, as RabbitMQ says it; null: they are valid. */
    static @Nullable String problem(Map<String, @Nullable Object> arguments) {
        Object kind = arguments.getOrDefault(KIND, "all");
        if (!(kind instanceof String text)) {
            return "Invalid x-match field type (value " + kind + "); expected longstr";
        }
        return switch (text) {
            case "all", "any", "all-with-x", "any-with-x" -> null;
            default -> "Invalid x-match field value <<\"" + text + "\">>; expected all, any, all-with-x, or any-with-x";
        };
    }

    boolean matches(Search search) {
        search.spend(1 + wanted.size());
        return isAny
                ? wanted.keySet().stream().anyMatch(name -> matches(name, search))
                : wanted.keySet().stream().allMatch(name -> matches(name, search));
    }

    private boolean matches(String name, Search search) {
        Object value = wanted.get(name);
        return search.hasHeader(name) && (value == null || value.equals(search.header(name)));
    }

    /** Returns why a message does not match. */
    String mismatch(Search search) {
        if (isAny) {
            return "none of its headers matches";
        }
        return wanted.keySet().stream()
                .sorted()
                .filter(name -> !matches(name, search))
                .findFirst()
                .map(name -> "the header '" + name + "' is "
                        + (search.hasHeader(name)
                                ? shown(search.header(name)) + ", not " + shown(wanted.get(name))
                                : "missing"))
                .orElseThrow();
    }

    private static String shown(@Nullable Object value) {
        String text = Ascii.truncate(String.valueOf(value), MAX_SHOWN_LENGTH, "...");
        return value instanceof String ? "'" + text + "'" : text;
    }

    static @Nullable Object comparable(@Nullable Object value) {
        if (value instanceof BigDecimal decimal) {
            return decimal.stripTrailingZeros();
        }
        if (value instanceof Float || value instanceof Double) {
            double number = ((Number) value).doubleValue();
            return number == Math.rint(number) && Math.abs(number) < 1L << 53 ? (Object) (long) number : number;
        }
        if (value instanceof Number number) {
            return number.longValue();
        }
        if (value instanceof Instant time) {
            return time.getEpochSecond();
        }
        return value instanceof byte[] bytes ? new String(bytes, StandardCharsets.UTF_8) : value;
    }
}
