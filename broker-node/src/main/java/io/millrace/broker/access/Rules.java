package io.millrace.broker.access;

import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumMap;
import java.util.HashMap;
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
    public static final Rules NONE = new Rules(List.of());

    private final Map<Resource, List<Rule>> byName = new HashMap<>();
    private final Map<Resource.Kind, TreeMap<String, List<Rule>>> byPrefix = new EnumMap<>(Resource.Kind.class);

    /**
     * The answer to a question.
     *
     * @param decisive the rule that allows or denies the operation; null: there is none, so it is refused
     */
    public record Decision(boolean isAllowed, @Nullable Rule decisive) {
        static final Decision ADMINISTRATOR = new Decision(true, null);
        static final Decision NONE = new Decision(false, null);
    }

    public Rules(Collection<Rule> rules) {
        for (Rule rule : rules) {
            (rule.isPrefix()
                            ? byPrefix.computeIfAbsent(rule.kind(), kind -> new TreeMap<>())
                                    .computeIfAbsent(rule.name(), name -> new ArrayList<>())
                            : byName.computeIfAbsent(
                                    new Resource(rule.kind(), rule.name()), resource -> new ArrayList<>()))
                    .add(rule);
            if (rule.effect() == Rule.Effect.DENY && rule.kind() == Resource.Kind.QUEUE) {
                byName.computeIfAbsent(Resource.EVERY_QUEUE, resource -> new ArrayList<>())
                        .add(rule);
            }
        }
    }

    /**
     * Returns whether a client may do this.
     *
     * @param subjects the client's user and roles, as rules name them, and {@link Rule#ANY}
     */
    public Decision decide(Set<String> subjects, String address, Operation operation, Resource resource) {
        Decision decision = decideHere(subjects, address, operation, resource);
        return decision.decisive() == null && isImpliedByCluster(operation, resource.kind())
                ? decideHere(subjects, address, operation, Resource.CLUSTER)
                : decision;
    }

    /** Whether the right to the cluster includes that to each resource of the kind. */
    static boolean isImpliedByCluster(Operation operation, Resource.Kind kind) {
        return switch (kind) {
            case TOPIC -> operation == Operation.CREATE || operation == Operation.DESCRIBE;
            case GROUP, QUEUE -> operation == Operation.DESCRIBE;
            case TRANSACTION, CLUSTER -> false;
        };
    }

    private Decision decideHere(Set<String> subjects, String address, Operation operation, Resource resource) {
        Predicate<Rule> isForClient = rule -> subjects.contains(rule.subject()) && rule.isFor(address);
        Rule allowing = null;
        for (Rule rule : matching(resource)) {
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

    private List<Rule> matching(Resource resource) {
        List<Rule> matching = new ArrayList<>(byName.getOrDefault(resource, List.of()));
        TreeMap<String, List<Rule>> prefixes = byPrefix.get(resource.kind());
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
}
