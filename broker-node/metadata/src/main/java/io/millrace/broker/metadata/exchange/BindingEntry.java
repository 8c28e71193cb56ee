package io.millrace.broker.metadata.exchange;

import com.google.protobuf.ByteString;

/**
 * A binding of an exchange to a queue or to another exchange. Immutable.
 *
 * @param key the routing key, or a pattern for it
 * @param arguments a table, encoded by the protocol's front-end in one form for each content
 */
public record BindingEntry(Target target, String key, ByteString arguments) {
    /** Where a binding leads. */
    public record Target(Kind kind, String name) {
        public static Target queue(String name) {
            return new Target(Kind.QUEUE, name);
        }

        public static Target exchange(String name) {
            return new Target(Kind.EXCHANGE, name);
        }
    }

    /** The kinds of targets. */
    public enum Kind {
        QUEUE,
        EXCHANGE
    }
}
