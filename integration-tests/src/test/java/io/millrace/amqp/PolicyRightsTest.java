package io.millrace.amqp;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.millrace.broker.fixture.SecuredBroker;
import io.millrace.client.MillraceClient;
import io.millrace.client.QueueSettings;
import io.millrace.management.PolicyDefinition;
import io.millrace.management.PolicyDefinition.Kind;
import io.millrace.testing.FullStage;
import io.millrace.v1.AccessOperation;
import io.millrace.v1.AccessResourceKind;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@FullStage
final class PolicyRightsTest {
    private static PolicyDefinition policy(Kind kind, String applyTo, String key, Object value) {
        return new PolicyDefinition(kind, key, "^ann", applyTo, 0, Map.of(key, value));
    }

    private static void assertNeeds(MillraceClient client, PolicyDefinition policy, String text) {
        assertThatThrownBy(() -> client.policies().planSet(policy)).hasMessageContaining(text);
        assertThatThrownBy(() -> client.policies().set(policy)).hasMessageContaining(text);
    }

    @Test
    void aPolicyGivesNoRightThatItsAuthorLacks(@TempDir Path directory) throws Exception {
        try (SecuredBroker secured = SecuredBroker.startWithAmqp(directory)) {
            secured.user("ann", false);
            PolicyDefinition cap = policy(Kind.OPERATOR, "queues", "max-length", 9);
            PolicyDefinition limit = policy(Kind.POLICY, "queues", "max-length", 1);
            PolicyDefinition dead = policy(Kind.POLICY, "queues", "dead-letter-exchange", "failed");
            secured.admin().policies().set(cap);
            try (MillraceClient ann = secured.connect("default", secured.token("ann"))) {
                assertThat(ann.policies().list()).isEmpty();
                assertNeeds(ann, limit, "ALTER permission on queue *");
                secured.allow("ann", AccessOperation.ACCESS_ALTER, AccessResourceKind.ACCESS_NAMESPACE, "default");
                assertNeeds(ann, limit, "READ permission on queue *");
                secured.allow("ann", AccessOperation.ACCESS_READ, AccessResourceKind.ACCESS_NAMESPACE, "default");
                assertThat(ann.policies().set(limit)).isTrue();

                assertNeeds(ann, cap, "Only administrators");
                assertThatThrownBy(() -> ann.policies().delete(Kind.OPERATOR, cap.name()))
                        .hasMessageContaining("Only administrators");
                assertNeeds(ann, policy(Kind.POLICY, "queues", "expires", 1), "DELETE permission");
                assertNeeds(ann, policy(Kind.POLICY, "queues", "dead-letter-exchange", ""), "WRITE permission");
                assertNeeds(ann, policy(Kind.POLICY, "queues", "dead-letter-routing-key", "k"), "WRITE permission");
                assertNeeds(ann, policy(Kind.POLICY, "exchanges", "alternate-exchange", "x"), "WRITE permission");
                assertNeeds(ann, dead, "WRITE permission on topic failed");
                secured.allow("ann", AccessOperation.ACCESS_WRITE, AccessResourceKind.ACCESS_TOPIC, "failed");
                assertThat(ann.policies().set(dead)).isTrue();
            }
        }
    }

    @Test
    void theAuditLogNamesPoliciesAndTheQueuesOfADeletedTopic(@TempDir Path directory) throws Exception {
        Path log = directory.resolve("audit.log");
        try (SecuredBroker secured = SecuredBroker.startWithAmqp(directory, "audit.file=" + log)) {
            MillraceClient admin = secured.admin();
            admin.policies().set(policy(Kind.POLICY, "queues", "max-length", 9));
            admin.queues().createWithTopic("failed", "failed", QueueSettings.DEFAULT);
            admin.queues().createWithTopic("jobs", "jobs", QueueSettings.DEFAULT.withDeadLetterTopic("failed"));
            admin.admin().deleteTopic("jobs");

            await().untilAsserted(() -> assertThat(Files.readAllLines(log))
                    .anySatisfy(line -> assertThat(line).contains("max-length=9", "allowed"))
                    .anySatisfy(line -> assertThat(line).contains("DELETE", "topic/jobs", "queue jobs", "allowed")));
        }
    }
}
