package io.millrace.broker.name;

/**
 * The name of a topic, group or queue, with its namespace. It is unique in the cluster. A value.
 *
 * @param name as the clients in the namespace know it
 */
public record QualifiedName(Namespace namespace, String name) {
    private static final char SEPARATOR = '\0';

    /** Returns the name that has this {@link #key}. */
    public static QualifiedName ofKey(String key) {
        int separator = key.indexOf(SEPARATOR);
        return separator < 0
                ? Namespace.DEFAULT.qualify(key)
                : new Namespace(key.substring(0, separator)).qualify(key.substring(separator + 1));
    }

    /**
     * Returns the text under which data shards store a group. It is part of the storage format. It is unique for valid
     * names only, which have no control characters.
     */
    public String key() {
        return namespace.isDefault() ? name : namespace.name() + SEPARATOR + name;
    }

    /** Returns the name for logs: {@code acme/orders}, and {@code orders} in the default namespace. */
    @Override
    public String toString() {
        return namespace.isDefault() ? name : namespace + "/" + name;
    }
}
