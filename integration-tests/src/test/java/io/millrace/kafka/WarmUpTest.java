package io.millrace.kafka;

import static org.awaitility.Awaitility.await;

import io.millrace.broker.fixture.TestBroker;
import io.millrace.testing.FullStage;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@FullStage
class WarmUpTest {
    private static final int ROUNDS = 5;
    private static final int REQUESTS = 11;

    /** A response that fails would end the connection, and with it the further requests. */
    @Test
    void aBrokerAnswersItsOwnRequestsAfterTheStart(@TempDir Path directory) throws Exception {
        try (TestBroker broker = TestBroker.startWithKafka(directory)) {
            await().atMost(Duration.ofSeconds(60))
                    .until(() -> broker.metric("millrace_kafka_requests_total") == ROUNDS * REQUESTS
                            && broker.metric("millrace_kafka_connections") == 0);
        }
    }
}
