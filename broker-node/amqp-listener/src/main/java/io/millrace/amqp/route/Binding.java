package io.millrace.amqp.route;

import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A binding of an exchange. Immutable.
 *
 * @param key the routing key, or a pattern for it
 */
public record Binding(Destination to, String key, Map<String, @Nullable Object> arguments) {
    /** A queue, or another exchange. */
    public record Destination(boolean isQueue, String name) {}
}
