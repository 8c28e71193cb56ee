package io.millrace.broker.metadata.exchange;

import io.millrace.broker.metadata.policy.PolicySet;
import io.millrace.broker.name.Namespace;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/**
 * All namespaces. The default one always exists. Immutable.
 *
 * @param exchanges of each namespace
 * @param policies of the namespaces that have any
 */
public record NamespaceSet(Map<Namespace, ExchangeSet> exchanges, Map<Namespace, PolicySet> policies) {
    public static final NamespaceSet ONLY_DEFAULT =
            new NamespaceSet(Map.of(Namespace.DEFAULT, ExchangeSet.EMPTY), Map.of());

    public NamespaceSet {
        exchanges = Map.copyOf(exchanges);
        policies = Map.copyOf(policies);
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
        return new NamespaceSet(all, policies);
    }

    public NamespaceSet without(Namespace namespace) {
        Map<Namespace, ExchangeSet> all = new HashMap<>(exchanges);
        all.remove(namespace);
        return new NamespaceSet(all, withPolicies(namespace, PolicySet.EMPTY).policies);
    }

    public PolicySet policies(Namespace namespace) {
        return policies.getOrDefault(namespace, PolicySet.EMPTY);
    }

    public NamespaceSet withPolicies(Namespace namespace, PolicySet next) {
        Map<Namespace, PolicySet> all = new HashMap<>(policies);
        all.put(namespace, next);
        all.remove(namespace, PolicySet.EMPTY);
        return new NamespaceSet(exchanges, all);
    }
}
