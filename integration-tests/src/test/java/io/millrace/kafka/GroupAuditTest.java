package io.millrace.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.millrace.broker.fixture.SecuredBroker;
import io.millrace.client.admin.Access;
import io.millrace.testing.FullStage;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@FullStage
class GroupAuditTest {
    @Test
    void everyRefusalOfARequestForAGroupIsLogged(@TempDir Path directory) throws Exception {
        try (SecuredBroker secured = SecuredBroker.startWithKafka(directory, "audit.file=audit.log");
                GroupConnection kafka = new GroupConnection(secured.broker)) {
            secured.user("eve", false);
            secured.access()
                    .addRules(List.of(SecuredBroker.rule("eve", Access.Operation.READ, Access.Kind.GROUP, "own")));
            String login = Base64.getEncoder()
                    .encodeToString(("\0eve\0" + SecuredBroker.PASSWORD).getBytes(StandardCharsets.UTF_8));
            ask(kafka, ApiKeys.SASL_HANDSHAKE, 1, "{mechanism: 'PLAIN'}");
            ask(kafka, ApiKeys.SASL_AUTHENTICATE, 2, "{authBytes: '" + login + "'}");

            ask(kafka, ApiKeys.FIND_COORDINATOR, 3, "{key: 'found'}");
            ask(kafka, ApiKeys.OFFSET_DELETE, 0, "{groupId: 'cleared'}");
            ask(kafka, ApiKeys.OFFSET_COMMIT, 9, "{groupId: 'moved', topics: [{name: 't', partitions: [{}]}]}");
            ask(kafka, ApiKeys.OFFSET_COMMIT, 9, "{groupId: 'own', topics: [{name: 'read', partitions: [{}]}]}");
            ask(kafka, ApiKeys.OFFSET_FETCH, 7, "{groupId: 'own', topics: [{name: 'seen', partitionIndexes: [0]}]}");

            // A member that is removed because its right has ended is refused, too.
            var rule = SecuredBroker.rule("eve", Access.Operation.READ, Access.Kind.GROUP, "ended");
            secured.access().addRules(List.of(rule));
            var _ = kafka.join("ended", new byte[0]);
            secured.access().removeRules(List.of(rule));

            await().atMost(Duration.ofSeconds(30))
                    .untilAsserted(() -> assertThat(String.join(
                                    "\n",
                                    Files.readAllLines(directory.resolve("data/audit.log")).stream()
                                            .filter(line -> line.contains("refused"))
                                            .toList()))
                            .contains(
                                    "group/found",
                                    "group/cleared",
                                    "group/moved",
                                    "topic/read",
                                    "topic/seen",
                                    "group/ended"));
        }
    }

    private static void ask(GroupConnection kafka, ApiKeys api, int version, String json) throws Exception {
        var _ = kafka.ask(version, Requests.request(api.id, json));
    }
}
