package io.millrace.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.broker.fixture.SecuredBroker;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewTopic;
import io.millrace.client.QueueSettings;
import io.millrace.client.admin.Access;
import io.millrace.client.admin.NewLink;
import io.millrace.internal.v1.LinkQuery;
import io.millrace.internal.v1.QueueRow;
import io.millrace.internal.v1.TopicDetails;
import io.millrace.kafka.api.message.LinkFields;
import io.millrace.testing.FullStage;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Sends the requests of another cluster's link, as a user who may read one topic and one of its queues. */
@Timeout(120)
@FullStage
final class LinkRequestsTest {
    private static final short VERSION = 12;

    private static SecuredBroker secured;
    private static Socket socket;

    @BeforeAll
    static void start(@TempDir Path directory) throws Exception {
        secured = SecuredBroker.startWithKafka(directory);
        secured.user("mirror", false);
        for (String topic : List.of("open", "listed", "secret")) {
            secured.admin().admin().createTopic(NewTopic.of(topic, 1));
        }
        QueueSettings unordered = QueueSettings.DEFAULT.withKeyed(false);
        secured.admin().queues().create("open-jobs", "open", true, unordered);
        secured.admin().queues().create("secret-jobs", "open", true, unordered);
        secured.access()
                .addRules(List.of(
                        SecuredBroker.rule("mirror", Access.Operation.READ, Access.Kind.TOPIC, "open"),
                        SecuredBroker.rule("mirror", Access.Operation.DESCRIBE, Access.Kind.TOPIC, "listed"),
                        SecuredBroker.rule("mirror", Access.Operation.READ, Access.Kind.QUEUE, "open-jobs")));
        socket = new Socket(InetAddress.getLoopbackAddress(), secured.broker.kafkaPort());
        socket.setSoTimeout(60_000);
        String login = Base64.getEncoder()
                .encodeToString(("\0mirror\0" + SecuredBroker.PASSWORD).getBytes(StandardCharsets.UTF_8));
        short handshake = ApiKeys.SASL_HANDSHAKE.id;
        short authenticate = ApiKeys.SASL_AUTHENTICATE.id;
        Requests.ask(socket, handshake, (short) 1, Requests.request(handshake, "{mechanism: 'PLAIN'}"));
        Requests.ask(socket, authenticate, (short) 2, Requests.request(authenticate, "{authBytes: '" + login + "'}"));
    }

    @AfterAll
    static void stop() throws Exception {
        socket.close();
        secured.close();
    }

    @Test
    void onlyALinkGetsDetailsAndOnlyOfWhatItsUserMayRead() throws Exception {
        assertThat(LinkFields.details(metadata("open", null))).isNull();
        assertThat(LinkFields.details(metadata("secret", "a"))).isNull();

        TopicDetails details = Objects.requireNonNull(LinkFields.details(metadata("open", "a")));

        assertThat(details.getQueuesList()).extracting(QueueRow::getName).containsExactly("open-jobs");
        assertThat(details.getPartitions(0).getQueuesCount()).isEqualTo(1);
    }

    @Test
    void aTopicStoresTheNamesOfALimitedNumberOfLinksThatMayReadIt() throws Exception {
        assertThat(fetch("listed", "a")).isEqualTo(Errors.TOPIC_AUTHORIZATION_FAILED);
        assertThat(fetch("open", "line\nbreak" + "x".repeat(1_000))).isEqualTo(Errors.NONE);
        for (int i = 0; i < 80; i++) {
            assertThat(fetch("open", "link-" + i / 2)).isEqualTo(Errors.NONE);
        }

        secured.admin().admin().addPartitions("open", 2);

        assertThat(links("listed")).isEmpty();
        assertThat(links("open"))
                .hasSize(32)
                .doesNotHaveDuplicates()
                .contains("west/link-0")
                .allMatch(name -> name.length() <= 128 && !name.contains("\n"));
    }

    @Test
    void aUserWithoutRulesIsToldThatOnlyAdministratorsCreateLinks() {
        secured.user("newcomer", false);
        try (MillraceClient client = secured.connect("default", secured.token("newcomer"))) {
            assertThatThrownBy(() -> client.admin()
                            .mirrors()
                            .create(NewLink.of("old", "absent").topics("*")))
                    .hasMessageContaining("Only administrators");
        }
    }

    private static List<String> links(String topic) {
        return secured.admin()
                .admin()
                .eraseKey(topic, new byte[1], progress -> {})
                .links();
    }

    private static MetadataResponseTopic metadata(String topic, @Nullable String link) throws Exception {
        return ((MetadataResponseData) ask(ApiKeys.METADATA, "{topics: [{name: '" + topic + "'}]}", link))
                .topics()
                .find(topic);
    }

    private static Errors fetch(String topic, String link) throws Exception {
        FetchResponseData response = (FetchResponseData)
                ask(ApiKeys.FETCH, "{topics: [{topic: '" + topic + "', partitions: [{partition: 0}]}]}", link);
        return Errors.forCode(response.responses().get(0).partitions().get(0).errorCode());
    }

    private static ApiMessage ask(ApiKeys api, String json, @Nullable String link) throws Exception {
        ApiMessage request = Requests.request(api.id, json);
        if (link != null) {
            LinkFields.add(
                    request,
                    LinkQuery.newBuilder()
                            .setClusterId("west")
                            .setLink(link)
                            .setWithPartitions(true)
                            .build());
        }
        return Requests.ask(socket, api.id, VERSION, request);
    }
}
