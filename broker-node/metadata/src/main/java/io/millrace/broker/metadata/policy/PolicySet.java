package io.millrace.broker.metadata.policy;

import io.millrace.broker.name.Namespace;
import io.millrace.internal.v1.PolicySetRow;
import io.millrace.management.EffectivePolicy;
import io.millrace.management.EffectivePolicy.Source;
import io.millrace.management.EffectivePolicy.Value;
import io.millrace.management.PolicyDefinition.Kind;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The policies of a namespace. Immutable.
 *
 * @param all in the order of their precedence: by falling priority, and then by name
 * @param hasQuorumDefault a durable queue that is declared without a type becomes a quorum queue
 */
public record PolicySet(List<StoredPolicy> all, boolean hasQuorumDefault) {
    private static final Comparator<StoredPolicy> PRECEDENCE = Comparator.<StoredPolicy>comparingInt(
                    policy -> policy.definition().priority())
            .reversed()
            .thenComparing(StoredPolicy::name)
            .thenComparing(StoredPolicy::kind);

    public static final PolicySet EMPTY = new PolicySet(List.of(), false);

    public PolicySet {
        all = all.stream().sorted(PRECEDENCE).toList();
    }

    public static PolicySet of(PolicySetRow row) {
        return new PolicySet(
                row.getPoliciesList().stream().map(StoredPolicy::new).toList(), row.getQuorumDefault());
    }

    public PolicySetRow row(Namespace namespace) {
        return PolicySetRow.newBuilder()
                .setNamespace(namespace.stored())
                .addAllPolicies(all.stream().map(StoredPolicy::row).toList())
                .setQuorumDefault(hasQuorumDefault)
                .build();
    }

    public long bytes() {
        return all.stream()
                .mapToLong(policy -> policy.row().getSerializedSize())
                .sum();
    }

    public Optional<StoredPolicy> get(Kind kind, String name) {
        return all.stream()
                .filter(policy -> policy.kind() == kind && policy.name().equals(name))
                .findAny();
    }

    /** Returns a copy in which a policy replaces the one of its kind and name. */
    public PolicySet with(StoredPolicy policy) {
        return withAll(List.of(policy));
    }

    public PolicySet withAll(List<StoredPolicy> policies) {
        Map<String, StoredPolicy> byName = new HashMap<>();
        Stream.concat(all.stream(), policies.stream())
                .forEach(policy -> byName.put(StoredPolicy.resource(policy.kind(), policy.name()), policy));
        return new PolicySet(List.copyOf(byName.values()), hasQuorumDefault);
    }

    public PolicySet without(Kind kind, String name) {
        return new PolicySet(
                all.stream()
                        .filter(policy ->
                                policy.kind() != kind || !policy.name().equals(name))
                        .toList(),
                hasQuorumDefault);
    }

    /** Returns the policy of one kind that applies to a queue or an exchange. */
    public Optional<StoredPolicy> choose(Kind kind, PolicyTarget target, String name, PolicyMatcher matcher) {
        return all.stream()
                .filter(policy -> policy.kind() == kind && matcher.matches(policy, target, name))
                .findFirst();
    }

    /** Fails with INVALID_REQUEST if it takes too many steps to find the policies of a queue or an exchange. */
    public void checkName(PolicyTarget target, String name) {
        PolicyMatcher matcher = PolicyMatcher.checking(PolicyMatcher.NAME_STEPS);
        for (Kind kind : Kind.values()) {
            var _ = choose(kind, target, name, matcher);
        }
    }

    /** Returns the merged definitions of a policy and an operator policy. An empty name selects none. */
    public Map<String, @Nullable Object> merged(String policy, String operatorPolicy) {
        Map<String, @Nullable Object> merged = new TreeMap<>();
        get(Kind.POLICY, policy)
                .ifPresent(found -> merged.putAll(found.definition().definition()));
        get(Kind.OPERATOR, operatorPolicy)
                .ifPresent(found -> found.definition().definition().forEach((text, value) -> {
                    Optional<Value> resolved =
                            PolicyKey.find(text).map(key -> key.resolve(null, merged.get(text), value, false));
                    merged.put(text, resolved.isPresent() ? resolved.get().value() : value);
                }));
        return merged;
    }

    /** Returns the rules of an exchange with these arguments. The only possible value is its alternate exchange. */
    public EffectivePolicy ofExchange(String name, Map<String, @Nullable Object> arguments) {
        String policy = choose(
                        Kind.POLICY, PolicyTarget.EXCHANGE, name, PolicyMatcher.applying(PolicyMatcher.NAME_STEPS))
                .map(StoredPolicy::name)
                .orElse("");
        Map<String, @Nullable Object> definition = merged(policy, "");
        PolicyKey key = PolicyKey.ALTERNATE_EXCHANGE;
        Value own = arguments.get(key.argument()) instanceof String alternate
                ? key.value(alternate, Source.ARGUMENT)
                : null;
        Value value = key.resolve(own, definition.get(key.text()), null, false);
        return new EffectivePolicy(policy, "", definition, value == null ? List.of() : List.of(value));
    }
}
