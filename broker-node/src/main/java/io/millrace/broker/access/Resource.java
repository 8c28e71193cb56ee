package io.millrace.broker.access;

import java.util.Locale;

/**
 * What a caller reads or changes.
 *
 * @param name empty for the cluster
 */
public record Resource(Kind kind, String name) {
    public static final Resource CLUSTER = new Resource(Kind.CLUSTER, "");

    /** All queues at once: it needs a rule for all, and a rule that denies any of them denies it. No queue has this name. */
    public static final Resource EVERY_QUEUE = queue("*");

    /** The names are part of the storage format. */
    public enum Kind {
        TOPIC,
        GROUP,
        QUEUE,
        TRANSACTION,
        CLUSTER;

        /** Returns the word for messages and commands. */
        public String word() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    public static Resource topic(String name) {
        return new Resource(Kind.TOPIC, name);
    }

    public static Resource group(String name) {
        return new Resource(Kind.GROUP, name);
    }

    public static Resource queue(String name) {
        return new Resource(Kind.QUEUE, name);
    }

    /** Returns a part of the cluster that only administrators manage, such as {@code user/ann}. No rule names it. */
    public static Resource administered(String path) {
        return new Resource(Kind.CLUSTER, path);
    }

    /** Returns the text for the field {@code resource} of errors: {@code topic/orders}. */
    public String path() {
        return this.equals(CLUSTER) ? "cluster" : kind == Kind.CLUSTER ? name : kind.word() + "/" + name;
    }

    @Override
    public String toString() {
        return this.equals(CLUSTER) ? "the cluster" : kind.word() + " " + name;
    }
}
