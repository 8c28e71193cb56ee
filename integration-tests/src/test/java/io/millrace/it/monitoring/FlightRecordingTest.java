package io.millrace.it.monitoring;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.testing.FullStage;
import io.millrace.v1.PublishRecord;
import io.millrace.v1.PublishRequest;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordedEvent;
import jdk.jfr.consumer.RecordingFile;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A flight recording contains the events that docs/operate/monitoring.md describes. */
@FullStage
final class FlightRecordingTest {
    /** The recording also has the elections of the idle shared cluster in this JVM, whose brokers are 1 to 3. */
    private static final int BROKER = 7;

    @TempDir
    Path directory;

    @Test
    void hasAppendsForcesAndElections() throws IOException {
        Path file = directory.resolve("broker.jfr");
        try (Recording recording = new Recording()) {
            recording.start();
            try (TestBroker broker = TestBroker.start(directory.resolve("data"), "cluster.broker-id=" + BROKER)) {
                broker.createTopic("letters", 1);
                var _ = broker.produce()
                        .publish(PublishRequest.newBuilder()
                                .setTopic("letters")
                                .addRecords(PublishRecord.newBuilder().setValue(ByteString.copyFromUtf8("a letter")))
                                .build());
            }
            recording.stop();
            recording.dump(file);
        }
        List<RecordedEvent> events = RecordingFile.readAllEvents(file);
        assertThat(of(events, "millrace.Produce"))
                .singleElement()
                .satisfies(one -> assertThat(one.getString("partition")).isEqualTo("topic/letters/0"))
                .satisfies(one -> assertThat(one.getLong("bytes")).isPositive())
                .satisfies(one -> assertThat(one.getDuration()).isGreaterThan(Duration.ZERO));
        assertThat(of(events, "millrace.Force"))
                .isNotEmpty()
                .allSatisfy(one -> assertThat(one.getString("file")).endsWith(".seg"));
        assertThat(of(events, "millrace.Election"))
                .filteredOn(one -> one.getInt("leader") == BROKER)
                .extracting(one -> one.getString("shard"))
                .contains("shard/0", "shard/1");
        assertThat(of(events, "millrace.Election"))
                .allSatisfy(one -> assertThat(one.getInt("leader")).isIn(BROKER, 1, 2, 3));
    }

    private static List<RecordedEvent> of(List<RecordedEvent> events, String name) {
        return events.stream()
                .filter(one -> one.getEventType().getName().equals(name))
                .toList();
    }
}
