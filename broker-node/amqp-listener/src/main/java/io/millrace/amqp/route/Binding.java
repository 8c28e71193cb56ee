package io.millrace.amqp.route;

import io.millrace.broker.metadata.exchange.BindingEntry;
import io.millrace.fields.Fields;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A binding of an exchange. Immutable.
 *
 * @param key the routing key, or a pattern for it
 */
public record Binding(Destination to, String key, Map<String, @Nullable Object> arguments) {
    public static Binding of(BindingEntry entry) {
        return new Binding(
                new Destination(
                        entry.target().kind() == BindingEntry.Kind.QUEUE,
                        entry.target().name()),
                entry.key(),
                Fields.ofSorted(entry.arguments().toByteArray()));
    }

    /** A queue, or another exchange. */
    public record Destination(boolean isQueue, String name) {}
}
