package io.millrace.amqp;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import io.millrace.broker.fixture.Shared;
import io.millrace.broker.fixture.TestCluster;
import io.millrace.client.ClientConfig;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewTopic;
import io.millrace.testing.FullStage;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** The API is at broker 1 and the AMQP clients are at broker 2. Each broker leads some of the queues. */
@FullStage
class ManagementApiTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(40);
    private static TestCluster cluster;
    private static ManagementClient api;

    @BeforeAll
    static void borrow(@Shared TestCluster shared) {
        cluster = shared;
        api = new ManagementClient(cluster.broker(1));
    }

    private static Connection connect() throws Exception {
        return cluster.broker(2).amqpClients().newConnection("billing");
    }

    private static void awaitJson(String path, String expected) {
        await().atMost(TIMEOUT).untilAsserted(() -> assertThat(api.get(path)).isEqualTo(expected));
    }

    @Test
    void listsAreFilteredSortedAndPaginated() throws Exception {
        for (int i = 0; i < 6; i++) {
            api.expect(201, "PUT queues/%2F/page" + i, "{}");
            assertThat(api.get("queues/%2F/page" + i)).contains("'messages':0");
            for (int n = i; n < 5; n++) {
                api.publish(200, "page" + i, "x", "{}");
            }
        }
        assertThat(api.get("queues?name=PAGE&columns=messages"))
                .isEqualTo(
                        "[{'messages':5},{'messages':4},{'messages':3},{'messages':2},{'messages':1},{'messages':0}]");
        assertThat(
                        api.get(
                                "queues/%2f?page=2&page_size=2&use_regex=true&pagination=false&name=%5Epage%5B0-4%5D&sort=messages&columns=name,message_stats.publish"))
                .contains(
                        "'filtered_count':5",
                        "'page_count':3",
                        "'items':[{'message_stats':{'publish':3},'name':'page2'},{'message_stats':{'publish':4},'name':'page1'}]");
        assertThat(api.get("queues?page=1&name=absent")).contains("'items':[]");
    }

    @Test
    void messagesArePublishedInspectedAndRemoved() throws Exception {
        api.expect(201, "PUT queues/%2F/rejected", "");
        api.expect(
                201,
                "PUT queues/%2F/a%2Fb+c",
                "{'arguments':{'x-dead-letter-exchange':'','x-dead-letter-routing-key':'rejected'}}");
        for (String body : List.of("één", "two", "three")) {
            assertThat(api.publish(200, "a/b+c", body, "{'headers':{'n':1}}")).isEqualTo("{'routed':true}");
        }
        assertThat(api.publish(200, "absent", "x", "{'headers':[]}")).isEqualTo("{'routed':false}");
        assertThat(api.take(200, "a%2Fb+c", "ack_requeue_true", 9)).containsSubsequence("één", "two", "three");
        assertThat(api.take(200, "a%2Fb+c", "ack_requeue_false", 1))
                .contains("één", "'redelivered':true", "'headers':{'n':1}", "'message_count':2");
        assertThat(api.take(200, "a%2Fb+c", "reject_requeue_false", 1)).contains("two");
        awaitJson("queues/%2F/rejected?columns=messages", "{'messages':1}");
        assertThat(api.take(200, "rejected", "ack_requeue_false", 1)).contains("two", "x-death");
        api.expect(400, "DELETE queues/%2F/a%2Fb+c?if-empty=true", "");
        api.expect(204, "DELETE queues/%2F/a%2Fb+c/contents", "");
        api.expect(204, "DELETE queues/%2F/a%2Fb+c?if-empty=true", "");
        api.expect(404, "DELETE queues/%2F/a%2Fb+c", "");
    }

    @Test
    void aMessageThatIsTooLargeForTheResponseStaysInItsQueue() throws Exception {
        api.expect(201, "PUT queues/%2F/large", "");
        api.publish(200, "large", "x".repeat(3_200_000), "{}");
        assertThat(api.take(400, "large", "ack_requeue_false", 1)).contains("truncate");
        awaitJson("queues/%2F/large?columns=messages_ready", "{'messages_ready':1}");
        assertThat(api.expect(
                        200,
                        "POST queues/%2F/large/get",
                        "{'ackmode':'ack_requeue_false','encoding':'base64','truncate':3}"))
                .contains("'payload':'eHh4'", "'payload_bytes':3200000");
    }

    @Test
    void aGetStopsBeforeTheMessageThatWouldExceedTheResponseLimit() throws Exception {
        api.expect(201, "PUT queues/%2F/pair", "");
        api.publish(200, "pair", "x".repeat(2_500_001), "{}");
        api.publish(200, "pair", "x".repeat(2_500_002), "{}");
        assertThat(api.take(200, "pair", "ack_requeue_false", 2).length()).isBetween(2_500_001, 3 << 20);
        assertThat(api.take(200, "pair", "ack_requeue_false", 2)).contains("'payload_bytes':2500002");
    }

    @Test
    void aClientOfAnotherBrokerIsListedAndClosed() throws Exception {
        Connection connection = connect();
        Channel channel = connection.createChannel();
        channel.queueDeclare("held", true, false, false, null);
        channel.basicQos(1);
        channel.basicConsume("held", false, "worker", (tag, message) -> {}, tag -> {});
        api.publish(200, "held", "1", "{}");
        api.publish(200, "held", "2", "{}");
        awaitJson(
                "channels?columns=node,messages_unacknowledged",
                "[{'messages_unacknowledged':1,'node':'millrace@broker-2'}]");
        assertThat(api.get("queues/%2F/held"))
                .contains(
                        "'consumers':1",
                        "'messages_ready':1",
                        "'messages_unacknowledged':1",
                        "'consumer_tag':'worker'");
        assertThat(api.get("connections")).contains("'user_provided_name':'billing'");
        String name = api.get("connections?columns=name").replaceAll(".*':'|'}]", "");
        String path =
                "connections/" + URLEncoder.encode(name, StandardCharsets.UTF_8).replace("+", "%20");
        api.expect(204, "DELETE " + path, "", "X-Reason", "maintenance");
        await().atMost(TIMEOUT).until(() -> !connection.isOpen());
        assertThat(connection.getCloseReason()).hasMessageContaining("CONNECTION_FORCED - maintenance");
        api.expect(404, "GET " + path, "");
        awaitJson("queues/%2F/held?columns=messages_ready", "{'messages_ready':2}");
    }

    @Test
    void aClientsBindingIsDeletedByItsLocation() throws Exception {
        try (Connection connection = connect()) {
            Channel channel = connection.createChannel();
            channel.queueDeclare("bound", true, false, false, null);
            channel.queueBind("bound", "amq.headers", "a.#", Map.of("size", 1));
        }
        String path = "bindings/%2F/e/amq.headers/q/bound";
        api.expect(201, "POST " + path, "{'routing_key':'a.#','arguments':{'size':1}}");
        String key = api.get(path + "?columns=properties_key").replaceAll(".*':'|'}]", "");
        api.expect(204, "DELETE " + path + "/" + key.replace("%", "%25"), "");
        assertThat(api.get("queues/%2F/bound/bindings?columns=source")).isEqualTo("[{'source':''}]");
    }

    @Test
    void aDeclarationIsTransientByDefault() throws Exception {
        for (String path : List.of("queues/%2F/plain", "exchanges/%2F/plain")) {
            api.expect(201, "PUT " + path, "{}");
            api.expect(204, "PUT " + path, "{'durable':false}");
            api.expect(400, "PUT " + path, "{'durable':true}");
        }
    }

    @Test
    void namesLoseTheirLineBreaksAndBindingKeysHaveAPlusForASpace() throws Exception {
        api.expect(201, "PUT queues/%2F/line%0D%0A", "");
        api.expect(201, "PUT exchanges/%2F/line%0A", "");
        api.expect(201, "POST bindings/%2F/e/line%0A/q/line%0A", "{'routing_key':'a b'}");
        api.expect(204, "DELETE bindings/%2F/e/line/q/line/a%2Bb", "");
    }

    @Test
    void onlyTheStringsOfACcHeaderAreRoutingKeys() throws Exception {
        api.expect(201, "PUT queues/%2F/17", "");
        assertThat(api.publish(200, "absent", "x", "{'headers':{'CC':[17]}}")).isEqualTo("{'routed':false}");
        assertThat(api.publish(200, "absent", "x", "{'headers':{'CC':[1,'17']}}"))
                .isEqualTo("{'routed':true}");
    }

    @Test
    void aClientThatSendsAnOversizedBodyBeforeItReadsGetsTheStatus() throws Exception {
        byte[] body = new byte[16 << 20];
        String head = "POST /api/definitions HTTP/1.1\r\nContent-Length: " + body.length + "\r\n\r\n";
        try (Socket socket =
                new Socket(InetAddress.getLoopbackAddress(), cluster.broker(1).port("management"))) {
            socket.setSoTimeout((int) TIMEOUT.toMillis());
            socket.getOutputStream().write(head.getBytes(StandardCharsets.UTF_8));
            socket.getOutputStream().write(body);
            assertThat(socket.getInputStream().readAllBytes())
                    .asString(StandardCharsets.UTF_8)
                    .startsWith("HTTP/1.1 413");
        }
    }

    @Test
    void anImportAppliesPoliciesAndListsWhatItSkips() throws Exception {
        String file = """
                {'users':[{'name':'ann','password_hash':'secret'}], 'vhosts':[{'name':'shop'},{'name':'front'}],
                 'parameters':[{'vhost':'shop','name':'cap','component':'operator_policy',
                  'value':{'pattern':'','definition':[['max-length',3],['delivery-limit',-1]]}}],
                 'policies':[
                  {'vhost':'front','name':'low','pattern':'.*','definition':{'expires':5000000}},
                  {'vhost':'front','name':'high','pattern':'^ord','priority':1,
                   'definition':{'max-length':7,'message-ttl':9000,'ha-mode':'all'}}],
                 'exchanges':[{'vhost':'shop','name':'events','type':'topic'}],
                 'queues':[{'vhost':'front','name':'orders','arguments':{'x-message-ttl':8000}},
                  {'vhost':'shop','name':'orders','type':'quorum','arguments':{'x-queue-type':'undefined'}},
                  {'vhost':'shop','name':'log','arguments':{'x-queue-type':'stream'}}],
                 'bindings':[{'vhost':'shop','source':'events','destination':'orders','destination_type':'queue'},
                  {'vhost':'shop','source':'events','destination':'log','destination_type':'queue'}]}
                """;
        String report = api.expect(200, "POST definitions", file);
        assertThat(report)
                .contains(
                        "{'bindings':1,'exchanges':1,'policies':3,'queues':2,'topics':0,'vhosts':2}",
                        "'ann'",
                        "ha-mode",
                        "'log'",
                        "events -> log")
                .doesNotContain("secret");
        assertThat(api.expect(200, "POST definitions", file)).isEqualTo(report);
        api.expect(200, "POST definitions", file.replace(":7", ":6"));
        assertThat(api.get("definitions/front")).contains("'max-length':6", "'arguments':{'x-message-ttl':8000}");

        String exported = api.get("definitions/shop");
        api.expect(201, "PUT vhosts/copy", "");
        api.expect(200, "POST definitions/copy", exported);
        assertThat(api.get("definitions/copy"))
                .contains("'source':'events'", "operator_policy")
                .isEqualTo(exported);
        api.expect(200, "POST definitions", api.get("definitions"));
    }

    @Test
    void thePoliciesOfMergedVirtualHostsBecomeArgumentsOfTheirOwnQueues() throws Exception {
        String report = api.expect(200, "POST definitions/%2F", """
                {'policies':[{'vhost':'a','name':'keep','pattern':'','definition':{'overflow':'reject-publish'}},
                  {'vhost':'b','name':'short','pattern':'','priority':1,'definition':{'message-ttl':54321}}],
                 'queues':[{'vhost':'a','name':'spill1','arguments':{'x-overflow':'drop-head'}},
                  {'vhost':'a','name':'spill2','arguments':{'x-overflow':'drop-head','x-queue-type':'quorum'}}]}
                """);

        assertThat(report).contains("merged", "not stored");
        assertThat(api.get("definitions")).doesNotContain("54321");
        assertThat(api.get("queues?name=spill&columns=arguments.x-overflow"))
                .isEqualTo("[{'arguments':{'x-overflow':'drop-head'}},{'arguments':{'x-overflow':'reject-publish'}}]");
    }

    @Test
    void anImportDoesNotMergeVirtualHosts() throws Exception {
        assertThat(api.expect(400, "POST definitions", "{'vhosts':[{'name':'twin'},{'name':'/twin'}]}"))
                .contains("same namespace");
        api.expect(404, "GET vhosts/twin", "");
        api.expect(400, "POST definitions", "{'vhosts':[{'name':'/'},{'name':'default'}]}");
    }

    @Test
    void anImportedQueueIsDeclaredWithoutTheDefaultTypeOfItsVirtualHost() throws Exception {
        api.expect(200, "POST definitions/%2F", """
                {'vhosts':[{'name':'/','metadata':{'default_queue_type':'quorum'}}],
                 'queues':[{'vhost':'/','name':'typed','arguments':{'x-queue-type':'quorum'}}]}
                """);
        assertThat(api.get("queues/%2F/typed?columns=type")).isEqualTo("{'type':'quorum'}");
        try (Connection connection = connect()) {
            connection.createChannel().queueDeclare("typed", true, false, false, null);
        }
    }

    @Test
    void anImportListsTheArgumentsThatItDrops() throws Exception {
        assertThat(api.expect(200, "POST definitions", """
                        {'queues':[{'name':'slow','arguments':
                          {'x-consumer-timeout':9,'x-max-length':1,'x-single-active-consumer':false}}]}
                        """))
                .contains("'queues':1", "'name':'slow'", "arguments: x-consumer-timeout.");
    }

    @Test
    void jsonErrorsDoNotNameTheParsersClasses() throws Exception {
        assertThat(api.expect(400, "POST definitions", "{'queues':[" + "0,".repeat(600_000) + "0]}"))
                .contains("600000 tokens", "Split");
        assertThat(api.expect(400, "POST definitions", "{'queues':[{}")).contains("unexpected end of input");
    }

    @Test
    void invalidRequestsChangeNothing() throws Exception {
        for (String body : List.of(
                "{", "[]", "{} {}", "{'durable':3}", "{'arguments':{'x-max-length':'a'}}", "{'a':" + "[".repeat(999))) {
            api.expect(400, "PUT queues/%2F/invalid", body);
        }
        api.expect(400, "POST definitions", "{'queues':[{'name':'invalid'},{}]}");
        api.expect(403, "PUT queues/%2F/invalid", "{}", "Origin", "http://example.org");
        api.as("guest:wrong").expect(401, "PUT queues/%2F/invalid", "{}");
        api.expect(404, "GET queues/%2F/invalid", "");
        api.expect(404, "GET queues/absent", "");
        api.expect(404, "POST bindings/%2F/e/absent/e/amq.topic", "");
        api.expect(405, "DELETE queues/%2F", "");
        api.expect(400, "PUT exchanges/%2F/" + "x".repeat(256), "");
        api.expect(400, "PUT exchanges/%2F/invalid", "{'type':'odd'}");
        api.expect(400, "GET queues?page=0", "");
        api.publish(400, "any", "x", "{'priority':256}");
        api.publish(400, "any", "x", "{'user_id':'ann'}");
    }

    @Test
    void monitorsSeeTheCluster() throws Exception {
        assertThat(api.get("overview"))
                .contains("'rabbitmq_version':'3.13.0'", "'disable_stats':false", "'queue_totals':{'messages':");
        assertThat(api.get("global-parameters")).isEqualTo("[]");
        api.expect(404, "GET policies/%2F/absent", "");
        awaitJson("nodes?columns=running", "[{'running':true},{'running':true},{'running':true}]");
        for (String check :
                List.of("alarms", "virtual-hosts", "node-is-quorum-critical", "protocol-listener/amqp091")) {
            awaitJson("health/checks/" + check, "{'status':'ok'}");
        }
        api.expect(503, "GET health/checks/protocol-listener/mqtt", "");
    }

    @Test
    void aVirtualHostIsDeletedWithItsQueuesUnlessItHasOtherData() throws Exception {
        api.expect(201, "PUT vhosts/prod%2Feu", "");
        ConnectionFactory clients = cluster.broker(2).amqpClients();
        clients.setVirtualHost("prod/eu");
        Connection connection = clients.newConnection();
        Channel channel = connection.createChannel();
        channel.queueDeclare("work", true, false, false, null);
        channel.queueDeclare();
        channel.basicPublish("", "work", null, new byte[1]);
        ClientConfig config = ClientConfig.builder()
                .bootstrap("127.0.0.1:" + cluster.broker(3).port("grpc"))
                .namespace("prod/eu")
                .build();
        try (MillraceClient client = Millrace.connect(config)) {
            client.admin().createTopic(NewTopic.of("ledger", 1));
            assertThat(api.expect(400, "DELETE vhosts/prod%2Feu", "")).contains("1 topic");
            awaitJson("queues/prod%2Feu/work?columns=messages,vhost", "{'messages':1,'vhost':'prod/eu'}");
            client.admin().deleteTopic("ledger");
        }

        api.expect(204, "DELETE vhosts/prod%2Feu", "");

        api.expect(404, "DELETE vhosts/prod%2Feu", "");
        await().atMost(TIMEOUT).until(() -> !connection.isOpen());
    }

    @Test
    void theDefaultVirtualHostIsNotDeleted() throws Exception {
        api.expect(201, "PUT queues/%2F/survivor", "");
        api.expect(400, "DELETE vhosts/%2F", "");
        api.get("queues/%2F/survivor");
    }

    @Test
    void anExportKeepsTheDefaultTypeAndTheTypesOfEarlierQueues() throws Exception {
        api.expect(201, "PUT vhosts/mixed", "");
        api.expect(201, "PUT queues/mixed/early", "{'durable':true}");
        api.expect(204, "PUT vhosts/mixed", "{'default_queue_type':'quorum'}");
        api.expect(201, "PUT queues/mixed/late", "{'durable':true}");
        String exported = api.get("definitions");
        api.expect(200, "POST definitions", exported);
        api.expect(204, "DELETE vhosts/mixed", "");

        api.expect(200, "POST definitions", exported);

        assertThat(api.get("vhosts/mixed?columns=default_queue_type")).contains("quorum");
        assertThat(api.get("queues/mixed?columns=type")).isEqualTo("[{'type':'classic'},{'type':'quorum'}]");
    }

    @Test
    void theWorkAndTheReportOfAnImportAreBounded() throws Exception {
        String policy = "{'name':'p','pattern':'" + "a|".repeat(500) + "'}";
        assertThat(api.expect(400, "POST definitions", "{'policies':[" + (policy + ",").repeat(300) + policy + "]}"))
                .contains("characters in total");
        assertThat(api.expect(
                        200,
                        "POST definitions",
                        "{'users':[" + "{},".repeat(50_000) + "{}],'exchanges':[{'name':'odd','type':'odd'}]}"))
                .hasSizeLessThan(200_000)
                .contains("49001 more", "'odd'");
    }
}
