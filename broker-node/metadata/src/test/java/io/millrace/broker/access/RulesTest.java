package io.millrace.broker.access;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.name.Namespace;
import io.millrace.testing.Seeds;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;

final class RulesTest {
    private static final String ADDRESS = "10.0.0.7";
    private static final List<String> NAMES = List.of("", "a", "ab", "abc", "abd", "b", "ba", "a.b", "a.bc", "z");

    private static Rule rule(Rule.Effect effect, Operation operation, Resource.Kind kind, String name, boolean prefix) {
        return new Rule(effect, "user:ann", Rule.ANY, kind, name, prefix, operation);
    }

    private static Rule allow(Operation operation, String topic) {
        return rule(Rule.Effect.ALLOW, operation, Resource.Kind.TOPIC, topic, false);
    }

    private static boolean allows(List<Rule> rules, Operation operation, Resource resource) {
        return new Rules(rules)
                .decide(new Principal(Set.of("*", "user:ann"), ADDRESS), operation, Namespace.DEFAULT, resource)
                .isAllowed();
    }

    @Test
    void refusesWhatNoRuleAllows() {
        assertThat(allows(List.of(allow(Operation.READ, "orders")), Operation.READ, Resource.topic("order")))
                .isFalse();
        assertThat(allows(List.of(allow(Operation.READ, "orders")), Operation.READ, Resource.group("orders")))
                .isFalse();
    }

    @Test
    void readingIncludesDescribingButDenyingItDoesNot() {
        Rule deny = rule(Rule.Effect.DENY, Operation.READ, Resource.Kind.TOPIC, "orders", false);
        List<Rule> rules = List.of(allow(Operation.READ, "orders"), deny);
        assertThat(allows(rules, Operation.READ, Resource.topic("orders"))).isFalse();
        assertThat(allows(rules, Operation.DESCRIBE, Resource.topic("orders"))).isTrue();
    }

    @Test
    void theRightToTheClusterCountsForTopics() {
        List<Rule> rules = List.of(
                rule(Rule.Effect.ALLOW, Operation.CREATE, Resource.Kind.CLUSTER, "", false),
                rule(Rule.Effect.ALLOW, Operation.DESCRIBE, Resource.Kind.CLUSTER, "", false));
        assertThat(allows(rules, Operation.CREATE, Resource.topic("new"))).isTrue();
        assertThat(allows(rules, Operation.CREATE, Resource.queue("new"))).isFalse();
        assertThat(allows(rules, Operation.DESCRIBE, Resource.group("readers"))).isTrue();
        assertThat(allows(rules, Operation.READ, Resource.topic("new"))).isFalse();
    }

    @Test
    void anAddressMatchesInEverySpelling() {
        Rules rules = new Rules(List.of(
                new Rule(Rule.Effect.ALLOW, "*", "2001:DB8::7", Resource.Kind.TOPIC, "a", false, Operation.READ)));

        assertThat(List.of("2001:db8:0:0:0:0:0:7", "2001:db8:0:0:0:0:0:7%2", "2001:db8:0:0:0:0:0:8", ADDRESS, ""))
                .map(address -> rules.decide(
                                new Principal(Set.of("*"), address),
                                Operation.READ,
                                Namespace.DEFAULT,
                                Resource.topic("a"))
                        .isAllowed())
                .containsExactly(true, true, false, false, false);
    }

    @Test
    void oneDeniedQueueDeniesTheRightToEveryQueue() {
        Rule all = rule(Rule.Effect.ALLOW, Operation.WRITE, Resource.Kind.QUEUE, "", true);
        Rule deny = rule(Rule.Effect.DENY, Operation.WRITE, Resource.Kind.QUEUE, "payments", false);

        assertThat(allows(List.of(all), Operation.WRITE, Resource.EVERY_QUEUE)).isTrue();
        assertThat(allows(List.of(all, deny), Operation.WRITE, Resource.EVERY_QUEUE))
                .isFalse();
    }

    @Seeds(300)
    void decidesLikeASearchThroughAllRules(long seed) {
        Random random = new Random(seed);
        List<Rule> rules = new ArrayList<>();
        for (int i = random.nextInt(30); i > 0; i--) {
            Resource.Kind kind = any(random, List.of(Resource.Kind.values()));
            boolean isCluster = kind == Resource.Kind.CLUSTER;
            Rule rule = new Rule(
                    any(random, List.of(Rule.Effect.ALLOW, Rule.Effect.ALLOW, Rule.Effect.DENY)),
                    any(random, List.of("*", "user:ann", "user:bob", "role:ops")),
                    any(random, List.of("*", "*", ADDRESS, "10.0.0.8")),
                    kind,
                    isCluster ? "" : any(random, NAMES),
                    !isCluster && random.nextBoolean(),
                    any(random, List.of(Operation.values())));
            if (rule.fault() == null) {
                rules.add(rule);
            }
        }
        Rules compiled = new Rules(rules);
        Set<String> subjects = random.nextBoolean() ? Set.of("*", "user:ann", "role:ops") : Set.of("*", "user:bob");
        for (Resource.Kind kind : Resource.Kind.values()) {
            for (String name : kind == Resource.Kind.CLUSTER ? List.of("") : NAMES) {
                for (Operation operation : Operation.values()) {
                    if (operation == Operation.ALL) {
                        continue;
                    }
                    Resource resource = new Resource(kind, name);
                    assertThat(compiled.decide(new Principal(subjects, ADDRESS), operation, Namespace.DEFAULT, resource)
                                    .isAllowed())
                            .as("%s %s with %s", operation, resource, rules)
                            .isEqualTo(naive(rules, subjects, operation, resource));
                }
            }
        }
    }

    private static boolean naive(List<Rule> rules, Set<String> subjects, Operation operation, Resource resource) {
        List<Rule> relevant = rules.stream()
                .filter(rule -> subjects.contains(rule.subject()))
                .filter(rule -> rule.address().equals("*") || rule.address().equals(ADDRESS))
                .filter(rule -> rule.kind() == resource.kind())
                .filter(rule -> rule.isPrefix()
                        ? resource.name().startsWith(rule.name())
                        : resource.name().equals(rule.name()))
                .toList();
        if (relevant.stream()
                .anyMatch(rule -> rule.effect() == Rule.Effect.DENY
                        && Set.of(operation, Operation.ALL).contains(rule.operation()))) {
            return false;
        }
        return relevant.stream()
                        .anyMatch(rule -> rule.effect() == Rule.Effect.ALLOW
                                && rule.operation().includes(operation))
                || (Rules.isImpliedByCluster(operation, resource.kind())
                        && naive(rules, subjects, operation, Resource.CLUSTER));
    }

    private static <T> T any(Random random, List<T> values) {
        return values.get(random.nextInt(values.size()));
    }

    @Test
    void aRuleAppliesInItsNamespaceOnly() {
        Namespace acme = new Namespace("acme");
        Namespace other = new Namespace("other");
        Rules rules = new Rules(List.of(
                new Rule(Rule.Effect.ALLOW, "*", "*", Resource.Kind.TOPIC, "", true, Operation.WRITE),
                new Rule(Rule.Effect.ALLOW, "*", "*", Resource.Kind.NAMESPACE, "acme", false, Operation.READ),
                new Rule(Rule.Effect.DENY, "*", "*", acme, Resource.Kind.TOPIC, "secret", false, Operation.READ),
                new Rule(Rule.Effect.ALLOW, "*", "*", other, Resource.Kind.TOPIC, "a", false, Operation.ALL),
                new Rule(Rule.Effect.DENY, "*", "*", Resource.Kind.NAMESPACE, "other", false, Operation.WRITE)));
        List<String> allowed = new ArrayList<>();
        for (Namespace namespace : List.of(Namespace.DEFAULT, acme, other)) {
            for (Operation operation : List.of(Operation.READ, Operation.WRITE)) {
                for (Resource resource : List.of(Resource.topic("a"), Resource.topic("secret"), Resource.CLUSTER)) {
                    if (rules.decide(new Principal(Set.of("*"), ADDRESS), operation, namespace, resource)
                            .isAllowed()) {
                        allowed.add(operation + " " + namespace.qualify(resource.name()));
                    }
                }
            }
        }
        assertThat(allowed).containsExactly("WRITE a", "WRITE secret", "READ acme/a", "READ other/a");
    }
}
