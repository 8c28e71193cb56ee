package io.millrace.amqp;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.testing.FullStage;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

@FullStage
final class ReadOnlyQueueTest extends BrokerFixture {
    private static final long PATIENCE_MILLIS = TimeUnit.SECONDS.toMillis(60);

    @Test
    void aQueueOnAReadOnlyTopicNacksPublishersAndStillDelivers() throws Exception {
        try (MillraceClient client = Millrace.connect("127.0.0.1:" + broker.grpcPort())) {
            channel.queueDeclare("q", true, false, false, null);
            String topic = client.admin().listTopics().get(0).name();
            assertThat(publish(1)).isTrue();

            client.admin().setReadOnly(topic, true);
            assertThat(publish(2)).isFalse();
            assertThat(channel.basicGet("q", true).getBody()).containsExactly(1);

            client.admin().setReadOnly(topic, false);
            assertThat(publish(3)).isTrue();
            assertThat(channel.basicGet("q", true).getBody()).containsExactly(3);
        }
    }

    private boolean publish(int body) throws Exception {
        channel.basicPublish("", "q", null, new byte[] {(byte) body});
        return channel.waitForConfirms(PATIENCE_MILLIS);
    }
}
