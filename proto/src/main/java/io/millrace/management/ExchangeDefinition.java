package io.millrace.management;

import java.util.Map;
import org.jspecify.annotations.Nullable;

/** An exchange, as it is declared. */
public record ExchangeDefinition(
        String name,
        String type,
        boolean durable,
        boolean autoDelete,
        boolean internal,
        Map<String, @Nullable Object> arguments) {
    /** Whether the exchange exists in every namespace. */
    public boolean isBuiltIn() {
        return name.isEmpty() || name.startsWith("amq.");
    }
}
