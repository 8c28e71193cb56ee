package io.millrace.broker.access;

import com.google.common.collect.HashMultimap;
import com.google.common.collect.SetMultimap;
import io.millrace.broker.name.Namespace;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The rules in the form in which they are evaluated: by name in a map, and by prefix in a sorted map. What no rule
 * allows is refused, and DENY has precedence over ALLOW. Immutable and pure.
 */
public final class Rules {

    private final Map<Scope, Map<String, List<Rule>>> byName = new HashMap<>();
    private final Map<Scope, TreeMap<String, List<Rule>>> byPrefix = new HashMap<>();
    /** The subjects of the rules that allow something, in each namespace. */
    private final Map<Namespace, Set<String>> allowed = new HashMap<>();

    /** The subjects of rules that have the form of a certificate's subject. */
    private final Map<String, CertificateName> certificates = new HashMap<>();

    /** The ALLOW rules that apply to the certificate that they name, by its subject. */
    private final SetMultimap<String, Rule> certified = HashMultimap.create();

    private record Scope(Namespace namespace, Resource.Kind kind) {}

    /**
     * The answer to a question.
     *
     * @param decisive the rule that denies the operation, else the most specific one that allows it; null: there is none, so it is refused
     */
    public record Decision(boolean isAllowed, @Nullable Rule decisive) {
        static final Decision ADMINISTRATOR = new Decision(true, null);
        public static final Decision NONE = new Decision(false, null);
    }

    public Rules(Collection<Rule> rules) {
        for (Rule rule : rules) {
            if (RuleMarker.of(rule) != null) {
                continue;
            }
            CertificateName certificate = CertificateName.in(rule);
            if (certificate != null && !certificate.user().isEmpty()) {
                certificates.put(rule.subject(), certificate);
                if (rule.effect() == Rule.Effect.ALLOW && rules.contains(RuleMarker.FOR_CERTIFICATE.on(rule))) {
                    certified.put(certificate.text(), rule);
                }
            }
            Scope scope = new Scope(rule.namespace(), rule.kind());
            Map<String, List<Rule>> names = byName.computeIfAbsent(scope, any -> new HashMap<>());
            (rule.isPrefix() ? byPrefix.computeIfAbsent(scope, any -> new TreeMap<>()) : names)
                    .computeIfAbsent(rule.name(), any -> new ArrayList<>())
                    .add(rule);
            if (rule.effect() == Rule.Effect.ALLOW) {
                allowed.computeIfAbsent(rule.namespace(), any -> new HashSet<>())
                        .add(rule.subject());
            } else if (rule.kind() == Resource.Kind.QUEUE || rule.kind() == Resource.Kind.TOPIC) {
                names.computeIfAbsent(Resource.EVERY_QUEUE.name(), any -> new ArrayList<>())
                        .add(rule);
            }
        }
    }

    /**
     * Returns whether a client may do this.
     *
     * @param namespace of the client
     */
    Decision decide(Principal client, Operation operation, Namespace namespace, Resource resource) {
        Decision decision = decide(client, operation, applying(resource.scope(namespace), resource));
        return decision.decisive() == null && isImpliedByCluster(operation, resource.kind())
                ? decide(client, operation, matching(Namespace.DEFAULT, Resource.CLUSTER))
                : decision;
    }

    /** Whether a rule allows a client something, regardless of the rules that deny it. */
    boolean hasAllow(Principal client, Operation operation, Namespace namespace, Resource resource) {
        List<Rule> rules = applying(resource.scope(namespace), resource);
        rules.removeIf(rule -> rule.effect() == Rule.Effect.DENY);
        return decide(client, operation, rules).isAllowed();
    }

    /** Whether a rule allows a client something in a namespace. */
    boolean allowsAny(Principal client, Namespace namespace) {
        Set<String> known = allowed.getOrDefault(namespace, Set.of());
        return client.subjects().stream().anyMatch(known::contains)
                || certified.get(client.certificate()).stream()
                        .anyMatch(rule -> rule.namespace().equals(namespace));
    }

    /** Whether the right to the cluster includes that to each resource of the kind. */
    static boolean isImpliedByCluster(Operation operation, Resource.Kind kind) {
        return switch (kind) {
            case TOPIC -> operation == Operation.CREATE || operation == Operation.DESCRIBE;
            case GROUP, QUEUE -> operation == Operation.DESCRIBE;
            case TRANSACTION, CLUSTER, NAMESPACE -> false;
        };
    }

    private Decision decide(Principal client, Operation operation, List<Rule> rules) {
        Rule allowing = null;
        for (Rule rule : rules) {
            if (!names(rule, client) || !rule.isFor(client.address())) {
                continue;
            }
            if (rule.effect() == Rule.Effect.DENY) {
                if (rule.operation() == operation || rule.operation() == Operation.ALL) {
                    return new Decision(false, rule);
                }
            } else if (allowing == null && rule.operation().includes(operation)) {
                allowing = rule;
            }
        }
        return new Decision(allowing != null, allowing);
    }

    /** An ALLOW applies to a client that is known to be its subject, and a DENY to one that may be. */
    private boolean names(Rule rule, Principal client) {
        if (client.subjects().contains(rule.subject())) {
            return true;
        }
        if (rule.effect() == Rule.Effect.ALLOW) {
            return !client.commonName().isEmpty() && certified.containsEntry(client.certificate(), rule);
        }
        CertificateName denied = client.commonName().isEmpty() ? null : certificates.get(rule.subject());
        if (denied != null && denied.user().equals(client.commonName())) {
            CertificateName shown = CertificateName.parse(client.certificate());
            return shown == null || !denied.contradicts(shown);
        }
        return client.hasUnknownRoles() && rule.subject().startsWith("role:");
    }

    /** Returns the rules for a resource, and those for the namespace that contains it. */
    private List<Rule> applying(Namespace namespace, Resource resource) {
        List<Rule> rules = matching(namespace, resource);
        if (resource.kind().isInNamespace()) {
            rules.addAll(matching(namespace, Resource.namespace(namespace)));
        }
        return rules;
    }

    private List<Rule> matching(Namespace namespace, Resource resource) {
        Scope scope = new Scope(namespace, resource.kind());
        List<Rule> matching =
                new ArrayList<>(byName.getOrDefault(scope, Map.of()).getOrDefault(resource.name(), List.of()));
        TreeMap<String, List<Rule>> prefixes = byPrefix.get(scope);
        if (prefixes == null) {
            return matching;
        }
        String name = resource.name();
        Map.Entry<String, List<Rule>> next = prefixes.floorEntry(name);
        while (next != null) {
            String prefix = next.getKey();
            int common = commonLength(prefix, name);
            if (common == prefix.length()) {
                matching.addAll(next.getValue());
                next = prefixes.lowerEntry(prefix);
            } else {
                // The remaining prefixes of the name are at most as long as what this key has in common with it.
                next = prefixes.floorEntry(name.substring(0, common));
            }
        }
        return matching;
    }

    private static int commonLength(String one, String other) {
        int most = Math.min(one.length(), other.length());
        int length = 0;
        while (length < most && one.charAt(length) == other.charAt(length)) {
            length++;
        }
        return length;
    }

    /** Whether a rule of any namespace allows a client something. */
    boolean allowsAnywhere(Principal client) {
        return allowed.keySet().stream().anyMatch(namespace -> allowsAny(client, namespace));
    }
}
