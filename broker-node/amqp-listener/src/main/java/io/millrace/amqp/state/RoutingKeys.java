package io.millrace.amqp.state;

import io.millrace.amqp.wire.AmqpException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The routing keys of a message: its own, and those in two headers. */
public final class RoutingKeys {
    /** Further routing keys. */
    public static final String CC = "CC";

    /** Further routing keys, in a header that consumers do not see. */
    public static final String BCC = "BCC";

    private RoutingKeys() {}

    /**
     * Ignores elements of the headers that are not strings.
     *
     * @throws AmqpException if one of the headers is not an array
     */
    public static List<String> of(String routingKey, Map<String, @Nullable Object> headers) {
        if (!headers.containsKey(CC) && !headers.containsKey(BCC)) {
            return List.of(routingKey);
        }
        List<String> keys = new ArrayList<>(List.of(routingKey));
        for (String name : List.of(CC, BCC)) {
            Object more = headers.getOrDefault(name, List.of());
            if (!(more instanceof List<?> all)) {
                throw AmqpException.preconditionFailed(
                        "invalid message: the header " + name + " must be an array of strings");
            }
            all.stream().filter(String.class::isInstance).forEach(key -> keys.add(String.valueOf(key)));
        }
        return keys;
    }
}
