package io.millrace.amqp.route;

import io.millrace.amqp.wire.AmqpException;
import io.millrace.fields.ContentProperties;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The search for the queues of one message. It limits the work, which could otherwise be the product of the message's
 * keys, their words, and the bindings.
 */
final class Search {
    /** Five steps for each of the bindings that a cluster may have. */
    private static final int MAX_STEPS = 250_000;

    private final RoutedMessage message;
    private final Map<String, @Nullable Object> comparable = new HashMap<>();
    private @Nullable Map<String, Object> properties;
    private long steps;

    Search(RoutedMessage message) {
        this.message = message;
    }

    List<String> keys() {
        return message.keys();
    }

    Map<String, @Nullable Object> headers() {
        return message.headers();
    }

    Map<String, Object> properties() {
        if (properties == null) {
            properties = ContentProperties.decode(message.properties());
        }
        return properties;
    }

    boolean hasHeader(String name) {
        return message.headers().containsKey(name);
    }

    /** Returns the value of a header in the form that bindings compare. It is converted once for all bindings. */
    @Nullable
    Object header(String name) {
        return comparable.computeIfAbsent(
                name, any -> HeadersCondition.comparable(message.headers().get(name)));
    }

    /** @throws AmqpException PRECONDITION_FAILED if the search exceeds its limit */
    void spend(int more) {
        steps += more;
        if (steps > MAX_STEPS) {
            throw AmqpException.preconditionFailed("routing the message requires more than " + MAX_STEPS
                    + " steps; use fewer keys in CC and BCC, or fewer wildcards in bindings");
        }
    }
}
