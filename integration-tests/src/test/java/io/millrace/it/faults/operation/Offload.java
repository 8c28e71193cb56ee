package io.millrace.it.faults.operation;

import io.millrace.client.PartitionDescription;
import io.millrace.it.faults.testbed.Round;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/** Gives one topic after another a short local retention, so that its records leave the disks. */
public final class Offload extends Operation {
    public Offload(Round round, long seed) {
        super("offload", Duration.ofSeconds(6), round, seed);
    }

    @Override
    String perform() {
        String topic = progress() == 0 ? stream() : oneOf(round.topics());
        int millis = random.nextInt(1_000, 10_000);
        testbed.client()
                .admin()
                .alterTopicConfig(topic, Map.of("local.retention.millis", Integer.toString(millis)), List.of());
        return topic + " after " + millis + " ms";
    }

    /** Returns the topic that every round has. No queue or compaction keeps its records local. */
    private String stream() {
        return round.topics().get(0);
    }

    @Override
    public String verify() {
        // Recall may have left the offloading off.
        testbed.client().admin().alterTopicConfig(stream(), Map.of(), List.of("offload"));
        long bytes = eventually("records are offloaded")
                .until(
                        () -> testbed.client().admin().describeTopic(stream()).partitions().stream()
                                .mapToLong(PartitionDescription::offloadedBytes)
                                .sum(),
                        sum -> sum > 0);
        return super.verify() + ", " + bytes + " bytes of " + stream();
    }
}
