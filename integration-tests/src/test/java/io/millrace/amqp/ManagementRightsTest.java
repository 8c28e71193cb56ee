package io.millrace.amqp;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.rabbitmq.client.Connection;
import io.millrace.broker.fixture.SecuredBroker;
import io.millrace.testing.FullStage;
import io.millrace.v1.AccessOperation;
import io.millrace.v1.AccessResourceKind;
import java.net.http.HttpClient;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@FullStage
class ManagementRightsTest {
    @Test
    void usersSeeAndChangeOnlyWhatTheirRulesAllow(@TempDir Path directory) throws Exception {
        try (SecuredBroker secured = SecuredBroker.startWithAmqp(directory, ManagementClient.PORT)) {
            secured.user("root", true);
            secured.user("ann", false);
            secured.allow("ann", AccessOperation.ACCESS_WRITE, AccessResourceKind.ACCESS_QUEUE, "inbox");
            HttpClient https =
                    HttpClient.newBuilder().sslContext(secured.sslContext(null)).build();
            ManagementClient root = new ManagementClient(
                    https, "https://127.0.0.1:" + secured.broker.port("management"), "root:" + SecuredBroker.PASSWORD);
            ManagementClient ann = root.as("ann:" + secured.token("ann"));
            root.as("guest:guest").expect(401, "GET overview", "");
            root.expect(403, "PUT queues/%2F/inbox", "", "Origin", "https://example.org");
            root.expect(201, "PUT queues/%2F/inbox", "");
            root.expect(201, "PUT queues/%2F/hidden", "");
            root.expect(201, "PUT exchanges/%2F/hidden", "");
            root.expect(201, "POST bindings/%2F/e/hidden/q/inbox", "");
            root.expect(201, "PUT vhosts/hidden", "");

            for (String list : List.of("queues", "exchanges", "bindings", "vhosts", "definitions")) {
                assertThat(root.get(list)).contains("hidden");
                assertThat(ann.get(list)).doesNotContain("hidden");
            }
            ann.publish(200, "inbox", "x", "{}");
            ann.publish(401, "hidden", "x", "{}");
            ann.publish(401, "inbox", "x", "{'headers':{'CC':['hidden']}}");
            ann.take(401, "inbox", "ack_requeue_false", 1);
            for (String request : List.of(
                    "GET nodes",
                    "GET queues/%2F/hidden",
                    "GET queues/%2F/absent",
                    "PUT queues/%2F/new",
                    "PUT exchanges/%2F/new",
                    "PUT vhosts/new",
                    "DELETE vhosts/%2F",
                    "DELETE queues/%2F/inbox",
                    "DELETE queues/%2F/inbox/contents",
                    "DELETE exchanges/%2F/hidden",
                    "POST bindings/%2F/e/hidden/q/inbox")) {
                ann.expect(401, request, "");
            }
            ann.expect(400, "POST definitions", "{'queues':[{'name':'new'}]}");
            assertThat(root.get("queues?columns=messages")).isEqualTo("[{'messages':0},{'messages':1}]");

            try (Connection connection =
                    secured.amqpClients("root", SecuredBroker.PASSWORD, true).newConnection()) {
                String path =
                        "connections/" + root.get("connections?columns=id").replaceAll(".*':'|'}]", "");
                assertThat(ann.get("connections")).isEqualTo("[]");
                ann.expect(404, "DELETE " + path, "");
                secured.allow("ann", AccessOperation.ACCESS_MONITOR, AccessResourceKind.ACCESS_CLUSTER, "");
                assertThat(ann.get(path)).contains("'user':'root'", "'ssl':true");
                ann.expect(401, "DELETE " + path, "");
                ann.expect(401, "DELETE connections/username/root", "");
                root.expect(204, "DELETE connections/username/ann", "");
                assertThat(root.get("connections/username/root?columns=user")).isEqualTo("[{'user':'root'}]");
                assertThat(connection.isOpen()).isTrue();
                Connection own =
                        secured.amqpClients("ann", SecuredBroker.PASSWORD, true).newConnection();
                ann.expect(204, "DELETE connections/username/ann", "");
                await().atMost(Duration.ofMinutes(1)).until(() -> !own.isOpen());
            }
        }
    }
}
