package io.millrace.kafka.api.security;

import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.broker.access.Rule;
import io.millrace.broker.access.RuleMarker;
import io.millrace.broker.name.Namespace;
import java.util.Locale;
import java.util.Map;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.jspecify.annotations.Nullable;

/** Converts rules to Kafka's ACLs, and back. One rule is one ACL. Pure. */
public final class Acls {
    private static final String CLUSTER = "kafka-cluster";

    private static final Map<Resource.Kind, ResourceType> TYPES = Map.of(
            Resource.Kind.TOPIC, ResourceType.TOPIC,
            Resource.Kind.GROUP, ResourceType.GROUP,
            Resource.Kind.TRANSACTION, ResourceType.TRANSACTIONAL_ID,
            Resource.Kind.CLUSTER, ResourceType.CLUSTER);

    private Acls() {}

    /** Returns the ACL of a rule; null: Kafka does not know such a resource or operation. */
    static @Nullable AclBinding of(Rule rule) {
        RuleMarker marker = RuleMarker.of(rule);
        if (marker == null) {
            return rule.operation() == Operation.MONITOR
                    ? null
                    : of(
                            rule,
                            TYPES.get(rule.kind()),
                            AclOperation.valueOf(rule.operation().name()));
        }
        return marker == RuleMarker.FOR_CERTIFICATE
                ? null
                : of(
                        RuleMarker.unmarked(rule),
                        TYPES.getOrDefault(rule.kind(), ResourceType.CLUSTER),
                        AclOperation.valueOf(marker.name()));
    }

    private static @Nullable AclBinding of(Rule rule, @Nullable ResourceType type, AclOperation operation) {
        // For Kafka the literal name * stands for all.
        boolean isStar = !rule.isPrefix() && rule.name().equals(Rule.ANY);
        if (type == null || isStar) {
            return null;
        }
        boolean isAll = rule.isPrefix() && rule.name().isEmpty();
        String name = type == ResourceType.CLUSTER ? CLUSTER : isAll ? Rule.ANY : rule.name();
        return new AclBinding(
                new ResourcePattern(type, name, rule.isPrefix() && !isAll ? PatternType.PREFIXED : PatternType.LITERAL),
                new AccessControlEntry(
                        principal(rule.subject()),
                        rule.address(),
                        operation,
                        AclPermissionType.valueOf(rule.effect().name())));
    }

    /** Returns {@code User:ann} for {@code user:ann}, and {@code User:*} for every user. */
    private static String principal(String subject) {
        return subject.equals(Rule.ANY)
                ? "User:*"
                : subject.substring(0, 1).toUpperCase(Locale.ROOT) + subject.substring(1);
    }

    private static String subject(String principal) {
        return principal.equals("User:*")
                ? Rule.ANY
                : principal.substring(0, Math.min(1, principal.length())).toLowerCase(Locale.ROOT)
                        + principal.substring(Math.min(1, principal.length()));
    }

    /**
     * Returns whether an ACL has no effect: every user may write with an idempotent producer, and brokers prove
     * themselves by certificates.
     */
    public static boolean isWithoutEffect(AclBinding acl) {
        return acl.entry().operation() == AclOperation.IDEMPOTENT_WRITE
                || acl.entry().operation() == AclOperation.CLUSTER_ACTION;
    }

    /**
     * Returns the rule of an ACL of a client in this namespace.
     *
     * @throws IllegalArgumentException there is no such rule
     */
    public static Rule rule(AclBinding acl, Namespace namespace) {
        ResourcePattern pattern = acl.pattern();
        Resource.Kind kind = TYPES.entrySet().stream()
                .filter(each -> each.getValue() == pattern.resourceType())
                .map(Map.Entry::getKey)
                .findAny()
                .orElseThrow(() -> new IllegalArgumentException(
                        "ACLs are not supported for the resource type " + pattern.resourceType() + "."));
        boolean isPrefixed = pattern.patternType() == PatternType.PREFIXED;
        if (!isPrefixed && pattern.patternType() != PatternType.LITERAL) {
            throw new IllegalArgumentException("The pattern type must be LITERAL or PREFIXED.");
        }
        if (kind == Resource.Kind.CLUSTER && !pattern.name().equals(CLUSTER)) {
            throw new IllegalArgumentException("The name of the cluster resource must be " + CLUSTER + ".");
        }
        boolean isListedOnly = isWithoutEffect(acl);
        if (kind == Resource.Kind.CLUSTER && !namespace.isDefault() && !isListedOnly) {
            throw new IllegalArgumentException("Only users in the default namespace can manage cluster ACLs.");
        }
        boolean isAll = !isPrefixed && pattern.name().equals(Rule.ANY);
        String name = isAll || kind == Resource.Kind.CLUSTER ? "" : pattern.name();
        if (kind == Resource.Kind.CLUSTER && isListedOnly && !isPrefixed) {
            // It grants nothing in the cluster, so the users who manage the ACLs of a namespace may add it.
            kind = Resource.Kind.NAMESPACE;
            name = namespace.name();
        }
        Rule rule = new Rule(
                effect(acl.entry().permissionType()),
                subject(acl.entry().principal()),
                acl.entry().host(),
                namespace,
                kind,
                name,
                isAll || isPrefixed,
                // No release lists a rule for MONITOR as an ACL of its own.
                isListedOnly ? Operation.MONITOR : operation(acl.entry().operation()));
        String fault = RuleMarker.of(rule) == null ? rule.fault() : "The host must be an IP address or *.";
        if (fault != null) {
            throw new IllegalArgumentException(fault);
        }
        return isListedOnly ? RuleMarker.valueOf(acl.entry().operation().name()).on(rule) : rule;
    }

    private static Rule.Effect effect(AclPermissionType type) {
        return switch (type) {
            case ALLOW -> Rule.Effect.ALLOW;
            case DENY -> Rule.Effect.DENY;
            default -> throw new IllegalArgumentException("The permission type must be ALLOW or DENY.");
        };
    }

    private static Operation operation(AclOperation operation) {
        return switch (operation) {
            case ALL, READ, WRITE, CREATE, DELETE, ALTER, DESCRIBE, DESCRIBE_CONFIGS, ALTER_CONFIGS ->
                Operation.valueOf(operation.name());
            default ->
                throw new IllegalArgumentException("ACLs are not supported for the operation " + operation + ".");
        };
    }
}
