package io.millrace.management;

import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A policy, which configures the present and future AMQP queues and exchanges of a namespace by their names.
 *
 * @param pattern a regular expression that must match a part of the name
 * @param applyTo {@code all}, {@code queues}, {@code classic_queues}, {@code quorum_queues} or {@code exchanges}
 * @param priority of the matching policies of one kind, only the one with the highest priority applies
 * @param definition RabbitMQ's keys, such as {@code max-length}, with their values
 */
public record PolicyDefinition(
        Kind kind,
        String name,
        String pattern,
        String applyTo,
        int priority,
        Map<String, @Nullable Object> definition) {
    /** A queue can have one policy of each kind. */
    public enum Kind {
        POLICY,
        /** Sets upper limits for queues. Only administrators manage it. */
        OPERATOR;

        /** Returns the term for messages. */
        public String text() {
            return this == POLICY ? "policy" : "operator policy";
        }
    }

    public PolicyDefinition {
        definition = Collections.unmodifiableMap(new TreeMap<>(definition));
    }
}
