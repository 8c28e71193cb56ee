package io.millrace.management.wire;

import io.millrace.management.ChangeImpact;
import io.millrace.management.EffectivePolicy;
import io.millrace.management.EffectivePolicy.Source;
import io.millrace.management.PolicyDefinition;
import io.millrace.management.PolicyDefinition.Kind;
import io.millrace.v1.DescribeEffectivePolicyResponse;
import io.millrace.v1.EffectiveSource;
import io.millrace.v1.EffectiveValue;
import io.millrace.v1.PlanChangeResponse;
import io.millrace.v1.PolicyInfo;
import io.millrace.v1.TableField;
import java.util.List;

/** Converts policies, their effective values and the impact of their changes. Pure. */
public final class PolicyWire {
    /** The error of PlanChange for a request without a change. A broker also answers so if it does not know the change. */
    public static final String NO_CHANGE = "The request must contain a change.";

    private PolicyWire() {}

    public static Kind kind(boolean isOperator) {
        return isOperator ? Kind.OPERATOR : Kind.POLICY;
    }

    public static PolicyInfo encode(PolicyDefinition policy) {
        return PolicyInfo.newBuilder()
                .setName(policy.name())
                .setOperator(policy.kind() == Kind.OPERATOR)
                .setPattern(policy.pattern())
                .setApplyTo(policy.applyTo())
                .setPriority(policy.priority())
                .addAllDefinition(TableWire.encode(policy.definition()))
                .build();
    }

    public static PlanChangeResponse encode(ChangeImpact impact) {
        return PlanChangeResponse.newBuilder()
                .setQueues(impact.queues())
                .setDropped(impact.dropped())
                .setDeadLettered(impact.deadLettered())
                .setExact(impact.isExact())
                .addAllWarnings(impact.warnings())
                .addAllEffects(impact.effects())
                .setRepeatsMessages(impact.repeatsMessages())
                .build();
    }

    public static DescribeEffectivePolicyResponse encode(EffectivePolicy effective) {
        return DescribeEffectivePolicyResponse.newBuilder()
                .setPolicy(effective.policy())
                .setOperatorPolicy(effective.operatorPolicy())
                .addAllDefinition(TableWire.encode(effective.definition()))
                .addAllValues(
                        effective.values().stream().map(PolicyWire::encode).toList())
                .build();
    }

    private static EffectiveValue encode(EffectivePolicy.Value value) {
        EffectiveSource source = switch (value.source()) {
            case ARGUMENT -> EffectiveSource.FROM_ARGUMENT;
            case IMPORTED -> EffectiveSource.FROM_IMPORT;
            case ALTERED -> EffectiveSource.FROM_ALTER;
            case POLICY -> EffectiveSource.FROM_POLICY;
            case OPERATOR_POLICY -> EffectiveSource.FROM_OPERATOR_POLICY;
        };
        return EffectiveValue.newBuilder()
                .setField(TableWire.field(value.key(), value.value()))
                .setSource(source)
                .build();
    }

    public static PolicyDefinition decode(PolicyInfo wire) {
        return new PolicyDefinition(
                kind(wire.getOperator()),
                wire.getName(),
                wire.getPattern(),
                wire.getApplyTo().isEmpty() ? "all" : wire.getApplyTo(),
                wire.getPriority(),
                TableWire.decode(wire.getDefinitionList()));
    }

    public static ChangeImpact decode(PlanChangeResponse wire) {
        return new ChangeImpact(
                wire.getQueues(),
                wire.getDropped(),
                wire.getDeadLettered(),
                wire.getExact(),
                List.copyOf(wire.getWarningsList()),
                List.copyOf(wire.getEffectsList()),
                wire.getRepeatsMessages());
    }

    public static EffectivePolicy decode(DescribeEffectivePolicyResponse wire) {
        return new EffectivePolicy(
                wire.getPolicy(),
                wire.getOperatorPolicy(),
                TableWire.decode(wire.getDefinitionList()),
                wire.getValuesList().stream().map(PolicyWire::decode).toList());
    }

    private static EffectivePolicy.Value decode(EffectiveValue wire) {
        Source source = switch (wire.getSource()) {
            case FROM_ARGUMENT, EFFECTIVE_SOURCE_UNSPECIFIED, UNRECOGNIZED -> Source.ARGUMENT;
            case FROM_IMPORT -> Source.IMPORTED;
            case FROM_ALTER -> Source.ALTERED;
            case FROM_POLICY -> Source.POLICY;
            case FROM_OPERATOR_POLICY -> Source.OPERATOR_POLICY;
        };
        TableField field = wire.getField();
        return new EffectivePolicy.Value(
                field.getName(), field.hasInteger() ? (Object) field.getInteger() : field.getText(), source);
    }
}
