package io.millrace.broker.access;

import io.millrace.broker.name.Namespace;
import java.util.Locale;

/**
 * What a caller reads or changes. Topics, groups, queues and transactions are in the namespace of the caller.
 *
 * @param name empty for the cluster
 */
public record Resource(Kind kind, String name) {
    public static final Resource CLUSTER = new Resource(Kind.CLUSTER, "");

    /** All queues at once: it needs a rule for all, and a rule that denies any of them denies it. No queue has this name. */
    public static final Resource EVERY_QUEUE = queue("\0");

    /** All topics and exchanges at once, in the same way. */
    public static final Resource EVERY_TOPIC = topic(EVERY_QUEUE.name());

    /** The names are part of the storage format. */
    public enum Kind {
        TOPIC,
        GROUP,
        QUEUE,
        TRANSACTION,
        CLUSTER,
        NAMESPACE;

        /** Whether a namespace contains the resources of this kind. */
        public boolean isInNamespace() {
            return this != CLUSTER && this != NAMESPACE;
        }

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

    public static Resource transaction(String id) {
        return new Resource(Kind.TRANSACTION, id);
    }

    public static Resource namespace(Namespace namespace) {
        return new Resource(Kind.NAMESPACE, namespace.name());
    }

    /** Returns the namespace whose rules apply to this resource, if a caller in {@code current} names it. */
    Namespace scope(Namespace current) {
        return switch (kind) {
            case TOPIC, GROUP, QUEUE, TRANSACTION -> current;
            case NAMESPACE -> new Namespace(name);
            case CLUSTER -> Namespace.DEFAULT;
        };
    }

    /** Returns a part of the cluster that only administrators manage, such as {@code user/ann}. No rule names it. */
    public static Resource administered(String path) {
        return new Resource(Kind.CLUSTER, path);
    }

    /** Returns the name for messages. */
    public String shownName() {
        return this.equals(EVERY_QUEUE) || this.equals(EVERY_TOPIC) ? "*" : name;
    }

    /** Returns the text for the field {@code resource} of errors: {@code topic/orders}. */
    public String path() {
        return this.equals(CLUSTER) ? "cluster" : kind == Kind.CLUSTER ? name : kind.word() + "/" + shownName();
    }

    @Override
    public String toString() {
        return this.equals(CLUSTER) ? "the cluster" : kind.word() + " " + shownName();
    }
}
