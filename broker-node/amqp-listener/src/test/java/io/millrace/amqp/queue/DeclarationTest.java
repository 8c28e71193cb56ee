package io.millrace.amqp.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.name.Namespace;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class DeclarationTest {
    private static Declaration declared(Map<String, Object> arguments) {
        return Declaration.of(true, false, false, new HashMap<>(arguments));
    }

    private static Declaration created(Map<String, Object> arguments) {
        return Declaration.ofStored(declared(arguments).forNewQueue().stored());
    }

    @Test
    void prioritiesAndTimesToLiveAreExactUnlessTheQueueIsOld() {
        Map<String, Object> arguments = Map.of("x-max-priority", 255, "x-message-ttl", 7);
        Declaration old = Declaration.ofStored(declared(arguments).stored());
        Declaration exact = created(arguments);

        assertThat(List.of(old.policy().priority(100), exact.policy().priority(100)))
                .containsExactly(12, 100);
        assertThat(List.of(old.policy().messageTtlMillis("3"), exact.policy().messageTtlMillis("3")))
                .containsExactly(100L, 3L);
        assertThat(old.settings().limits().ttlMillis()).isEqualTo(100);
        assertThat(exact.settings().limits().ttlMillis()).isEqualTo(7);
    }

    @Test
    void theStoredFormOfAnExactQueueNeverChanges() {
        Map<String, String> stored = Map.of(
                "queue.strict", "true",
                "queue.exact", "true",
                "amqp.durable", "true",
                "amqp.exclusive", "false",
                "amqp.auto-delete", "false",
                "amqp.argument.x-single-active-consumer", "bool:true");
        Declaration exact = declared(Map.of("x-single-active-consumer", true)).forNewQueue();

        assertThat(exact.stored()).isEqualTo(stored);
        assertThat(Declaration.ofStored(stored)).isEqualTo(exact);
    }

    @Test
    void anOldQueueWithMoreThan255PrioritiesCanBeDeclaredAgain() {
        Declaration old = Declaration.ofStored(Map.of("amqp.argument.x-max-priority", "signedint:1000"));

        old.check(Namespace.DEFAULT.qualify("old"), declared(Map.of("x-max-priority", 1_000)));
        assertThat(old.policy().priority(255)).isEqualTo(7);
    }

    @Test
    void argumentsAreStoredWithTheirTypes() {
        for (Map<String, Object> arguments : List.<Map<String, Object>>of(
                Map.of("x-single-active-consumer", true),
                Map.of("x-overflow", "reject-publish-dlx"),
                Map.of("x-overflow", "reject-publish", "x-max-length-bytes", 10L))) {
            assertThat(created(arguments).typedArguments()).isEqualTo(arguments);
        }
    }
}
