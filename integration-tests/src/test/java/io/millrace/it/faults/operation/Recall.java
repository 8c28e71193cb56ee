package io.millrace.it.faults.operation;

import io.millrace.it.faults.testbed.Round;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/** Turns the offloading of the topics off and on, so that their records return to the disks and leave them again. */
public final class Recall extends Operation {
    public Recall(Round round, long seed) {
        super("recall", Duration.ofSeconds(12), round, seed);
    }

    @Override
    String perform() {
        String value = progress() % 3 == 1 ? "off" : "on";
        set(value);
        return "offload=" + value;
    }

    private void set(String value) {
        for (String topic : round.topics()) {
            testbed.client().admin().alterTopicConfig(topic, Map.of("offload", value), List.of());
        }
    }

    @Override
    public String verify() {
        eventually("all records are recalled").until(() -> {
            set("off");
            return round.topics().stream()
                    .flatMap(topic -> testbed.client().admin().describeTopic(topic).partitions().stream())
                    .allMatch(partition -> partition.offloadedBytes() == 0);
        });
        set("on");
        return super.verify();
    }
}
