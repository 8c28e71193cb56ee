package io.millrace.amqp.route;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The header with which a message requests a delay from a delayed message exchange. */
public final class Delay {
    public static final String HEADER = "x-delay";

    /** The longest delay that queues support. */
    public static final long MAX_MILLIS = Duration.ofDays(366).toMillis();

    private static final Pattern NUMBER = Pattern.compile("[0-9]{1,40}(\\.[0-9]{0,40})?");

    private Delay() {}

    /** Returns the delay in milliseconds; 0 if the header is absent, negative, or not a number. */
    public static long millis(Map<String, @Nullable Object> headers) {
        Object value = headers.get(HEADER);
        if (value instanceof byte[] bytes) {
            value = new String(bytes, StandardCharsets.UTF_8);
        }
        if (value instanceof String text && NUMBER.matcher(text).matches()) {
            value = Double.valueOf(text);
        }
        return value instanceof Number number ? Math.max(0, number.longValue()) : 0;
    }

    /** Returns the header as consumers get it. It is negative, so that a forwarded message is not delayed again. */
    public static Map<String, Object> elapsed(Map<String, @Nullable Object> headers) {
        return headers.get(HEADER) instanceof Integer millis
                ? Map.of(HEADER, -millis)
                : Map.of(HEADER, -millis(headers));
    }
}
