package io.millrace.amqp;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.rabbitmq.client.AMQP.BasicProperties;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.GetResponse;
import com.rabbitmq.client.Return;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.testing.FullStage;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Transactions, used by RabbitMQ's own Java client. */
@FullStage
final class TransactionTest {
    private static final Duration LONG = Duration.ofSeconds(30);

    @TempDir
    private static Path directory;

    private static TestBroker broker;

    private Connection connection;
    private Channel channel;
    private Channel other;

    @BeforeAll
    static void start() throws IOException {
        broker = TestBroker.startWithAmqp(directory, "limits.bytes-in-flight=32MiB");
    }

    @AfterAll
    static void stop() {
        broker.close();
    }

    @BeforeEach
    void connect() throws Exception {
        connection = broker.amqpClients().newConnection();
        channel = connection.createChannel();
        other = connection.createChannel();
        channel.txSelect();
    }

    @AfterEach
    void disconnect() {
        connection.abort();
    }

    private void publish(String queue, String body) throws IOException {
        channel.basicPublish("", queue, true, new BasicProperties(), body.getBytes(UTF_8));
    }

    private static String text(GetResponse got) {
        return new String(got.getBody(), UTF_8);
    }

    private GetResponse next(String queue) {
        return await().atMost(LONG)
                .pollInterval(Duration.ofMillis(20))
                .until(() -> other.basicGet(queue, true), Objects::nonNull);
    }

    @Test
    void messagesAreThereAfterTheCommit() throws Exception {
        other.queueDeclare("tx-publish", true, false, false, null);
        publish("tx-publish", "one");
        publish("tx-publish", "two");
        assertThat(other.basicGet("tx-publish", true)).isNull();
        channel.txCommit();
        assertThat(text(other.basicGet("tx-publish", true))).isEqualTo("one");
        assertThat(text(other.basicGet("tx-publish", true))).isEqualTo("two");

        publish("tx-publish", "dropped");
        channel.txRollback();
        channel.txCommit();
        assertThat(other.basicGet("tx-publish", true)).isNull();
    }

    @Test
    void aMessageWithoutQueueReturnsWithTheCommit() throws Exception {
        BlockingQueue<Return> returned = new LinkedBlockingQueue<>();
        channel.addReturnListener(returned::add);
        publish("tx-nowhere", "lost");
        channel.queueDeclare("tx-any", true, false, false, null);
        assertThat(returned).isEmpty();
        channel.txCommit();
        assertThat(returned.poll(30, TimeUnit.SECONDS)).isNotNull();
    }

    @Test
    void aRollbackKeepsWhatIsUnacked() throws Exception {
        other.queueDeclare("tx-acks", true, false, false, null);
        for (String body : List.of("one", "two", "three")) {
            publish("tx-acks", body);
        }
        channel.txCommit();
        long first = channel.basicGet("tx-acks", false).getEnvelope().getDeliveryTag();
        long second = channel.basicGet("tx-acks", false).getEnvelope().getDeliveryTag();
        channel.basicAck(first, false);
        channel.basicReject(second, false);
        channel.txRollback();
        channel.basicAck(first, false);
        channel.txCommit();
        channel.basicAck(second, false); // without a commit
        channel.close();
        assertThat(text(next("tx-acks"))).isEqualTo("two");
        assertThat(text(next("tx-acks"))).isEqualTo("three");
        assertThat(other.basicGet("tx-acks", true)).isNull();
    }

    @Test
    void confirmsAndTransactionsExcludeEachOther() throws Exception {
        assertThatThrownBy(channel::confirmSelect)
                .hasRootCauseMessage("channel error; protocol method: #method<channel.close>(reply-code=406,"
                        + " reply-text=PRECONDITION_FAILED - cannot switch from tx to confirm mode, class-id=85,"
                        + " method-id=10)");
        other.confirmSelect();
        assertThatThrownBy(other::txSelect)
                .hasRootCauseMessage("channel error; protocol method: #method<channel.close>(reply-code=406,"
                        + " reply-text=PRECONDITION_FAILED - cannot switch from confirm to tx mode, class-id=90,"
                        + " method-id=10)");
        assertThatThrownBy(() -> connection.createChannel().txCommit())
                .hasRootCauseMessage("channel error; protocol method: #method<channel.close>(reply-code=406,"
                        + " reply-text=PRECONDITION_FAILED - channel is not transactional, class-id=90, method-id=20)");
    }

    /** Without a limit, transactions that are never committed would use the memory that other messages wait for. */
    @Test
    void aMessageForADeletedQueueIsDroppedWithoutAnError() throws Exception {
        other.queueDeclare("tx-deleted", true, false, false, null);
        other.queueDeclare("tx-kept", true, false, false, null);
        channel.basicPublish("", "tx-deleted", new BasicProperties(), new byte[1]);
        channel.basicPublish("", "tx-kept", new BasicProperties(), new byte[2]);
        channel.basicQos(1); // its reply shows that both are routed

        other.queueDelete("tx-deleted");
        channel.txCommit();

        assertThat(next("tx-kept").getBody()).hasSize(2);
    }

    @Test
    void aTransactionThatIsTooLargeEnds() throws Exception {
        other.queueDeclare("tx-large", true, false, false, null);
        byte[] body = new byte[1 << 20];
        assertThatThrownBy(() -> {
                    for (int i = 0; i < 40; i++) {
                        channel.basicPublish("", "tx-large", new BasicProperties(), body);
                    }
                    channel.txCommit();
                })
                .hasStackTraceContaining("commit more often");
        channel = connection.createChannel();
        channel.txSelect();
        channel.basicPublish("", "tx-large", new BasicProperties(), body);
        channel.txCommit();
        assertThat(next("tx-large").getBody()).hasSameSizeAs(body);
    }
}
