package io.millrace.management;

import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A queue, as it is declared.
 *
 * @param policyArguments the arguments that come from an imported policy; clients need not repeat them
 */
public record QueueDefinition(
        String name,
        boolean durable,
        boolean autoDelete,
        Kind kind,
        Map<String, @Nullable Object> arguments,
        Set<String> policyArguments) {
    public static final String TYPE_ARGUMENT = "x-queue-type";

    /** Only shared queues can be declared and exported. */
    public enum Kind {
        SHARED,
        /** Belongs to one connection. */
        EXCLUSIVE,
        /** Created through the queue API, with settings that arguments cannot express. */
        NATIVE
    }

    /** Creates the definition of a shared queue. */
    public QueueDefinition(String name, boolean durable, boolean autoDelete, Map<String, @Nullable Object> arguments) {
        this(name, durable, autoDelete, Kind.SHARED, arguments, Set.of());
    }

    /** Returns RabbitMQ's queue type. */
    public String type() {
        return arguments.get(TYPE_ARGUMENT) instanceof String type ? type : "classic";
    }
}
