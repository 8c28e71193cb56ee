package io.millrace.broker.access;

import io.millrace.broker.name.Namespace;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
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
     * @param subjects the client's user and roles, as rules name them, and {@link Rule#ANY}
     * @param namespace of the client
     */
    public Decision decide(
            Set<String> subjects, String address, Operation operation, Namespace namespace, Resource resource) {
        Decision decision = decide(subjects, address, operation, applying(resource.scope(namespace), resource));
        return decision.decisive() == null && isImpliedByCluster(operation, resource.kind())
                ? decide(subjects, address, operation, matching(Namespace.DEFAULT, Resource.CLUSTER))
                : decision;
    }

    /** Whether a rule allows one of the subjects something in a namespace. */
    boolean allowsAny(Set<String> subjects, Namespace namespace) {
        Set<String> known = allowed.getOrDefault(namespace, Set.of());
        return subjects.stream().anyMatch(known::contains);
    }

    /** Whether the right to the cluster includes that to each resource of the kind. */
    static boolean isImpliedByCluster(Operation operation, Resource.Kind kind) {
        return switch (kind) {
            case TOPIC -> operation == Operation.CREATE || operation == Operation.DESCRIBE;
            case GROUP, QUEUE -> operation == Operation.DESCRIBE;
            case TRANSACTION, CLUSTER, NAMESPACE -> false;
        };
    }

    private static Decision decide(Set<String> subjects, String address, Operation operation, List<Rule> rules) {
        Predicate<Rule> isForClient = rule -> subjects.contains(rule.subject()) && rule.isFor(address);
        Rule allowing = null;
        for (Rule rule : rules) {
            if (!isForClient.test(rule)) {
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

    /** Whether a rule of any namespace allows one of these subjects something. */
    boolean allowsAnywhere(Set<String> subjects) {
        return allowed.keySet().stream().anyMatch(namespace -> allowsAny(subjects, namespace));
    }
}
