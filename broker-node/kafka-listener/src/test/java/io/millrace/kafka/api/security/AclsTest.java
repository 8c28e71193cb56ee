package io.millrace.kafka.api.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.broker.access.Rule;
import io.millrace.broker.name.Namespace;
import java.util.List;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.Test;

final class AclsTest {
    private static AclBinding acl(ResourceType type, String name, PatternType pattern, String principal) {
        return new AclBinding(
                new ResourcePattern(type, name, pattern),
                new AccessControlEntry(principal, "*", AclOperation.READ, AclPermissionType.ALLOW));
    }

    @Test
    void oneRuleIsOneAcl() {
        int acls = 0;
        for (Rule.Effect effect : Rule.Effect.values()) {
            for (Resource.Kind kind : Resource.Kind.values()) {
                for (Operation operation : Operation.values()) {
                    for (String subject : new String[] {"*", "user:ann", "role:ops"}) {
                        for (String name : new String[] {"", "orders"}) {
                            for (boolean isPrefix : new boolean[] {true, false}) {
                                Rule rule = new Rule(effect, subject, "10.0.0.1", kind, name, isPrefix, operation);
                                AclBinding acl = rule.fault() == null ? Acls.of(rule) : null;
                                if (acl != null) {
                                    assertThat(Acls.rule(acl, Namespace.DEFAULT))
                                            .isEqualTo(rule);
                                    acls++;
                                }
                            }
                        }
                    }
                }
            }
        }
        // Effects, subjects, operations without MONITOR; three kinds with three names each, and the cluster.
        assertThat(acls).isEqualTo(2 * 3 * 9 * (3 * 3 + 1));
    }

    @Test
    void anAclWithoutEffectReadsBackInAnyNamespace() {
        for (AclOperation operation : List.of(AclOperation.IDEMPOTENT_WRITE, AclOperation.CLUSTER_ACTION)) {
            for (ResourceType type : List.of(ResourceType.CLUSTER, ResourceType.TOPIC)) {
                for (String host : List.of("*", "10.0.0.1")) {
                    AclBinding acl = new AclBinding(
                            new ResourcePattern(type, "kafka-cluster", PatternType.LITERAL),
                            new AccessControlEntry("User:ann", host, operation, AclPermissionType.DENY));
                    Rule rule = Acls.rule(acl, new Namespace("shop"));
                    assertThat(rule.fault()).isNull();
                    assertThat(rule.namespace().name()).isEqualTo("shop");
                    assertThat(Acls.of(rule)).isEqualTo(acl);
                }
            }
        }
    }

    @Test
    void hasTheNamesOfKafka() {
        assertThat(Acls.of(new Rule(Rule.Effect.ALLOW, "*", "*", Resource.Kind.TOPIC, "", true, Operation.READ)))
                .isEqualTo(acl(ResourceType.TOPIC, "*", PatternType.LITERAL, "User:*"));
        assertThat(Acls.of(
                        new Rule(Rule.Effect.ALLOW, "user:ann", "*", Resource.Kind.CLUSTER, "", false, Operation.READ)))
                .isEqualTo(acl(ResourceType.CLUSTER, "kafka-cluster", PatternType.LITERAL, "User:ann"));
        assertThat(Acls.of(
                        new Rule(Rule.Effect.ALLOW, "user:ann", "*", Resource.Kind.QUEUE, "q", false, Operation.READ)))
                .isNull();
    }

    @Test
    void refusesWhatIsNoRule() {
        for (AclBinding acl : new AclBinding[] {
            acl(ResourceType.USER, "ann", PatternType.LITERAL, "User:ann"),
            acl(ResourceType.CLUSTER, "other", PatternType.LITERAL, "User:ann"),
            acl(ResourceType.TOPIC, "a\nb", PatternType.LITERAL, "User:ann"),
            acl(ResourceType.TOPIC, "a", PatternType.LITERAL, "ann"),
        }) {
            assertThatIllegalArgumentException().isThrownBy(() -> Acls.rule(acl, Namespace.DEFAULT));
        }
    }
}
