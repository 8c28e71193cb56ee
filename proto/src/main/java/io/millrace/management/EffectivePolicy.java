package io.millrace.management;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The rules that apply to a queue or an exchange, and their sources.
 *
 * @param policy the name of its policy, or an empty string
 * @param operatorPolicy the name of its operator policy, or an empty string
 * @param definition the merged definitions of these two
 * @param values the values in force, which also depend on arguments and altered settings
 */
public record EffectivePolicy(
        String policy, String operatorPolicy, Map<String, @Nullable Object> definition, List<Value> values) {
    public static final EffectivePolicy NONE = new EffectivePolicy("", "", Map.of(), List.of());

    /** Where a value comes from. */
    public enum Source {
        ARGUMENT,
        /** An import has converted a policy to an argument. */
        IMPORTED,
        /** The queue's settings were changed after its declaration. */
        ALTERED,
        POLICY,
        OPERATOR_POLICY;

        public boolean isPolicy() {
            return this == POLICY || this == OPERATOR_POLICY;
        }
    }

    /**
     * The value of one policy key.
     *
     * @param value a {@link String} or a {@link Long}; a negative number means unlimited
     */
    public record Value(String key, Object value, Source source) {}

    /** Returns a source as the tools show it, such as {@code policy orders}. */
    public String describe(Source source) {
        return switch (source) {
            case ARGUMENT -> "argument";
            case IMPORTED -> "imported argument";
            case ALTERED -> "queue alter";
            case POLICY -> "policy " + policy;
            case OPERATOR_POLICY -> "operator policy " + operatorPolicy;
        };
    }
}
