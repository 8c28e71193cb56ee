package io.millrace.amqp;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.rabbitmq.client.AlreadyClosedException;
import com.rabbitmq.client.AuthenticationFailureException;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.GetResponse;
import com.rabbitmq.client.ShutdownSignalException;
import com.rabbitmq.client.impl.CredentialsProvider;
import com.rabbitmq.client.impl.CredentialsRefreshService;
import io.millrace.broker.fixture.SecuredBroker;
import io.millrace.client.admin.Access;
import io.millrace.testing.FullStage;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** RabbitMQ's own Java client logs in, and rules apply to it. */
@FullStage
final class SecuredAmqpTest {
    @TempDir
    static Path directory;

    private static SecuredBroker secured;

    @BeforeAll
    static void start() throws Exception {
        secured = SecuredBroker.startWithAmqp(directory);
        secured.user("ann", true);
        secured.user("bob", false);
    }

    @AfterAll
    static void stop() {
        secured.close();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aPasswordLogsIn(boolean isEncrypted) throws Exception {
        ConnectionFactory clients = secured.amqpClients("ann", SecuredBroker.PASSWORD, isEncrypted);
        try (Connection connection = clients.newConnection();
                Channel channel = connection.createChannel()) {
            String queue = "by-" + isEncrypted;
            channel.queueDeclare(queue, true, false, false, null);
            channel.confirmSelect();
            channel.basicPublish("", queue, null, "hello".getBytes(UTF_8));
            channel.waitForConfirmsOrDie(30_000);
            GetResponse got = channel.basicGet(queue, true);
            assertThat(got.getBody()).asString(UTF_8).isEqualTo("hello");
        }
        for (String[] wrong : new String[][] {{"ann", "wrong"}, {"unknown", "wrong"}, {"guest", "guest"}}) {
            assertThatThrownBy(() ->
                            secured.amqpClients(wrong[0], wrong[1], isEncrypted).newConnection())
                    .isInstanceOf(AuthenticationFailureException.class)
                    .hasMessageContaining("ACCESS_REFUSED - Login was refused using authentication mechanism PLAIN");
        }
    }

    private static String refusal(Channel channel, Call call) {
        try {
            call.on(channel);
            channel.queueDeclarePassive("any"); // what has no reply fails later
            return "accepted";
        } catch (IOException | AlreadyClosedException e) {
            Throwable cause = e instanceof AlreadyClosedException ? e : e.getCause();
            return cause instanceof ShutdownSignalException signal
                    ? String.valueOf(signal.getReason())
                    : "failed: " + e;
        }
    }

    private interface Call {
        void on(Channel channel) throws IOException;
    }

    @Test
    void rulesApply() throws Exception {
        try (Connection connection =
                        secured.amqpClients("ann", SecuredBroker.PASSWORD, true).newConnection();
                Channel channel = connection.createChannel()) {
            channel.queueDeclare("jobs", true, false, false, null);
        }
        try (Connection connection =
                secured.amqpClients("bob", SecuredBroker.PASSWORD, true).newConnection()) {
            for (String queue : new String[] {"jobs", "absent"}) {
                String refused = "access to queue '" + queue + "' in vhost '/' refused for user 'bob'";
                assertThat(refusal(connection.createChannel(), it -> it.basicGet(queue, true)))
                        .contains("ACCESS_REFUSED - read " + refused);
                assertThat(refusal(connection.createChannel(), it -> it.basicPublish("", queue, null, new byte[1])))
                        .contains("ACCESS_REFUSED - write " + refused);
                assertThat(refusal(connection.createChannel(), it -> it.queueDelete(queue)))
                        .contains("ACCESS_REFUSED - configure " + refused);
            }
            secured.access()
                    .addRules(List.of(SecuredBroker.rule("bob", Access.Operation.WRITE, Access.Kind.QUEUE, "jobs")));
            secured.access()
                    .addRules(List.of(SecuredBroker.rule("bob", Access.Operation.READ, Access.Kind.QUEUE, "jobs")));
            Channel channel = connection.createChannel();
            channel.confirmSelect();
            channel.basicPublish("", "jobs", null, new byte[1]);
            channel.waitForConfirmsOrDie(30_000);
            assertThat(channel.basicGet("jobs", true)).isNotNull();
        }
    }

    @Test
    void aConsumerLosesItsMessagesWithItsRule() throws Exception {
        List<Access.Rule> read =
                List.of(SecuredBroker.rule("bob", Access.Operation.READ, Access.Kind.QUEUE, "confidential"));
        secured.access().addRules(read);
        try (Connection owner =
                        secured.amqpClients("ann", SecuredBroker.PASSWORD, true).newConnection();
                Connection reader =
                        secured.amqpClients("bob", SecuredBroker.PASSWORD, true).newConnection()) {
            Channel owning = owner.createChannel();
            owning.queueDeclare("confidential", true, false, false, null);
            owning.confirmSelect();
            for (int i = 0; i < 3; i++) {
                owning.basicPublish("", "confidential", null, new byte[] {(byte) i});
            }
            owning.waitForConfirmsOrDie(30_000);
            Channel reading = reader.createChannel();
            reading.basicQos(2);
            BlockingQueue<Long> tags = new LinkedBlockingQueue<>();
            CountDownLatch cancelled = new CountDownLatch(1);
            reading.basicConsume(
                    "confidential",
                    false,
                    (tag, message) -> tags.add(message.getEnvelope().getDeliveryTag()),
                    tag -> cancelled.countDown());
            long first = Objects.requireNonNull(tags.poll(30, TimeUnit.SECONDS));
            assertThat(tags.poll(30, TimeUnit.SECONDS)).isNotNull();
            secured.access().removeRules(read);
            assertThat(cancelled.await(15, TimeUnit.SECONDS)).isTrue(); // 1 s on an idle machine

            Set<Byte> left = new HashSet<>();
            long begin = System.nanoTime();
            while (left.size() < 3) {
                assertThat(System.nanoTime() - begin).isLessThan(TimeUnit.SECONDS.toNanos(30));
                GetResponse got = owning.basicGet("confidential", true);
                if (got != null) {
                    left.add(got.getBody()[0]);
                }
            }
            reading.basicAck(first, true);
            assertThat(refusal(reading, it -> {})).as("the ack is no error").contains("queue 'any'");
            assertThat(tags).isEmpty();
        }
    }

    @Test
    void aTokenIsAPasswordUntilItIsRevoked() throws Exception {
        String first = secured.token("bob");
        String second = secured.token("bob");
        CountDownLatch ended = new CountDownLatch(1);
        ConnectionFactory clients = secured.amqpClients("bob", first, true);
        AtomicReference<String> password = new AtomicReference<>(first);
        clients.setCredentialsProvider(new CredentialsProvider() {
            @Override
            public String getUsername() {
                return "bob";
            }

            @Override
            public String getPassword() {
                return String.valueOf(password.get());
            }

            @Override
            public Duration getTimeBeforeExpiration() {
                return Duration.ofMinutes(1);
            }
        });
        AtomicReference<Callable<Boolean>> renewal = new AtomicReference<>();
        clients.setCredentialsRefreshService(new CredentialsRefreshService() {
            @Override
            public String register(CredentialsProvider provider, Callable<Boolean> action) {
                renewal.set(action);
                return "any";
            }

            @Override
            public void unregister(CredentialsProvider provider, String id) {}

            @Override
            public boolean isApproachingExpiration(Duration rest) {
                return false;
            }
        });
        Connection connection = clients.newConnection();
        connection.addShutdownListener(cause -> ended.countDown());
        password.set(second);
        assertThat(Objects.requireNonNull(renewal.get()).call()).isTrue();
        secured.revoke(first);
        assertThat(ended.await(2, TimeUnit.SECONDS)).as("the new token counts").isFalse();
        secured.revoke(second);
        assertThat(ended.await(20, TimeUnit.SECONDS)).isTrue();
        connection.abort();
    }

    @Test
    void aNewPasswordEndsConnections() throws Exception {
        secured.user("eve", true);
        CountDownLatch ended = new CountDownLatch(1);
        Connection connection =
                secured.amqpClients("eve", SecuredBroker.PASSWORD, true).newConnection();
        connection.addShutdownListener(cause -> ended.countDown());
        secured.access().changePassword("eve", "another long password");
        assertThat(ended.await(20, TimeUnit.SECONDS)).isTrue();
        connection.abort();
        assertThatThrownBy(() ->
                        secured.amqpClients("eve", SecuredBroker.PASSWORD, true).newConnection())
                .as("the remembered password")
                .isInstanceOf(AuthenticationFailureException.class);
    }
}
