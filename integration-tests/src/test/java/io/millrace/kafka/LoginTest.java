package io.millrace.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.broker.fixture.SecuredBroker;
import io.millrace.client.admin.Access;
import io.millrace.testing.FullStage;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import javax.security.auth.callback.Callback;
import javax.security.auth.login.AppConfigurationEntry;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.security.auth.AuthenticateCallbackHandler;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerTokenCallback;
import org.apache.kafka.common.security.oauthbearer.internals.secured.BasicOAuthBearerToken;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Kafka's own Java client logs in. */
@FullStage
final class LoginTest {
    private static final String ANN = "ann";

    @TempDir
    static Path directory;

    private static SecuredBroker secured;

    @BeforeAll
    static void start() throws Exception {
        secured = SecuredBroker.startWithKafka(directory);
        secured.user(ANN, true);
        secured.user("bob", false);
    }

    @AfterAll
    static void stop() {
        secured.close();
    }

    private static List<String> topics(Map<String, Object> config) throws Exception {
        try (Admin admin = Admin.create(config)) {
            return List.copyOf(admin.listTopics().names().get(30, TimeUnit.SECONDS));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"})
    void aPasswordLogsIn(String mechanism) throws Exception {
        assertThat(topics(secured.kafkaConfig(mechanism, ANN, SecuredBroker.PASSWORD)))
                .isNotNull();
        assertThat(topics(secured.kafkaConfigWithoutTls(mechanism, ANN, SecuredBroker.PASSWORD)))
                .as("without TLS on loopback")
                .isNotNull();
        String[] refusals = {
            refusal(secured.kafkaConfig(mechanism, ANN, "wrong")),
            refusal(secured.kafkaConfig(mechanism, "unknown", "wrong")),
        };
        assertThat(refusals[0]).isEqualTo(refusals[1]).contains("Authentication failed: invalid user name");
    }

    private static String refusal(Map<String, Object> config) {
        try {
            return "accepted: " + topics(config);
        } catch (Exception e) {
            assertThat(e).hasCauseInstanceOf(SaslAuthenticationException.class);
            return String.valueOf(e.getCause());
        }
    }

    @Test
    void aTokenIsThePasswordOfAProgram() throws Exception {
        String token = secured.token("bob");
        assertThat(topics(secured.kafkaConfig("PLAIN", "bob", token))).isNotNull();
        assertThat(refusal(secured.kafkaConfig("PLAIN", ANN, token)))
                .contains("Authentication failed: invalid user name");
        secured.revoke(token);
        assertThat(refusal(secured.kafkaConfig("PLAIN", "bob", token)))
                .contains("Authentication failed: invalid user name");
    }

    @Test
    void aPasswordMayBeginAsATokenDoes() throws Exception {
        var _ = secured.access().createUser("liz", "mlr_is my password", List.of(), false);
        assertThat(topics(secured.kafkaConfig("PLAIN", "liz", "mlr_is my password")))
                .isEmpty();
        assertThatThrownBy(() -> secured.access().changePassword("liz", secured.token("liz")))
                .hasMessageContaining("the format of a token");
    }

    @Test
    void aDisabledUserIsRefusedByEveryMechanism() throws Exception {
        secured.user("dan", false);
        assertThat(topics(secured.kafkaConfig("PLAIN", "dan", SecuredBroker.PASSWORD)))
                .isEmpty();
        var _ = secured.access().setDisabled("dan", true);
        for (String mechanism : List.of("PLAIN", "SCRAM-SHA-256")) {
            assertThat(refusal(secured.kafkaConfig(mechanism, "dan", SecuredBroker.PASSWORD)))
                    .contains("Authentication failed: invalid user name");
        }
    }

    @Test
    void rulesApply() throws Exception {
        try (Admin admin = Admin.create(secured.kafkaConfig("PLAIN", ANN, SecuredBroker.PASSWORD))) {
            admin.createTopics(List.of(new NewTopic("orders", 1, (short) 1)))
                    .all()
                    .get(30, TimeUnit.SECONDS);
        }
        Map<String, Object> config = secured.kafkaConfig("SCRAM-SHA-512", "bob", SecuredBroker.PASSWORD);
        assertThat(topics(config)).isEmpty();
        config.put("max.block.ms", "30000");
        try (KafkaProducer<String, String> producer =
                new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            ProducerRecord<String, String> record = new ProducerRecord<>("orders", "k", "v");
            assertThatThrownBy(() -> producer.send(record).get(30, TimeUnit.SECONDS))
                    .hasCauseInstanceOf(TopicAuthorizationException.class);
            secured.access()
                    .addRules(List.of(SecuredBroker.rule("bob", Access.Operation.WRITE, Access.Kind.TOPIC, "orders")));
            assertThat(producer.send(record).get(30, TimeUnit.SECONDS).offset()).isZero();
        }
    }

    /** The client waits in a fetch, and must not learn of the next record. */
    @Test
    void aChangedPasswordEndsOpenConnections() throws Exception {
        secured.user("eve", true);
        Map<String, Object> config = secured.kafkaConfig("SCRAM-SHA-256", "eve", SecuredBroker.PASSWORD);
        config.put("fetch.max.wait.ms", "20000");
        try (Admin admin = Admin.create(config)) {
            admin.createTopics(List.of(new NewTopic("news", 1, (short) 1)))
                    .all()
                    .get(30, TimeUnit.SECONDS);
        }
        try (KafkaConsumer<String, String> consumer =
                new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
            consumer.assign(List.of(new TopicPartition("news", 0)));
            consumer.seekToBeginning(consumer.assignment());
            assertThat(consumer.poll(Duration.ofSeconds(2))).isEmpty();
            secured.access().changePassword("eve", "another long password");
            long begin = System.nanoTime();
            assertThatThrownBy(() -> {
                        while (System.nanoTime() - begin < TimeUnit.SECONDS.toNanos(15)) {
                            consumer.poll(Duration.ofSeconds(1));
                        }
                    })
                    .isInstanceOf(SaslAuthenticationException.class);
        }
    }

    /** Gives Kafka's client the token that a test has chosen. */
    public static final class Tokens implements AuthenticateCallbackHandler {
        private static final AtomicReference<String> NEXT = new AtomicReference<>("");

        @Override
        public void configure(Map<String, ?> config, String mechanism, List<AppConfigurationEntry> entries) {}

        @Override
        public void handle(Callback[] callbacks) {
            for (Callback callback : callbacks) {
                if (callback instanceof OAuthBearerTokenCallback wanted) {
                    wanted.token(new BasicOAuthBearerToken(
                            NEXT.get(), Set.of(), System.currentTimeMillis() + 60_000, "bob", null));
                }
            }
        }

        @Override
        public void close() {}
    }

    @Test
    void aTokenNamesItsUser() throws Exception {
        Map<String, Object> config = secured.kafkaConfig("OAUTHBEARER", "", "");
        config.put("sasl.login.callback.handler.class", Tokens.class.getName());
        Tokens.NEXT.set(secured.token("bob"));
        assertThat(topics(config)).isNotNull();
        Tokens.NEXT.set("mlr_0011");
        assertThat(refusal(config)).contains("Authentication failed: invalid user name");
    }

    private static String ask(Socket socket, int api, int version, String json) throws Exception {
        return Requests.ask(socket, (short) api, (short) version, Requests.request((short) api, json))
                .toString();
    }

    private static String logIn(Socket socket, String token) throws Exception {
        assertThat(ask(socket, 17, 1, "{mechanism: 'OAUTHBEARER'}")).contains("errorCode=0");
        String message = "n,,\u0001auth=Bearer " + token + "\u0001\u0001";
        String encoded = Base64.getEncoder().encodeToString(message.getBytes(StandardCharsets.UTF_8));
        return ask(socket, 36, 2, "{authBytes: '" + encoded + "'}");
    }

    /** The client learns when its token expires, and logs in again on the open connection. */
    @Test
    void aLoginIsRenewedOnItsConnection() throws Exception {
        String first = secured.token("bob");
        try (Socket socket = connect()) {
            assertThat(logIn(socket, first)).contains("errorCode=0").doesNotContain("sessionLifetimeMs=0");
            assertThat(logIn(socket, secured.token("bob"))).contains("errorCode=0");
            secured.revoke(first);
            assertThat(logIn(socket, first)).contains("errorCode=58");
        }
        try (Socket socket = connect()) {
            assertThat(logIn(socket, secured.token("bob"))).contains("errorCode=0");
            assertThat(logIn(socket, secured.token(ANN))).as("another user").contains("errorCode=58");
        }
    }

    private static Socket connect() throws IOException {
        Socket socket = new Socket(InetAddress.getLoopbackAddress(), secured.broker.kafkaPort());
        socket.setSoTimeout(30_000);
        return socket;
    }

    /** Clients for Kafka 0.10 send the login's messages without a header. */
    @Test
    void takesALoginWithoutHeaders() throws Exception {
        try (Socket socket = connect()) {
            DataInputStream in = new DataInputStream(socket.getInputStream());
            byte[] mechanism = "PLAIN".getBytes(StandardCharsets.UTF_8);
            socket.getOutputStream()
                    .write(ByteBuffer.allocate(21)
                            .putInt(17)
                            .putShort((short) 17)
                            .putShort((short) 0)
                            .putInt(7)
                            .putShort((short) -1)
                            .putShort((short) mechanism.length)
                            .put(mechanism)
                            .array());
            byte[] answer = in.readNBytes(in.readInt());
            assertThat(ByteBuffer.wrap(answer).getShort(4)).isZero();
            byte[] login = ("\0" + ANN + "\0" + SecuredBroker.PASSWORD).getBytes(StandardCharsets.UTF_8);
            socket.getOutputStream()
                    .write(ByteBuffer.allocate(4 + login.length)
                            .putInt(login.length)
                            .put(login)
                            .array());
            assertThat(in.readInt()).as("an empty answer").isZero();
            socket.getOutputStream().write(metadata());
            assertThat(in.readInt()).isGreaterThan(4);
        }
    }

    private static byte[] metadata() {
        return ByteBuffer.allocate(18)
                .putInt(14)
                .putShort((short) 3)
                .putShort((short) 0)
                .putInt(8)
                .putShort((short) -1)
                .putInt(0)
                .array();
    }

    @Test
    void closesWhatDoesNotLogIn() throws Exception {
        try (Socket asks = connect();
                Socket isSilent = connect();
                Socket isLong = connect()) {
            asks.getOutputStream().write(metadata());
            assertThat(asks.getInputStream().read()).isEqualTo(-1);
            isLong.getOutputStream()
                    .write(ByteBuffer.allocate(4).putInt((64 << 10) + 1).array());
            assertThat(isLong.getInputStream().read()).isEqualTo(-1);
            assertThat(isSilent.getInputStream().read()).as("after ten seconds").isEqualTo(-1);
        }
    }
}
