package io.millrace.amqp;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ShutdownSignalException;
import io.millrace.broker.fixture.Shared;
import io.millrace.broker.fixture.TestBroker;
import java.io.IOException;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;

/**
 * Borrows the shared broker for each test class, and opens a connection with a channel for each test. The
 * classes of one process run one after the other.
 */
abstract class BrokerFixture {
    static TestBroker broker;

    Connection connection;
    Channel channel;

    interface Call {
        void run() throws IOException;
    }

    @BeforeAll
    static void borrow(@Shared TestBroker shared) {
        broker = shared;
    }

    @BeforeEach
    final void openConnection() throws Exception {
        connection = broker.amqpClients().newConnection();
        channel = newChannel();
    }

    @AfterEach
    final void closeConnection() {
        connection.abort();
    }

    /** Opens a channel with publisher confirms. */
    Channel newChannel() throws IOException {
        Channel opened = connection.createChannel();
        opened.confirmSelect();
        return opened;
    }

    /** Asserts that the broker closes the channel because of a call, and replaces the channel. */
    final void assertCloses(int code, String text, Call call) throws IOException {
        assertThatThrownBy(call::run).satisfies(failure -> {
            Throwable cause = failure instanceof ShutdownSignalException ? failure : failure.getCause();
            AMQP.Channel.Close close =
                    (AMQP.Channel.Close) ((ShutdownSignalException) Objects.requireNonNull(cause)).getReason();
            assertThat(close.getReplyText()).isEqualTo(text);
            assertThat(close.getReplyCode()).isEqualTo(code);
        });
        channel = newChannel();
    }
}
