package io.millrace.broker.access;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.name.Namespace;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/** The rights on the topic that stores the messages of an AMQP queue. */
final class QueueStorageRightsTest {
    private static final String STORAGE = "amqp-jobs-0a1b2c3d";
    private static final Rule READS_QUEUE = rule(Rule.Effect.ALLOW, Resource.Kind.QUEUE, "jobs", Operation.READ);

    private static Rule rule(Rule.Effect effect, Resource.Kind kind, String prefix, Operation operation) {
        return new Rule(effect, "user:bob", Rule.ANY, kind, prefix, kind != Resource.Kind.NAMESPACE, operation);
    }

    private static Rule topics(String prefix) {
        return rule(Rule.Effect.ALLOW, Resource.Kind.TOPIC, prefix, Operation.ALL);
    }

    private static List<Operation> allowed(Rule... rules) {
        User bob = new User("bob", User.Method.PASSWORD, Set.of(), false, List.of());
        AccessImage image = new AccessImage(Map.of("bob", bob), Map.of(), Map.of(), new TreeSet<>(List.of(rules)));
        Access access = new Access(
                () -> image,
                topic -> topic.name().equals(STORAGE) ? List.of("jobs") : List.of(),
                queue -> List.of(),
                Audit.NONE);
        Caller caller = new Caller("bob", "", new Login(new Credential.Checked()), Namespace.DEFAULT, access);
        return List.of(
                        Operation.READ,
                        Operation.WRITE,
                        Operation.DELETE,
                        Operation.DESCRIBE_CONFIGS,
                        Operation.ALTER_CONFIGS)
                .stream()
                .filter(operation -> caller.may(operation, Resource.topic(STORAGE)))
                .toList();
    }

    @Test
    void aRuleForExchangesGivesOnlyWhatTheQueuesRulesGive() {
        assertThat(allowed(topics(""))).isEmpty();
        assertThat(allowed(topics("amq"))).isEmpty();
        assertThat(allowed(topics(""), READS_QUEUE)).containsExactly(Operation.READ, Operation.DESCRIBE_CONFIGS);
    }

    @Test
    void aRuleForTheQueueAloneDoesNotOpenItsHistory() {
        assertThat(allowed(READS_QUEUE)).isEmpty();
    }

    @Test
    void aRuleThatNamesTheStorageNeedsNoneForTheQueue() {
        assertThat(allowed(topics(""), topics("amqp-jobs-"))).hasSize(5);
        assertThat(allowed(rule(Rule.Effect.ALLOW, Resource.Kind.NAMESPACE, "default", Operation.ALL)))
                .hasSize(5);
    }

    @Test
    void aDenialOnTheQueueAlwaysApplies() {
        Rule denial = rule(Rule.Effect.DENY, Resource.Kind.QUEUE, "jobs", Operation.READ);
        assertThat(allowed(topics(STORAGE), denial)).hasSize(4).doesNotContain(Operation.READ);
    }
}
