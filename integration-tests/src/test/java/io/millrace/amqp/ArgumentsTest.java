package io.millrace.amqp;

import static org.assertj.core.api.Assertions.assertThat;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.DefaultConsumer;
import io.millrace.testing.FullStage;
import java.io.IOException;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Arguments and properties that are defaults, invalid, or not supported. None of them closes the connection. */
@FullStage
final class ArgumentsTest extends BrokerFixture {
    private static final Map<String, Object> DEFAULTS = Map.of(
            "x-queue-type", "classic",
            "x-overflow", "drop-head",
            "x-dead-letter-strategy", "at-most-once",
            "x-single-active-consumer", false);

    private void declare(String queue, Map<String, Object> arguments) throws IOException {
        channel.queueDeclare(queue, true, false, false, arguments);
    }

    private void consume(String queue, Map<String, Object> arguments) throws IOException {
        channel.basicConsume(queue, true, arguments, new DefaultConsumer(channel));
    }

    @Test
    void aDefaultValueIsEquivalentToNoArgument() throws IOException {
        declare("stated", DEFAULTS);
        declare("stated", Map.of());
        declare("omitted", Map.of());
        declare("omitted", DEFAULTS);
        consume("omitted", Map.of("x-priority", 0));

        assertThat(channel.consumerCount("omitted")).isEqualTo(1);
        assertCloses(
                406,
                "PRECONDITION_FAILED - inequivalent arg 'x-queue-type' for queue 'omitted' in vhost '/': received the"
                        + " value 'quorum' of type 'longstr' but current is none",
                () -> declare("omitted", Map.of("x-queue-type", "quorum")));
    }

    @Test
    void anInvalidValueClosesTheChannel() throws IOException {
        declare("valid", Map.of());
        assertCloses(
                406,
                "PRECONDITION_FAILED - invalid arg 'x-overflow': must be drop-head or reject-publish or reject-publish-dlx",
                () -> declare("invalid", Map.of("x-overflow", "x")));
        assertCloses(
                406,
                "PRECONDITION_FAILED - invalid arg 'x-single-active-consumer': must be a boolean",
                () -> declare("invalid", Map.of("x-single-active-consumer", "yes")));
        assertCloses(
                406,
                "PRECONDITION_FAILED - invalid arg 'x-priority': must be a number",
                () -> consume("valid", Map.of("x-priority", "high")));
    }

    @Test
    void aMissingFeatureIsNamedAndClosesTheChannel() throws IOException {
        declare("plain", Map.of());
        assertCloses(
                540,
                "NOT_IMPLEMENTED - x-queue-type = stream is not supported; use classic or quorum",
                () -> declare("stream", Map.of("x-queue-type", "stream")));
        assertCloses(
                540,
                "NOT_IMPLEMENTED - reading a stream (x-stream-offset) is not supported; omit the argument",
                () -> consume("plain", Map.of("x-stream-offset", 5)));
    }

    @Test
    void theUserIdMustBeThatOfTheLogin() throws IOException {
        declare("signed", Map.of());
        assertCloses(
                406, "PRECONDITION_FAILED - user_id property set to 'admin' but authenticated user was 'guest'", () -> {
                    publishAs("admin");
                    channel.messageCount("signed");
                });
        publishAs("guest");

        assertThat(channel.basicGet("signed", true).getProps().getUserId()).isEqualTo("guest");
        assertThat(channel.messageCount("signed")).isZero();
    }

    private void publishAs(String user) throws IOException {
        channel.basicPublish(
                "", "signed", new AMQP.BasicProperties.Builder().userId(user).build(), new byte[1]);
    }
}
