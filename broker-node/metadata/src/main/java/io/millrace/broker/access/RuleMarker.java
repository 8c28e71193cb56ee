package io.millrace.broker.access;

import org.jspecify.annotations.Nullable;

/**
 * Marks a stored rule that neither allows nor denies anything by itself. The marker is a prefix of the rule's address.
 * Every release can store such an address, and no client has it. The prefixes are part of the storage format.
 */
public enum RuleMarker {
    /** The rule is Kafka's ACL for IdempotentWrite, which is only listed. */
    IDEMPOTENT_WRITE("..1"),
    /** The rule is Kafka's ACL for ClusterAction, which is only listed. */
    CLUSTER_ACTION("..2"),
    /** The same ALLOW rule without the marker also applies to the certificate whose subject it names. */
    FOR_CERTIFICATE("..3");

    private static final int LENGTH = 3;

    private final String prefix;

    RuleMarker(String prefix) {
        this.prefix = prefix;
    }

    /** Returns null for an ordinary rule. */
    public static @Nullable RuleMarker of(Rule rule) {
        for (RuleMarker marker : values()) {
            if (rule.address().startsWith(marker.prefix)) {
                return marker;
            }
        }
        return null;
    }

    /** Returns an ordinary rule with this marker. */
    public Rule on(Rule rule) {
        return rule.withAddress(prefix + (rule.address().equals(Rule.ANY) ? "" : rule.address()));
    }

    /** Returns a rule without its marker, if it has one. */
    public static Rule unmarked(Rule rule) {
        if (of(rule) == null) {
            return rule;
        }
        return rule.withAddress(
                rule.address().length() == LENGTH ? Rule.ANY : rule.address().substring(LENGTH));
    }
}
