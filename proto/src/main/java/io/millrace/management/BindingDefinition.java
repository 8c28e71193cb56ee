package io.millrace.management;

import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A binding of an exchange to a queue, or to another exchange. */
public record BindingDefinition(
        String source,
        String destination,
        boolean isToQueue,
        String routingKey,
        Map<String, @Nullable Object> arguments) {}
