package io.millrace.broker.metadata.policy;

import com.google.common.base.Ascii;
import com.google.common.base.Utf8;
import com.google.protobuf.ByteString;
import io.millrace.broker.name.NamePattern;
import io.millrace.error.ErrorCode;
import io.millrace.error.FaultException;
import io.millrace.fields.Fields;
import io.millrace.internal.v1.PolicyRow;
import io.millrace.management.PolicyDefinition;
import io.millrace.management.PolicyDefinition.Kind;
import io.millrace.protocol.Faults;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A valid policy, prepared for matching. Immutable; the checks are part of the storage format. */
public final class StoredPolicy {
    private static final int MAX_BYTES = 4 << 10;

    private final PolicyDefinition definition;
    private final PolicyRow row;
    private final NamePattern pattern;
    private final List<PolicyTarget> targets;

    /** Reads a row. Faults: as for {@link #of}. */
    public StoredPolicy(PolicyRow row) {
        this.row = row;
        this.definition = new PolicyDefinition(
                row.getOperator() ? Kind.OPERATOR : Kind.POLICY,
                row.getName(),
                row.getPattern(),
                row.getApplyTo(),
                row.getPriority(),
                Fields.ofSorted(row.getDefinition().toByteArray()));
        check(definition);
        this.pattern = new NamePattern(row.getPattern(), false);
        this.targets = Stream.of(PolicyTarget.values())
                .filter(target -> target.accepts(definition))
                .toList();
    }

    /** Checks a client's policy. Faults: INVALID_CONFIG for an unknown key, and otherwise INVALID_REQUEST. */
    public static StoredPolicy of(PolicyDefinition wanted) {
        Map<String, @Nullable Object> values = new TreeMap<>();
        wanted.definition()
                .forEach((key, value) ->
                        values.put(key, value instanceof Integer number ? (Object) number.longValue() : value));
        check(new PolicyDefinition(
                wanted.kind(), wanted.name(), wanted.pattern(), wanted.applyTo(), wanted.priority(), values));
        PolicyRow row = PolicyRow.newBuilder()
                .setOperator(wanted.kind() == Kind.OPERATOR)
                .setName(wanted.name())
                .setPattern(wanted.pattern())
                .setApplyTo(wanted.applyTo())
                .setPriority(wanted.priority())
                .setDefinition(ByteString.copyFrom(Fields.sorted(values)))
                .build();
        if (row.getSerializedSize() > MAX_BYTES) {
            throw invalid(wanted, "The policy is larger than " + MAX_BYTES + " bytes. Shorten it.");
        }
        return new StoredPolicy(row);
    }

    private static void check(PolicyDefinition policy) {
        String name = policy.name();
        if (name.isBlank()
                || name.codePoints()
                        .anyMatch(c -> Character.isISOControl(c) || Character.getType(c) == Character.SURROGATE)
                || Utf8.encodedLength(name) > PolicyKey.MAX_NAME_BYTES) {
            throw Faults.invalid(
                    "",
                    "The name of a policy must have 1 to " + PolicyKey.MAX_NAME_BYTES
                            + " bytes, and no control characters.");
        }
        if (!PolicyTarget.APPLY_TO.contains(policy.applyTo())) {
            throw invalid(policy, "'apply-to' must be one of " + String.join(", ", PolicyTarget.APPLY_TO) + ".");
        }
        if (policy.kind() == Kind.OPERATOR && policy.applyTo().equals("exchanges")) {
            throw invalid(policy, "An operator policy applies only to queues.");
        }
        if (policy.definition().isEmpty()) {
            throw invalid(policy, "The definition is empty. Set at least one key, such as max-length.");
        }
        policy.definition().forEach((key, value) -> check(policy, key, value));
    }

    private static void check(PolicyDefinition policy, String text, @Nullable Object value) {
        if (!PolicyKey.isAccepted(text)) {
            throw Faults.failed(
                    ErrorCode.INVALID_CONFIG,
                    resource(policy.kind(), policy.name()),
                    "'" + Ascii.truncate(text, 64, "...") + "' is not a policy key. Use "
                            + Stream.of(PolicyKey.values()).map(PolicyKey::text).collect(Collectors.joining(", "))
                            + ".");
        }
        PolicyKey key = PolicyKey.find(text).orElse(null);
        if (key != null && policy.kind() == Kind.OPERATOR && !key.isForOperators()) {
            throw invalid(policy, "An operator policy cannot set '" + text + "'. Use an ordinary policy.");
        }
        boolean isPlain = value instanceof String
                || value instanceof Long
                || (value instanceof List<?> list && list.stream().allMatch(String.class::isInstance));
        String expected =
                key != null ? key.expectation(value) : isPlain ? null : "a string, an integer or a list of strings";
        if (expected != null) {
            throw invalid(policy, "'" + text + "' must be " + expected + ".");
        }
    }

    private static FaultException invalid(PolicyDefinition policy, String message) {
        return Faults.invalid(resource(policy.kind(), policy.name()), message);
    }

    /** Returns the name of a policy in faults and in the audit log. */
    public static String resource(Kind kind, String name) {
        return kind.text().replace(' ', '-') + "/" + name;
    }

    public PolicyDefinition definition() {
        return definition;
    }

    public PolicyRow row() {
        return row;
    }

    public Kind kind() {
        return definition.kind();
    }

    public String name() {
        return definition.name();
    }

    public @Nullable Object get(PolicyKey key) {
        return definition.definition().get(key.text());
    }

    public boolean appliesTo(PolicyTarget target) {
        return targets.contains(target);
    }

    NamePattern pattern() {
        return pattern;
    }

    /** Returns sentences about the parts of the policy that do less than they seem to. */
    public List<String> warnings() {
        List<String> warnings = new ArrayList<>();
        List<String> ignored = PolicyKey.ignored(definition.definition());
        if (!ignored.isEmpty()) {
            warnings.add(
                    "These keys of '" + name() + "' have no effect in Millrace: " + String.join(", ", ignored) + ".");
        }
        for (PolicyTarget target : PolicyTarget.values()) {
            if (target.isSelectedBy(definition) && !appliesTo(target)) {
                warnings.add("The policy '" + name() + "' does not apply to " + target.plural()
                        + ", because they do not support " + String.join(", ", target.foreignKeys(definition)) + ".");
            }
        }
        return warnings;
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof StoredPolicy policy && row.equals(policy.row);
    }

    @Override
    public int hashCode() {
        return row.hashCode();
    }

    @Override
    public String toString() {
        return "pattern=" + definition.pattern() + " apply-to=" + definition.applyTo() + " priority="
                + definition.priority() + " definition=" + definition.definition();
    }
}
