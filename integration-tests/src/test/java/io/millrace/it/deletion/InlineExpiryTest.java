package io.millrace.it.deletion;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.millrace.broker.fixture.ProduceCall;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.broker.fixture.WireRecords;
import io.millrace.replication.payload.InlineCopies;
import io.millrace.testing.ByteSearch;
import io.millrace.testing.FullStage;
import io.millrace.v1.CreateTopicRequest;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The periodic work of a broker removes the copies of expired records from its Raft logs. */
@FullStage
final class InlineExpiryTest {
    private static final String TOPIC = "brief";
    private static final String VALUE = "a-record-that-expires";

    @TempDir
    private Path directory;

    @Test
    void anExpiredRecordLeavesTheRaftLogOfAnIdleShard() {
        try (TestBroker running = TestBroker.start(directory)) {
            running.admin()
                    .createTopic(CreateTopicRequest.newBuilder()
                            .setName(TOPIC)
                            .setPartitions(1)
                            .putConfig("retention.millis", "1000")
                            .build());
            try (ProduceCall call = new ProduceCall(running)) {
                var response = call.send(WireRecords.batch(TOPIC, 0, VALUE));
                assertThat(response.getResults(0).hasError()).isFalse();
            }
            assertThat(raftLogsWithValue()).hasSize(1);

            running.skippedNanos.set(InlineCopies.MAX_AGE.toNanos());

            await().atMost(Duration.ofMinutes(1))
                    .untilAsserted(() -> assertThat(raftLogsWithValue()).isEmpty());
        }
    }

    private List<Path> raftLogsWithValue() {
        return ByteSearch.filesWith(directory, VALUE).stream()
                .filter(file -> file.toString().contains("/raft/"))
                .toList();
    }
}
