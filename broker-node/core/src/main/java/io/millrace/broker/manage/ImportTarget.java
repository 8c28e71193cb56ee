package io.millrace.broker.manage;

import io.millrace.broker.access.Caller;
import io.millrace.broker.manage.DefinitionFile.Item;
import io.millrace.broker.metadata.topic.NamespaceAdmin;
import io.millrace.broker.name.Namespace;
import io.millrace.management.DefinitionsScope;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** Where and how a definitions file is applied. Thread safe. */
final class ImportTarget {
    enum Mode {
        IMPORT,
        PREVIEW,
        /** A starting broker only adds what is missing, and drops no message. */
        START
    }

    final NamespaceAdmin namespaces;
    final Caller caller;
    final DefinitionsScope scope;
    final Mode mode;

    /** The namespaces that a preview would have created. */
    private final Set<Namespace> planned = ConcurrentHashMap.newKeySet();

    ImportTarget(NamespaceAdmin namespaces, Caller caller, DefinitionsScope scope, Mode mode) {
        this.namespaces = namespaces;
        this.caller = caller;
        this.scope = scope;
        this.mode = mode;
    }

    /** Returns the virtual host to which an item belongs in the file. */
    Namespace origin(Item<?> item) {
        return Objects.requireNonNullElse(item.vhost(), caller.namespace());
    }

    /** Returns the namespace into which an item is imported. */
    Namespace namespace(Item<?> item) {
        return scope == DefinitionsScope.CLUSTER ? origin(item) : caller.namespace();
    }

    /** Returns the caller in that namespace. */
    Caller enter(Item<?> item) {
        Namespace namespace = namespace(item);
        return planned.contains(namespace) ? caller.in(namespace) : namespaces.enter(caller, namespace);
    }

    /** Returns whether the namespace is new. */
    boolean create(Namespace namespace) {
        return mode == Mode.PREVIEW
                ? namespaces.wouldCreate(caller, namespace) && planned.add(namespace)
                : namespaces.createIfMissing(caller, namespace);
    }
}
