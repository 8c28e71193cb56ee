package io.millrace.it.topic;

import static io.millrace.broker.fixture.WireRecords.batch;
import static io.millrace.broker.fixture.WireRecords.fetchOne;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.fixture.ProduceCall;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.broker.fixture.WireRecords;
import io.millrace.testing.FullStage;
import io.millrace.v1.ProduceResponse;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The path of a record through a real broker: made into a batch, appended by a stream, fetched by a stream, also after a restart. */
@FullStage
final class ProduceFetchTest {
    @TempDir
    Path directory;

    @Test
    void fetchesWhatWasProducedAlsoAfterARestart() {
        try (TestBroker broker = TestBroker.start(directory)) {
            broker.createTopic("flights", 3);
            try (ProduceCall call = new ProduceCall(broker)) {
                ProduceResponse first = call.send(batch("flights", 1, "a", "b"));
                ProduceResponse second = call.send(batch("flights", 1, "c"));
                assertThat(first.getResults(0).getError().getMessage()).isEmpty();
                assertThat(first.getResults(0).getBaseOffset()).isEqualTo(0);
                assertThat(second.getResults(0).getBaseOffset()).isEqualTo(2);
            }
            assertThat(WireRecords.values(fetchOne(broker, "flights", 1, 0))).containsExactly("a", "b", "c");
        }
        try (TestBroker broker = TestBroker.start(directory)) {
            assertThat(WireRecords.values(fetchOne(broker, "flights", 1, 1))).endsWith("b", "c");
            assertThat(fetchOne(broker, "flights", 1, 1).getLogEnd()).isEqualTo(3);
            assertThat(fetchOne(broker, "flights", 0, 0).getLogEnd()).isEqualTo(0);
        }
    }
}
