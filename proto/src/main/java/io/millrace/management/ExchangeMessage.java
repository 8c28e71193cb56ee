package io.millrace.management;

import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A message with its route. The body is not copied.
 *
 * @param properties by RabbitMQ's names, such as {@code content_type}, {@code priority} and {@code headers}
 */
public record ExchangeMessage(
        String exchange, String routingKey, Map<String, @Nullable Object> properties, byte[] body) {}
