package io.millrace.broker.metadata.exchange;

import io.millrace.broker.name.Namespace;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/**
 * All namespaces. The default one always exists. Immutable.
 *
 * @param exchanges of each namespace
 */
public record NamespaceSet(Map<Namespace, ExchangeSet> exchanges) {
    public static final NamespaceSet ONLY_DEFAULT = new NamespaceSet(Map.of(Namespace.DEFAULT, ExchangeSet.EMPTY));

    public NamespaceSet {
        exchanges = Map.copyOf(exchanges);
    }

    public boolean contains(Namespace namespace) {
        return exchanges.containsKey(namespace);
    }

    /** Returns the namespaces, in no order. */
    public Set<Namespace> all() {
        return exchanges.keySet();
    }

    /** Returns the exchanges of a namespace; only the built-in ones if it does not exist. */
    public ExchangeSet exchanges(Namespace namespace) {
        return exchanges.getOrDefault(namespace, ExchangeSet.EMPTY);
    }

    /** Returns a copy in which a namespace exists, and has these exchanges. */
    public NamespaceSet with(Namespace namespace, ExchangeSet next) {
        Map<Namespace, ExchangeSet> all = new HashMap<>(exchanges);
        all.put(namespace, next);
        return new NamespaceSet(all);
    }

    public NamespaceSet without(Namespace namespace) {
        Map<Namespace, ExchangeSet> all = new HashMap<>(exchanges);
        all.remove(namespace);
        return new NamespaceSet(all);
    }
}
