package io.millrace.amqp.route;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * What exchanges look at.
 *
 * @param keys the routing key, and those in the headers CC and BCC
 * @param properties all properties, encoded
 */
public record RoutedMessage(List<String> keys, Map<String, @Nullable Object> headers, byte[] properties) {
    public RoutedMessage {
        keys = List.copyOf(keys);
    }
}
