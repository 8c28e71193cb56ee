package io.millrace.amqp;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.millrace.broker.fixture.Shared;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.client.MillraceException;
import io.millrace.client.admin.Quotas;
import io.millrace.error.ErrorCode;
import io.millrace.management.MessageRequest;
import io.millrace.testing.FullStage;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

@FullStage
final class InspectionTest extends InspectionCases {
    private static TestBroker broker;

    @BeforeAll
    static void borrow(@Shared TestBroker shared) {
        broker = shared;
    }

    @Override
    TestBroker broker(int index) {
        return broker;
    }

    @Test
    void aGetTakesOnlyWhatItsQuotaAllowsWithoutWaiting() throws Exception {
        declare(Map.of(), Map.of());
        for (int i = 0; i < 3; i++) {
            channel.basicPublish("", work, null, new byte[200_000]);
        }
        channel.waitForConfirmsOrDie();
        MessageRequest all = new MessageRequest(work, 3, MessageRequest.Settlement.ACK, 10);
        Quotas quotas = client.admin().quotas();
        quotas.set(Quotas.Entity.NAMESPACE, "default", Map.of(Quotas.Kind.BYTES_OUT, 1_024L));
        try {
            List<MessageRequest.Result> got = await().atMost(Duration.ofSeconds(60))
                    .ignoreExceptionsMatching(
                            e -> e instanceof MillraceException refusal && refusal.code() == ErrorCode.OVERLOADED)
                    .until(() -> client.amqpQueues().get(all), any -> true);
            assertThat(got).extracting(MessageRequest.Result::remaining).containsExactly(2L);
        } finally {
            quotas.unset(Quotas.Entity.NAMESPACE, "default", Set.of(Quotas.Kind.BYTES_OUT));
        }
        assertThat(client.amqpQueues().get(all)).hasSize(2);
    }
}
